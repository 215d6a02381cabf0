package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.ConfigOverride;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Withdraws a signing key or a client CA from a node that has connections in every state. */
@Timeout(180)
class RevocationTest {
  private static final TokenIssuer STOLEN = TokenIssuer.generate();
  private static final TokenIssuer KEPT = TokenIssuer.generate();
  private static final String CLOSED = "closed";
  private static final List<String> PROTOCOLS = List.of("http", "tcp", "websocket", "mqtt");

  /** What a connection tries after the withdrawal, and a pattern for the reply. */
  private record Attempt(String expected, Callable<String> reply) {}

  @TempDir static Path directory;
  private final Map<String, Integer> ports = new HashMap<>();
  private final Map<String, Attempt> attempts = new LinkedHashMap<>();
  private final List<AutoCloseable> open = new ArrayList<>();
  private PhialNode node;

  @BeforeAll
  static void certify() throws Exception {
    Program.need("openssl", "openssl");
    TlsTest.certify(directory, "node");
    for (String ca : List.of("stolen", "kept")) {
      openssl(ca + "-ca", "");
      openssl(
          ca,
          "-CA "
              + ca
              + "-ca.pem -CAkey "
              + ca
              + "-ca.key"
              + " -addext subjectAltName=URI:phial:admin,URI:phial:read:*,URI:phial:beat:*");
    }
  }

  @BeforeEach
  void start() throws Exception {
    Map<String, String> settings = new HashMap<>();
    int first = NodeFixture.freePorts(PROTOCOLS.size());
    for (String protocol : PROTOCOLS) {
      ports.put(protocol, first + ports.size());
      settings.put(protocol + ".tls-port", ports.get(protocol).toString());
    }
    settings.put("tls.cert", write("tls.cert", read("cert.pem")));
    settings.put("tls.key", write("tls.key", read("key.pem")));
    settings.put(
        "tls.client-ca", write("tls.client-ca", read("stolen-ca.pem") + read("kept-ca.pem")));
    settings.put("auth.jwks", write("auth.jwks", STOLEN.jwks()) + "," + write("kept", KEPT.jwks()));
    settings.put("clients.secret-file", write("clients.secret-file", "0123456789abcdef".repeat(2)));
    // The end of a stream must not depend on this setting.
    settings.put("http.event-keep-alive", "50s");
    node =
        new PhialNode(
            ConfigOverride.with(
                NodeFixture.config("n1", settings),
                "protocols.sockets.tlsReload",
                Duration.ofMillis(100)),
            "test");
    await(node.start());
    until(
        "the node takes beats", () -> owner().request("PUT /v1/clients/a/beat").contains(" 200 "));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    await(node.stop());
  }

  @ParameterizedTest
  @CsvSource({
    "auth.jwks, replaced", "auth.jwks, emptied", "auth.jwks, deleted",
    "tls.client-ca, replaced", "tls.client-ca, emptied", "tls.client-ca, deleted"
  })
  void shouldEndAllRightsAndCloseTheirConnections(String setting, String how) throws Exception {
    boolean isKey = setting.equals("auth.jwks");
    Caller thief = isKey ? new Caller(token(STOLEN), null) : new Caller(null, "stolen");
    Caller bystander = isKey ? new Caller(token(KEPT), null) : new Caller(null, "kept");
    String before = read(setting);
    openHttp(thief);
    openTcp(thief);
    openWebSocket(thief);
    openMqtt(thief);
    openUdp(thief);
    Socket kept = bystander.connect("http");
    assertThat(bystander.request(kept, "HEAD /v1/admin/config")).contains(" 200 ");

    switch (how) {
      case "replaced" -> write(setting, isKey ? KEPT.jwks() : read("kept-ca.pem"));
      case "emptied" -> write(setting, "\n");
      default -> Files.delete(directory.resolve(setting));
    }
    until("the node learns of it", () -> !thief.request("HEAD /v1/nodes").contains(" 200 "));

    SoftAssertions table = new SoftAssertions();
    for (var row : attempts.entrySet()) {
      table
          .assertThat(row.getValue().reply().call())
          .as(row.getKey())
          .containsPattern(row.getValue().expected());
    }
    table.assertAll();
    assertThat(NodeFixture.told(node, "other")).isEmpty();
    if (how.equals("replaced")) {
      assertThat(bystander.request(kept, "HEAD /v1/admin/config")).contains(" 200 ");
      assertThat(problems()).doesNotContain(setting);
    } else {
      until("a problem", () -> problems().matches("(?s).*" + setting + "[^\"]*refuses.*"));
      write(setting, before);
      until("the rights are back", () -> thief.request("HEAD /v1/nodes").contains(" 200 "));
      until("no problem", () -> !problems().contains(setting));
    }
  }

