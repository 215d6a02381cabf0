package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.phial.node.logging.RateLimitedLog;
import io.phial.protocol.RegistrationMessage;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests unusual, invalid and duplicate ids at the ports of one node. */
@Timeout(120)
class ClientIdsOverSocketsTest {
  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.phial.node");
  private static final ListAppender<ILoggingEvent> LOG = new ListAppender<>();
  private static final List<Socket> SOCKETS = new ArrayList<>();
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node =
        new PhialNode(
            NodeFixture.config("n1", Map.of("mqtt.port", "0", "websocket.port", "0")), "test");
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    LOG.list = new CopyOnWriteArrayList<>();
    LOG.start();
    LOGGER.addAppender(LOG);
  }

  @AfterAll
  static void stop() throws Exception {
    LOGGER.detachAppender(LOG);
    for (Socket socket : SOCKETS) {
      socket.close();
    }
    await(node.stop());
  }

  /** Connects, sends the text and waits for the first byte of the reply. */
  private static Socket send(int port, String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    SOCKETS.add(socket);
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(text.getBytes(UTF_8));
    assertThat(socket.getInputStream().read()).isNotNegative();
    return socket;
  }

  private static Socket mqtt(String id) throws IOException {
    int bytes = id.getBytes(UTF_8).length;
    return send(
        node.ports().mqtt(),
        "\20" + (char) (12 + bytes) + "\0\4MQTT\4\2\0\74\0" + (char) bytes + id);
  }

  private static Socket webSocket(String id) throws IOException {
    return send(
        node.ports().webSocket(),
        "GET /v1/beat?id="
            + URLEncoder.encode(id, UTF_8)
            + " HTTP/1.1\r\nhost: localhost\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
            + "sec-websocket-version: 13\r\nsec-websocket-key: a\r\n\r\n");
  }

  private static Socket put(String path) throws IOException {
    return send(
        node.info().http().port(),
        "PUT /v1/clients/" + path + " HTTP/1.1\r\nhost: localhost\r\n\r\n");
  }

  private static List<String> logged(String part) {
    return LOG.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(part))
        .toList();
  }

  @Test
  void shouldListAndPageUnicodeIds() throws Exception {
    mqtt("Büro/Desk Lamp");
    webSocket("Büro/Tür");
    put("B%C3%BCro%2F%E7%AA%93/beat");
    String list = "/v1/clients?prefix=B%C3%BCro";
    until("three clients", () -> json(node, list).at("/total").asInt() == 3);
    assertThat(json(node, list + "&after=B%C3%BCro/Desk%20Lamp").findValuesAsText("id"))
        .containsExactly("Büro/Tür", "Büro/窓");
    NodeFixture.untilLast(node, "Büro/Desk Lamp", "ALIVE");
  }

  @Test
  void shouldFitTheCloseReasonOfALongIdIntoItsFrame() throws Exception {
    Socket older = webSocket("窓".repeat(42));
    NodeFixture.untilLast(node, "窓".repeat(42), "ALIVE");
    webSocket("窓".repeat(42));
    for (int next = 0; next != 0x88; next = older.getInputStream().read()) {
      assertThat(next).isNotNegative();
    }
    assertThat(older.getInputStream().read()).isBetween(2, 125);
  }

  @Test
  void shouldLogRefusedIdsWithTheirAddress() throws Exception {
    untilRefused("mqtt", "a?b", mqtt("a\nb").getLocalPort());
    untilRefused("websocket", "a%0Ab", webSocket("a\nb").getLocalPort());
    untilRefused("http", "tcp:1", put("tcp:1/beat").getLocalPort());
    untilRefused(
        "tcp",
        "Tür 2",
        send(node.info().tcp().port(), "HEARTBEAT Tür 2 interval=1s\n").getLocalPort());
    try (DatagramSocket socket = new DatagramSocket()) {
      byte[] hello = new RegistrationMessage.Hello(1, 0, 1, 1_000, "a\tb").encode();
      socket.send(
          new DatagramPacket(
              hello, hello.length, InetAddress.getLoopbackAddress(), node.info().udp().port()));
      untilRefused("udp", "a?b", socket.getLocalPort());
    }
  }

  private static void untilRefused(String protocol, String id, int port) throws Exception {
    String line = protocol + " client \"" + id + "\" from 127.0.0.1:" + port + ": id must";
    until(line, () -> !logged(line).isEmpty());
  }

  @Test
  void shouldLimitWarningsAndCountTheRest() {
    RateLimitedLog log = new RateLimitedLog(LOGGER);
    for (int i = 0; i < 100; i++) {
      log.warn("id" + i / 2, "flood " + i / 2, i);
    }
    log.warn("id0", "flood", 60_000_000_000L);
    assertThat(logged("flood")).hasSize(11).endsWith("flood (similar warnings skipped: 81)");
  }

  @Test
  void shouldWarnOnceAboutDuplicatesOnEveryProtocol() throws Exception {
    Socket older = send(node.info().tcp().port(), "HEARTBEAT two-tcp\n");
    Socket newer = send(node.info().tcp().port(), "HEARTBEAT two-tcp\n");
    until(
        "a conflict over TCP",
        () -> {
          // On a busy node, either may hold the id.
          older.getOutputStream().write('.');
          newer.getOutputStream().write('.');
          return !logged("duplicate id \"two-tcp").isEmpty();
        });
    assertThat(logged("duplicate id \"two-tcp").get(0))
        .contains(":" + older.getLocalPort(), ":" + newer.getLocalPort());
    for (String id : List.of("two-tcp", "two-mqtt", "two-ws", "two-http")) {
      // For a second after a stall, a node refuses a new incarnation as possibly old.
      until(
          id,
          () -> {
            causeConflicts();
            return json(node, "/v1/clients/" + id).path("duplicateAddresses").size() == 2;
          });
      assertThat(logged("duplicate id \"" + id)).hasSize(1);
    }
  }

  private static void causeConflicts() throws IOException {
    for (int i = 0; i < 12; i++) {
      mqtt("two-mqtt");
      webSocket("two-ws");
      put("two-http/beat?incarnation=" + (1 + i % 2));
    }
  }
}
