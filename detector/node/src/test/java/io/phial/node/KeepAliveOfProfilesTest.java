package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.Epoll;
import io.phial.node.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks the TCP keep-alive timers of client connections in the kernel's socket table. */
@Timeout(120)
class KeepAliveOfProfilesTest {
  private static final int WEBSOCKET = freePort();
  private static final int MQTT = freePort();
  private static final NodeConfig CONFIG =
      config(
          "n1",
          Map.of(
              "websocket.port", Integer.toString(WEBSOCKET),
              "mqtt.port", Integer.toString(MQTT),
              "profiles.iot.ids", "pump-"));
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(Epoll.isAvailable(), "native transport");
    node = new PhialNode(CONFIG, "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      await(node.stop());
    }
  }

  @Test
  void shouldFollowTheProfileOverTcp() throws Exception {
    int port = node.info().tcp().port();
    assertProbed(port, "HEARTBEAT nobody\n", 240, 300);
    assertProbed(port, "HEARTBEAT ann profile=game\n", 1, 60);
    assertProbed(port, "HEARTBEAT pump-1\n", 3_000, 3_600);
  }

  @Test
  void shouldFollowTheProfileOverWebSocket() throws Exception {
    String request =
        """
        GET /v1/beat?id=%s HTTP/1.1
        host: localhost
        upgrade: websocket
        connection: upgrade
        sec-websocket-version: 13
        sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==

        """
            .replace("\n", "\r\n");
    assertProbed(WEBSOCKET, String.format(Locale.ROOT, request, "nobody-2"), 240, 300);
    assertProbed(WEBSOCKET, String.format(Locale.ROOT, request, "pump-2"), 3_000, 3_600);
  }

  @Test
  void shouldFollowTheProfileOverMqtt() throws Exception {
    String connect = "\020\022\000\004MQTT\004\002\000\074\000\006";
    assertProbed(MQTT, connect + "nobody", 240, 300);
    assertProbed(MQTT, connect + "pump-3", 3_000, 3_600);
  }

  private static void assertProbed(int port, String first, int fromSeconds, int toSeconds)
      throws Exception {
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
      client.getOutputStream().write(first.getBytes(StandardCharsets.ISO_8859_1));
      client.getInputStream().read();
      until(
          "probed between " + fromSeconds + " and " + toSeconds + " s",
          () -> {
            long seconds = secondsToProbe(port, client.getLocalPort());
            return seconds >= fromSeconds && seconds <= toSeconds;
          });
    }
  }

  /** From {@code /proc/net/tcp} (proc(5)); -1 while another timer of the connection runs. */
  private static long secondsToProbe(int port, int from) throws IOException {
    String ports = String.format(Locale.ROOT, ":%04X [0-9A-F]+:%04X ", port, from);
    for (String table : new String[] {"/proc/net/tcp", "/proc/net/tcp6"}) {
      for (String line : Files.readAllLines(Path.of(table))) {
        if (line.matches(".*" + ports + ".*")) {
          String[] timer = line.strip().split("\\s+", -1)[5].split(":", -1);
          return timer[0].equals("02") ? Long.parseLong(timer[1], 16) / 100 : -1;
        }
      }
    }
    return -1;
  }
}