  private void openHttp(Caller thief) throws Exception {
    for (String line :
        List.of(
            "GET /v1/admin/config",
            "GET /v1/clients",
            "PUT /v1/clients/other/beat",
            "DELETE /v1/clients/a/beat",
            "POST /v1/sessions?id=other&interval=1s")) {
      Socket socket = thief.connect("http");
      assertThat(thief.request(socket, "HEAD /v1/admin/config")).contains(" 200 ");
      expect("HTTP, kept alive: " + line, " 401 ", () -> thief.request(socket, line));
    }
    Socket unused = thief.connect("http");
    String refusal = thief.token == null ? "(?s) 401 .*connection: close" : " 401 ";
    expect("HTTP, before its request", refusal, () -> thief.request(unused, "GET /v1/nodes"));
    expect("HTTP, resumed session", " 401 |^closed", () -> thief.request("GET /v1/nodes"));
    Socket stream = thief.connect("http");
    assertThat(thief.request(stream, "GET /v1/events")).contains(" 200 ");
    expect("event stream", "\r\n0\r\n\r\n$", () -> exchange(stream, "", "\r\n0\r\n\r\n"));
  }

  private void openTcp(Caller thief) throws Exception {
    String auth = thief.token == null ? "" : "AUTH " + thief.token + "\n";
    for (String line : List.of("HEARTBEAT other\n", "RUN other interval=1h\n")) {
      Socket nameless = thief.connect("tcp");
      assertThat(exchange(nameless, auth + "PING\n", "\n")).isEqualTo("PONG\n");
      expect(
          "TCP, without an id: " + line,
          "^ERR unauthorized.*withdrawn",
          () -> exchange(nameless, line, "\n"));
    }
    Socket named = thief.connect("tcp");
    assertThat(exchange(named, auth + "HEARTBEAT tcp interval=1m\n", "\n")).isEqualTo("ACK\n");
    expect("TCP, own id", "^closed", () -> exchange(named, "", "\n"));
    expect(
        "TCP, resumed session",
        "^ERR|^closed",
        () -> exchange(thief.connect("tcp"), auth + "HEARTBEAT other\n", "\n"));
  }

  private void openWebSocket(Caller thief) throws Exception {
    String[] upgrade = {
      "connection: upgrade",
      "upgrade: websocket",
      "sec-websocket-version: 13",
      "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA=="
    };
    Socket named = thief.connect("websocket");
    assertThat(thief.request(named, "GET /v1/beat?id=ws&interval=1m", upgrade)).contains(" 101 ");
    expect("WebSocket, own id", "withdrawn$", () -> exchange(named, "", "withdrawn"));
    Socket unused = thief.connect("websocket");
    // A slow machine may pass the limit for a handshake.
    expect(
        "WebSocket, before its upgrade",
        " 401 |^closed",
        () -> thief.request(unused, "GET /v1/beat?id=other", upgrade));
  }

  private void openMqtt(Caller thief) throws Exception {
    Socket named = thief.connect("mqtt");
    assertThat(exchange(named, thief.mqttConnect("mqtt"), "\2\0\0")).isEqualTo(" \2\0\0");
    expect("MQTT, own id", "^closed", () -> exchange(named, "", "\n"));
    Socket observer = thief.connect("mqtt");
    assertThat(exchange(observer, thief.mqttConnect(""), "\2\0\0")).isEqualTo(" \2\0\0");
    expect("MQTT, observer", "^closed", () -> exchange(observer, "", "\n"));
    Socket unused = thief.connect("mqtt");
    expect(
        "MQTT, before CONNECT",
        "^( \2\\x00[\4\5])?closed",
        () -> exchange(unused, thief.mqttConnect("other"), "\2\0\0"));
  }

