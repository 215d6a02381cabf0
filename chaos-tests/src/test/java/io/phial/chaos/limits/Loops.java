package io.phial.chaos.limits;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.limits.Caller.Answer;
import io.phial.demo.NodeLauncher;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * All that a stranger or the tenant shop can repeat. The operations and their options come from the
 * node's own OpenAPI document, so a new one joins by itself.
 */
final class Loops {
  static final int WEBSOCKET = NodeLauncher.FREE;
  static final int MQTT = NodeLauncher.FREE + 1;

  /** The first node's free port at which the broker listens. */
  static final int BROKER = NodeLauncher.FREE + 2;

  static final String SOURCE = "127.0.0.3";

  /** Each of these characters takes six bytes in JSON. */
  private static final String LOG = "\1".repeat(1_024);

  /** One request. The number grows with each. */
  interface Request {
    void send(Caller caller, String id, long number) throws IOException, InterruptedException;
  }

  /** Requests that one caller repeats in turn. */
  record Loop(String name, String token, List<Request> requests) {}

  /** Writes a part of a query, such as {@code &min=1}. */
  private interface Option extends LongFunction<String> {}

  private final Outside outside;
  private final InetSocketAddress node;
  private final List<Request> ofStranger = new ArrayList<>();
  private final Map<String, Loop> loops = new LinkedHashMap<>();
  private final Map<String, String> tokens = new ConcurrentHashMap<>();
  private long trials;

  private Loops(Outside outside, InetSocketAddress node) {
    this.outside = outside;
    this.node = node;
  }

  /** Returns the loops. It tries which options a node accepts together. */
  static List<Loop> of(Outside outside, InetSocketAddress node) throws IOException {
    Loops all = new Loops(outside, node);
    all.loops.put("", new Loop("a stranger tries everything", "", all.ofStranger));
    all.addOthers();
    JsonNode document = new ObjectMapper().readTree(all.ask("", "GET /openapi.json", "").body());
    for (var path : document.path("paths").properties()) {
      for (var method : path.getValue().properties()) {
        if (method.getValue().has("operationId")) {
          List<JsonNode> parameters =
              Stream.of(path.getValue(), method.getValue())
                  .flatMap(it -> it.path("parameters").valueStream())
                  .filter(it -> it.path("in").asText().equals("query"))
                  .toList();
          all.add(
              method.getKey().toUpperCase(Locale.ROOT),
              path.getKey(),
              method.getValue(),
              parameters);
        }
      }
    }
    return List.copyOf(all.loops.values());
  }

  /** Returns the loop that fills a tenant's room with the smallest services. */
  static Loop cheapest(List<Loop> loops) {
    return loops.stream().filter(it -> it.name().equals("TCP")).findFirst().orElseThrow();
  }

  /** Returns a loop of all the document's writes that a tenant may make. */
  static Loop allWrites(List<Loop> loops, Outside outside) {
    return new Loop(
        "all writes",
        outside.token("shop", "shop/", "beat", "expect"),
        loops.stream()
            .filter(it -> it.name().startsWith("/"))
            .flatMap(it -> it.requests.stream())
            .toList());
  }

  /** Returns a long id, since that costs the most. */
  static String id(long number) {
    return "shop/" + "x".repeat(100) + "-" + number;
  }

  private Answer ask(String token, String line, String body) {
    try (Caller caller = new Caller(node, SOURCE, token)) {
      return caller.ask(line, "", body);
    }
  }

  private Loop loop(String name, String right) {
    return loops.computeIfAbsent(
        name, first -> new Loop(name, outside.token("shop", "shop/", right), new ArrayList<>()));
  }

