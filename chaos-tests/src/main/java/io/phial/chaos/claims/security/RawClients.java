package io.phial.chaos.claims.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Clients that write the raw bytes of each protocol, without the checks of a client library.
 * Strings hold one byte per character.
 *
 * @param node the address of a node in the lab
 * @param token empty for none
 * @param trust trusts the nodes' certificates
 * @param tls false for the plain ports
 */
record RawClients(String node, String token, SSLContext trust, boolean tls) {
  static final int BEATS = 7070;
  static final int HTTP = 8080;
  static final int WEBSOCKET = 7071;
  static final int MQTT = 1883;
  static final int HEALTH = 8081;
  static final int GOSSIP = 7946;
  static final int HAZELCAST = 5701;
  static final int BUS = 5702;

  /** The plain ports that have a TLS twin, by the name of their settings. */
  static final Map<String, Integer> CLIENT_PORTS =
      Map.of("tcp", BEATS, "http", HTTP, "websocket", WEBSOCKET, "mqtt", MQTT);

  static final int TLS_OFFSET = 10_000;
  private static final int REPLY_MILLIS = 10_000;
  private static final int SECONDS = 30;

  /** Registers a client with this interval. */
  void register(String protocol, String id, int seconds) {
    switch (protocol) {
      case "tcp" -> tcp(id + " interval=" + seconds + "s", "");
      case "http" -> http("PUT /v1/clients/" + id + "/beat?interval=" + seconds + "s");
      case "websocket" -> webSocket(id, seconds, "HEARTBEAT", "");
      case "mqtt" -> mqtt(id, seconds);
      default -> session(id, seconds);
    }
  }

  void goodbye(String protocol, String id) {
    switch (protocol) {
      case "tcp" -> tcp(id, "BYE\n");
      case "http" -> http("DELETE /v1/clients/" + id + "/beat");
      case "websocket" -> webSocket(id, SECONDS, "BYE", "");
      case "mqtt" -> mqtt(id, SECONDS, packet(0xe0, ""));
      default -> udp(id, own -> BeatCodec.goodbye(own.key(), own.session(), 1));
    }
  }

  /** Announces a silence. */
  void quiet(String protocol, String id, int seconds) {
    String time = seconds + "s";
    String publish = sized("phial/quiet/" + id.replace("/", "%2F")) + bytes(0, 1) + time;
    switch (protocol) {
      case "tcp" -> tcp(id + " quiet=" + time, "");
      case "http" -> http("PUT /v1/clients/" + id + "/beat?quiet=" + time);
      case "websocket" -> webSocket(id, SECONDS, "QUIET " + time, "");
      case "mqtt" -> mqtt(id, SECONDS, packet(0x32, publish), packet(0xe0, ""));
      default ->
          udp(id, own -> BeatCodec.announcement(own.key(), own.session(), 1, seconds * 1000));
    }
  }

  private void udp(String id, Function<Welcome, byte[]> content) {
    Welcome session = session(id, SECONDS);
    if (session != null) {
      send(BEATS, SessionTickets.attach(session.ticket(), content.apply(session)));
    }
  }