  /** The SDK shows no certificate here, so only the key's case has a session. */
  private void openUdp(Caller thief) throws Exception {
    if (thief.token == null) {
      return;
    }
    Phial client =
        Phial.builder()
            .id("udp")
            .nodes(node.info().udp().toString())
            .transport(Transport.UDP)
            .sessionUrls(List.of("https://localhost:" + ports.get("http")))
            .caFile(directory.resolve("cert.pem"))
            .token(thief.token)
            .interval(Duration.ofMillis(100))
            .connect();
    open.add(client);
    until("a session", () -> client.status().acknowledged() > 0);
    expect(
        "UDP, own id",
        "true",
        () -> {
          long before = client.status().acknowledged();
          until("more acks", () -> client.status().acknowledged() > before + 1);
          return String.valueOf(client.status().registered());
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"auth.jwks", "tls.client-ca", "tls.cert", "tls.key", "clients.secret-file"})
  void shouldKeepTheContentsOfABrokenFileAndShowAProblem(String setting) throws Exception {
    String before = read(setting);

    write(setting, "nonsense");

    until("a problem", () -> problems().contains(setting));
    assertThat(problems()).contains("keeps what it loaded last");
    assertThat(new Caller(null, "stolen").request("HEAD /v1/nodes")).contains(" 200 ");
    assertThat(new Caller(token(STOLEN), null).request("HEAD /v1/nodes")).contains(" 200 ");
    write(setting, before);
    until("no problem", () -> !problems().contains(setting));
  }

  @Test
  void shouldWithdrawACaWhileTheNodesCertificateIsBroken() throws Exception {
    Caller thief = new Caller(null, "stolen");
    write("tls.cert", "nonsense");

    write("tls.client-ca", read("kept-ca.pem"));

    until("a refusal", () -> !thief.request("HEAD /v1/nodes").contains(" 200 "));
  }

  @Test
  void shouldNotStartWithoutACa() throws Exception {
    Map<String, String> settings =
        Map.of(
            "tls.cert",
            directory + "/cert.pem",
            "tls.key",
            directory + "/key.pem",
            "http.tls-port",
            Integer.toString(NodeFixture.freePort()),
            "tls.client-ca",
            write("empty", ""));
    PhialNode other = new PhialNode(NodeFixture.config("n2", settings), "test");
    open.add(() -> await(other.stop()));

    assertThatThrownBy(() -> await(other.start()))
        .hasMessageContainingAll("tls.client-ca", "empty or missing");
  }

  private void expect(String state, String expected, Callable<String> reply) {
    attempts.put(state, new Attempt(expected, reply));
  }

  private Caller owner() throws Exception {
    return new Caller(token(KEPT), null);
  }

  private String problems() throws Exception {
    Caller owner = owner();
    try (Socket socket = owner.connect("http")) {
      owner.request(socket, "GET /v1/summary", "connection: close");
      return exchange(socket, "", "\0");
    }
  }

  /** A token or a certificate. Its connections share TLS sessions. */
  private final class Caller {
    final String token;
    private final SSLContext tls;

    Caller(String token, String certificate) throws Exception {
      this.token = token;
      var builder =
          SslContextBuilder.forClient()
              .sslProvider(SslProvider.JDK)
              .trustManager(directory.resolve("cert.pem").toFile());
      if (certificate != null) {
        builder.keyManager(
            directory.resolve(certificate + ".pem").toFile(),
            directory.resolve(certificate + ".key").toFile());
      }
      tls = ((JdkSslContext) builder.build()).context();
    }

    Socket connect(String protocol) throws IOException {
      var socket =
          (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", ports.get(protocol));
      open.add(socket);
      socket.setSoTimeout(30_000);
      socket.startHandshake();
      return socket;
    }

    String request(String line) throws IOException {
      try (Socket socket = connect("http")) {
        return request(socket, line);
      } catch (SSLException | SocketException refusedInHandshake) {
        return CLOSED;
      }
    }

    /** Returns the head of the response. */
    String request(Socket socket, String line, String... headers) throws IOException {
      List<String> lines = new ArrayList<>(List.of(line + " HTTP/1.1", "host: localhost"));
      lines.addAll(List.of(headers));
      if (token != null) {
        lines.add("authorization: Bearer " + token);
      }
      return exchange(socket, String.join("\r\n", lines) + "\r\n\r\n", "\r\n\r\n");
    }

    /** Returns a CONNECT whose will names another client. */
    String mqttConnect(String id) {
      String flags = token == null ? "\006" : "\306";
      String body =
          field("MQTT")
              + "\4"
              + flags
              + "\0\074"
              + field(id)
              + field("other")
              + field("gone")
              + (token == null ? "" : field("user") + field(token));
      int length = body.length();
      return "\020"
          + (length < 128
              ? "" + (char) length
              : "" + (char) (length % 128 + 128) + (char) (length / 128))
          + body;
    }
  }

  private static String field(String text) {
    return "" + (char) (text.length() / 256) + (char) (text.length() % 256) + text;
  }

  /** Reads up to the given end. Appends {@link #CLOSED} if the connection ends first. */
  private static String exchange(Socket socket, String request, String end) throws IOException {
    StringBuilder reply = new StringBuilder();
    try {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      for (int next; (next = socket.getInputStream().read()) >= 0; ) {
        if (reply.append((char) next).toString().endsWith(end)) {
          return reply.toString();
        }
      }
      return reply + CLOSED;
    } catch (SSLException | SocketException refused) {
      return reply + CLOSED;
    }
  }

  private static String token(TokenIssuer issuer) {
    return issuer.issue(new Rights("s", List.of("*"), List.of("*"), true, 4_000_000_000_000L));
  }

  private static void openssl(String name, String options) throws Exception {
    String command =
        "cd \"$0\" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            + " -subj /CN=$1 -keyout $1.key -out $1.pem "
            + options;
    try (Program shell = Program.start(List.of("sh", "-fc", command, directory.toString(), name))) {
      assertThat(shell.exit()).as(shell.output()).isZero();
    }
  }

  private static String read(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }

  private static String write(String name, String text) throws IOException {
    Path next = Files.writeString(Files.createTempFile(directory, "next", ""), text);
    return Files.move(next, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE).toString();
  }
}