  private void add(String method, String path, JsonNode operation, List<JsonNode> parameters) {
    String needed = operation.at("/security/0/token/0").asText();
    boolean isWrite = List.of("beat", "expect").contains(needed);
    Loop loop = isWrite ? loop(path, needed) : loop("a reader tries everything", "read");
    String body =
        path.matches("/v1/(apply|diff)")
            ? "expectations: [{id: shop/applied, min: 1}]"
            : needed.equals("beat") && operation.has("requestBody") ? LOG : "";
    Option base = number -> "";
    List<Option> options = new ArrayList<>();
    for (JsonNode parameter : parameters) {
      if (parameter.path("required").asBoolean()) {
        base = both(base, values(parameter).get(0));
      } else {
        options.addAll(values(parameter));
      }
    }
    List<Option> queries = new ArrayList<>(List.of(base));
    // An option that is refused alone may need another one.
    for (boolean isAlone : List.of(true, false)) {
      List<Option> others = isAlone ? List.of(base) : List.copyOf(queries);
      for (Option option : List.copyOf(options)) {
        for (Option other : others) {
          Option query = both(other, option);
          int status = ask(loop.token, line(method, path, query, id(--trials), 0), body).status();
          if (status != 400 && status != 409) {
            queries.add(query);
            options.remove(option);
            break;
          }
        }
      }
    }
    Option plain = base;
    ofStranger.add(
        (caller, id, number) -> caller.abandon(line(method, path, plain, id, number), "", body));
    for (Option query : queries) {
      loop.requests.add((caller, id, number) -> {
        if (number % 7 == 0) {
          caller.abandon(line(method, path, query, id, number), "", body);
        } else {
          caller.ask(line(method, path, query, id, number), "", body);
        }
      });
    }
  }

  private static Option both(Option one, Option other) {
    return number -> one.apply(number) + other.apply(number);
  }

  private static String line(String method, String path, Option query, String id, long number) {
    return (method + " " + path + query.apply(number).replaceFirst("&", "?")).replace("{id}", id);
  }

  private List<Option> values(JsonNode parameter) {
    String name = parameter.path("name").asText();
    JsonNode schema = parameter.path("schema");
    String start = "&" + name + "=";
    JsonNode examples = schema.has("examples") ? schema.get("examples") : schema.path("enum");
    if (List.of("id", "subject", "managed-by").contains(name)) {
      return List.of(number -> start + "{id}");
    } else if (name.equals("url")) {
      return List.of(number -> start + outside.url + "/hangs/" + number);
    } else if (!examples.isEmpty()) {
      // The last example of a time is the longest.
      String value = URLEncoder.encode(examples.get(examples.size() - 1).asText(), UTF_8);
      return List.of(number -> start + value);
    }
    long tomorrowMillis = System.currentTimeMillis() + 86_400_000;
    return switch (schema.path("type").asText()) {
      case "boolean" -> List.of(number -> start + true);
      case "integer" -> List.of(number -> start + 1, number -> start + (tomorrowMillis + number));
      default -> List.of(number -> start + "30s");
    };
  }

  /** Adds what the document does not describe. */
  private void addOthers() throws IOException {
    String declaration = "PUT /v1/expectations/kiosk/job?interval=1d";
    String ping =
        new ObjectMapper()
            .readTree(ask(outside.token("kiosk", "kiosk/", "expect"), declaration, "").body())
            .path("pingPath")
            .asText();
    loops.put(
        ping,
        new Loop(
            "a ping URL",
            "",
            List.of((caller, id, number) -> caller.ask("POST " + ping, "", LOG))));
    ofStranger.add(
        (caller, id, number) -> caller.abandon("GET /ping/" + id.substring(100), "", ""));
    Request code =
        (caller, id, number) ->
            caller.abandon("GET /signed-in?state=s&code=c", "Cookie: phial-flow=s.v\r\n", "");
    loops.put("code", new Loop("a stranger invents codes", "", List.of(code)));
    // Among the other options of a beat, these would be too few to fill a node.
    loop("failing jobs", "beat")
        .requests
        .add((caller, id, number) ->
            caller.ask("PUT /v1/clients/" + id + "/beat?interval=1d&exit=1", "", LOG));
    // Whoever controls a namespace can have any number of subjects.
    loop("sign-ins", "read")
        .requests
        .add((caller, id, number) ->
            ask(
                tokens.computeIfAbsent(
                    id.replaceFirst(".$", ""), user -> outside.token(user, "shop/", "read")),
                "POST /sign-in",
                ""));
    Map<String, Request> protocols =
        Map.of(
            "TCP",
            Loops::tcp,
            "WebSocket",
            Loops::webSocket,
            "MQTT",
            Loops::mqtt,
            "UDP",
            Loops::udp);
    for (String name : protocols.keySet().stream().sorted().toList()) {
      ofStranger.add(protocols.get(name));
      loop(name, "beat").requests.add(protocols.get(name));
    }
    Request device = (caller, id, number) -> publish(id, number);
    loops.put("broker", new Loop("devices behind a broker", "", List.of(device)));
  }