  Socket connect(int port) throws IOException {
    Socket socket = tls ? trust.getSocketFactory().createSocket() : new Socket();
    socket.setSoTimeout(REPLY_MILLIS);
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress(node, tls ? port + TLS_OFFSET : port), REPLY_MILLIS);
    return socket;
  }

  /** Sends each message that is not empty and waits for a reply to it. Returns all replies. */
  String talk(int port, String... messages) {
    return talk(port, replies -> true, messages);
  }

  private String talk(int port, Predicate<String> isEnough, String... messages) {
    StringBuilder replies = new StringBuilder();
    byte[] buffer = new byte[16_384];
    try (Socket socket = connect(port)) {
      for (String message : messages) {
        socket.getOutputStream().write(message.getBytes(ISO_8859_1));
        boolean waits = !message.isEmpty();
        while (waits) {
          int length = socket.getInputStream().read(buffer);
          replies.append(new String(buffer, 0, Math.max(0, length), ISO_8859_1));
          waits = length > 0 && !isEnough.test(replies.toString());
        }
      }
    } catch (IOException e) {
      // A reset is a refusal. The control attacks show that the port works.
    }
    return replies.toString();
  }

  private String head(String request, String headers) {
    String auth = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
    return request + " HTTP/1.1\r\nHost: " + node + "\r\n" + auth + headers + "\r\n";
  }

  String http(String request) {
    return http(HTTP, request, "");
  }

  /** An event stream is read up to the first shop/ event. All bank/ clients started before it. */
  String http(int port, String request, String headers) {
    String head = head(request, headers + "Content-Length: 0\r\nConnection: close\r\n");
    return talk(port, text -> text.contains("event: verdict") && text.contains("shop/"), head);
  }

  static boolean isOk(String response) {
    return response.startsWith("HTTP/1.1 2");
  }

  void tcp(String arguments, String next) {
    String auth = token.isEmpty() ? "" : "AUTH " + token + "\n";
    talk(BEATS, auth + "HEARTBEAT " + arguments + "\n", next);
  }

  String webSocket(String id, int seconds, String message, String headers) {
    String upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n";
    String key = "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
    String request = "GET /v1/beat?id=" + id + "&interval=" + seconds + "s";
    String maskedText = bytes(0x81, 0x80 + message.length(), 0, 0, 0, 0) + message;
    return talk(WEBSOCKET, head(request, upgrade + key + headers), maskedText);
  }

  String mqtt(String id, int keepAliveSeconds, String... next) {
    int seconds = Math.min(0xffff, keepAliveSeconds);
    String head = sized("MQTT") + bytes(4, token.isEmpty() ? 2 : 0xc2, seconds >> 8, seconds);
    String login = token.isEmpty() ? "" : sized("user") + sized(token);
    Stream<String> connect = Stream.of(packet(0x10, head + sized(id) + login));
    return talk(MQTT, Stream.concat(connect, Stream.of(next)).toArray(String[]::new));
  }

  /** An MQTT packet of less than 16 KiB. */
  static String packet(int header, String body) {
    int length = body.length();
    return (length < 128 ? bytes(header, length) : bytes(header, length | 0x80, length >> 7))
        + body;
  }

  static String sized(String text) {
    return bytes(text.length() >> 8, text.length()) + text;
  }

  static String bytes(int... values) {
    return new String(IntStream.of(values).map(value -> value & 0xff).toArray(), 0, values.length);
  }

  /** Asks for a datagram session, always over TLS. Returns null if the node refuses. */
  @Nullable Welcome session(String id, int seconds) {
    RawClients secure = new RawClients(node, token, trust, true);
    String response = secure.http("POST /v1/sessions?id=" + id + "&interval=" + seconds + "s");
    return isOk(response) ? SessionRequest.welcome(0, json(response)) : null;
  }

  static String json(String response) {
    return response.substring(Math.max(0, response.indexOf('{'))).strip();
  }

  /** Registers over UDP, signed if there is a key. Returns true if the node sends a WELCOME. */
  boolean hello(String id, @Nullable SessionKey key) {
    Hello hello = new Hello(System.nanoTime(), 0, 0, 77_000, id);
    try (DatagramSocket socket = new DatagramSocket()) {
      RegistrationMessage reply = ask(socket, hello, key);
      return reply instanceof Challenge challenge
          && ask(socket, hello.withCookie(challenge.cookie()), key) instanceof Welcome;
    } catch (IOException e) {
      return false;
    }
  }

  private @Nullable RegistrationMessage ask(
      DatagramSocket socket, Hello hello, @Nullable SessionKey key) throws IOException {
    byte[] reply =
        ask(socket, BEATS, key == null ? hello.encode() : SignedRegistration.encode(hello, key));
    return key == null
        ? RegistrationMessage.decode(reply, reply.length)
        : SignedRegistration.decode(reply, reply.length, key);
  }

  byte[] ask(DatagramSocket socket, int port, byte[] datagram) throws IOException {
    socket.send(new DatagramPacket(datagram, datagram.length, new InetSocketAddress(node, port)));
    DatagramPacket reply = new DatagramPacket(new byte[1_500], 1_500);
    socket.setSoTimeout(300);
    socket.receive(reply);
    return Arrays.copyOf(reply.getData(), reply.getLength());
  }

  void send(int port, byte[] datagram) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.send(new DatagramPacket(datagram, datagram.length, new InetSocketAddress(node, port)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return node + (tls ? " over TLS" : "") + (token.isEmpty() ? " without" : " with") + " a token";
  }
}
