package io.phial.chaos.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Challenge;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.SessionRequest;
import io.phial.core.wire.SignedRegistration;
import io.phial.harness.Host;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Speaks each protocol by hand, without the checks of a client library. Strings hold one byte per
 * character.
 *
 * @param node the address of a node in the lab
 * @param token empty for none
 * @param tls null for the plain ports
 */
record Wire(String node, String token, @Nullable SSLContext tls) {
  static final List<String> NODES =
      IntStream.rangeClosed(1, 3).mapToObj(i -> new Host("", i).address()).toList();
  static final int BEATS = 7070;
  static final int HTTP = 8080;
  static final int WEBSOCKET = 7071;
  static final int MQTT = 1883;
  static final int GRPC = 9090;
  static final int HEALTH = 8081;
  static final int GOSSIP = 7946;
  static final int HAZELCAST = 5701;
  static final int BUS = 5702;

  /** The plain ports that have a TLS twin, by the name of their settings. */
  static final Map<String, Integer> CLIENT_PORTS =
      Map.of("tcp", BEATS, "http", HTTP, "websocket", WEBSOCKET, "mqtt", MQTT, "grpc", GRPC);

  static final int TLS_OFFSET = 10_000;
  private static final int REPLY_MILLIS = 10_000;
  private static final int DATAGRAM_MILLIS = 300;

  Socket connect(int port) throws IOException {
    Socket socket = tls == null ? new Socket() : tls.getSocketFactory().createSocket();
    socket.setSoTimeout(REPLY_MILLIS);
    socket.setTcpNoDelay(true);
    socket.connect(
        new InetSocketAddress(node, tls == null ? port : port + TLS_OFFSET), REPLY_MILLIS);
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
    return request
        + " HTTP/1.1\r\nHost: "
        + node
        + "\r\n"
        + (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n")
        + headers
        + "\r\n";
  }

  String http(String request) {
    return http(HTTP, request, "");
  }

  /** An event stream is read up to the first shop/ event. All bank/ clients started before it. */
  String http(int port, String request, String headers) {
    return talk(
        port,
        replies -> replies.contains("event: verdict") && replies.contains("shop/"),
        head(request, headers + "Content-Length: 0\r\nConnection: close\r\n"));
  }

  static boolean isOk(String response) {
    return response.startsWith("HTTP/1.1 2");
  }

  String beat(String id, String query) {
    return http("PUT /v1/clients/" + id + "/beat?" + query);
  }

  String tcp(String arguments, String next) {
    return talk(
        BEATS,
        (token.isEmpty() ? "" : "AUTH " + token + "\n") + "HEARTBEAT " + arguments + "\n",
        next);
  }

  String webSocket(String id, long intervalSeconds, String message, String headers) {
    String upgrade =
        String.join(
            "\r\n",
            "Upgrade: websocket",
            "Connection: Upgrade",
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
            headers);
    String maskedText = bytes(0x81, 0x80 + message.length(), 0, 0, 0, 0) + message;
    return talk(
        WEBSOCKET,
        head("GET /v1/beat?id=" + id + "&interval=" + intervalSeconds + "s", upgrade),
        maskedText);
  }

  String mqtt(String id, long keepAliveSeconds, String... next) {
    int seconds = (int) Math.min(0xffff, keepAliveSeconds);
    String connect =
        sized("MQTT")
            + bytes(4, token.isEmpty() ? 2 : 0xc2, seconds >> 8, seconds)
            + sized(id)
            + (token.isEmpty() ? "" : sized("user") + sized(token));
    return talk(
        MQTT,
        Stream.concat(Stream.of(packet(0x10, connect)), Stream.of(next)).toArray(String[]::new));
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
    return IntStream.of(values)
        .mapToObj(value -> Character.toString(value & 0xff))
        .collect(Collectors.joining());
  }

  /** Asks for a datagram session, always over TLS. Returns null if the node refuses. */
  @Nullable Welcome session(String id, long intervalSeconds, SSLContext trust) {
    String response =
        new Wire(node, token, trust)
            .http("POST /v1/sessions?id=" + id + "&interval=" + intervalSeconds + "s");
    return isOk(response)
        ? SessionRequest.welcome(0, response.substring(response.indexOf('{')))
        : null;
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
    socket.setSoTimeout(DATAGRAM_MILLIS);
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
    return node
        + (tls == null ? "" : " over TLS")
        + (token.isEmpty() ? " without a token" : " with a token");
  }
}