  private static void exchange(Caller caller, int offset, byte[] request) throws IOException {
    try (Socket socket = caller.connect(offset)) {
      socket.getOutputStream().write(request);
      socket.getInputStream().read();
    }
  }

  private static void tcp(Caller caller, String id, long number) throws IOException {
    String named = "HEARTBEAT " + id + " interval=1h\n" + (number % 2 == 0 ? "BYE\n" : "");
    String lines =
        caller.token.isEmpty()
            ? (number % 2 == 0 ? named : "HEARTBEAT")
            : "AUTH " + caller.token + "\n" + named;
    exchange(caller, NodeLauncher.BEATS, lines.getBytes(ISO_8859_1));
  }

  private static void webSocket(Caller caller, String id, long number) throws IOException {
    String request =
        """
        GET /v1/beat?id=%s&interval=1h HTTP/1.1
        Host: localhost
        Upgrade: websocket
        Connection: Upgrade
        Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==
        Sec-WebSocket-Version: 13
        Authorization: Bearer %s

        """
            .formatted(id, caller.token);
    exchange(caller, WEBSOCKET, request.replace("\n", "\r\n").getBytes(ISO_8859_1));
  }

  private static void mqtt(Caller caller, String id, long number) throws IOException {
    exchange(caller, MQTT, connect(id, caller.token));
  }

  /** Publishes a beat, and after every second one a last will. */
  private void publish(String id, long number) throws IOException {
    String name = id.substring(id.indexOf('/') + 1);
    var packets = new ByteArrayOutputStream();
    packets.write(connect(id + "-" + number, "none"));
    for (String topic : number % 2 == 0 ? List.of("beat/") : List.of("beat/", "will/")) {
      var rest = new ByteArrayOutputStream();
      new DataOutputStream(rest).writeUTF(topic + name);
      rest.write("offline".getBytes(UTF_8));
      packets.write(packet(0x30, rest));
    }
    try (Socket socket = new Caller(node, SOURCE, "").connect(BROKER)) {
      packets.writeTo(socket.getOutputStream());
      socket.getOutputStream().write(packet(0xE0, new ByteArrayOutputStream()));
      socket.getInputStream().readAllBytes();
    }
  }

  /** Returns a CONNECT of MQTT 3.1.1 with a user and a password. */
  private static byte[] connect(String id, String password) throws IOException {
    var rest = new ByteArrayOutputStream();
    var fields = new DataOutputStream(rest);
    fields.writeUTF("MQTT");
    fields.write(new byte[] {4, (byte) 0xC2, 1, 0});
    for (String text : List.of(id, "user", password)) {
      fields.writeUTF(text);
    }
    return packet(0x10, rest);
  }

  private static byte[] packet(int type, ByteArrayOutputStream rest) throws IOException {
    var packet = new ByteArrayOutputStream();
    packet.write(type);
    int left = rest.size();
    for (; left > 0x7F; left >>= 7) {
      packet.write((left & 0x7F) | 0x80);
    }
    packet.write(left);
    rest.writeTo(packet);
    return packet.toByteArray();
  }

  private static void udp(Caller caller, String id, long number) throws IOException {
    Answer answer =
        caller.ask("POST /v1/sessions?interval=1h&incarnation=" + (number + 1) + "&id=" + id);
    Welcome session = answer.status() == 200 ? SessionRequest.welcome(0, answer.body()) : null;
    byte[] datagram =
        session == null
            ? new Hello(number, 0, 1, 1_000, id).encode()
            : SessionTickets.attach(
                session.ticket(), BeatCodec.goodbye(session.key(), session.session(), 1));
    try (DatagramSocket socket = new DatagramSocket()) {
      int port = caller.node.getPort() + NodeLauncher.BEATS;
      socket.send(new DatagramPacket(datagram, datagram.length, caller.node.getAddress(), port));
    }
  }
}
