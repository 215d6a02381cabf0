package io.phial.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.wire.Endpoint;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigLoader;
import io.phial.node.events.EventJournal;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The fleet against a real node. */
@Timeout(60)
class ConnectionFleetTest {
  private static PhialNode node;
  private static int webSocketPort;

  private final LongAdder answers = new LongAdder();

  @BeforeAll
  static void start() throws Exception {
    webSocketPort = freePort();
    Map<String, String> options =
        Map.of(
            "cluster.view",
            "embedded",
            "gossip.port",
            Integer.toString(freePort()),
            "websocket.port",
            Integer.toString(webSocketPort),
            "tcp.port",
            "0",
            "udp.port",
            "0",
            "http.port",
            "0");
    Map<String, String> keys = Map.of("PHIAL_GOSSIP_KEYS", "7:AAECAwQFBgcICQoLDA0ODw==");
    node = new PhialNode(ConfigLoader.load(null, keys, options).config(), "test");
    node.start().await();
  }

  @AfterAll
  static void stop() {
    node.stop().await();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  private static String get(String path) throws IOException {
    try (InputStream body =
        URI.create("http://" + node.info().http() + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static List<String> idsDeclared(String verdict) {
    return node.events().read(EventJournal.FIRST, 10_000).items().stream()
        .flatMap(item -> Stream.ofNullable(item.event()))
        .filter(event -> verdict.equals(String.valueOf(event.to())))
        .map(event -> event.id())
        .toList();
  }

  private static void until(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  private ConnectionFleet fleet(ConnectionProtocol protocol, int port, double loss, double churn) {
    ConnectionFleetOptions options =
        new ConnectionFleetOptions(
            protocol,
            List.of(new Endpoint("127.0.0.1", port)),
            20,
            protocol.name() + "-",
            Duration.ofMillis(50),
            0,
            loss,
            churn,
            8,
            10_000,
            1,
            1);
    return new ConnectionFleet(options, nanos -> answers.increment(), nanos -> {});
  }

  @Test
  void shouldBeatWithPayloadAndStopWithoutAWordOverTcp() throws Exception {
    try (ConnectionFleet fleet = fleet(ConnectionProtocol.TCP, node.info().tcp().port(), 0, 0)) {
      fleet.start();
      until(() -> fleet.totals().registered() == 20 && fleet.totals().acknowledged() > 100);
      assertThat(answers.sum()).isGreaterThan(100);
      until(() -> get("/v1/clients/TCP-0").contains("xxxxxxxx"));
      fleet.abandon(0, 5);
      until(
          () ->
              idsDeclared("DEAD")
                  .containsAll(List.of("TCP-0", "TCP-1", "TCP-2", "TCP-3", "TCP-4")));
      until(() -> fleet.totals().registered() == 15);
      assertThat(idsDeclared("LEFT")).doesNotContain("TCP-0");
    }
  }

  @Test
  void shouldLeaveAndComeBackAndLeaveBeatsOutOverWebSocket() throws Exception {
    try (ConnectionFleet fleet = fleet(ConnectionProtocol.WEBSOCKET, webSocketPort, 0.5, 50)) {
      fleet.start();
      until(() -> fleet.totals().registrations() > 30 && answers.sum() > 50);
      until(() -> idsDeclared("LEFT").stream().anyMatch(id -> id.startsWith("WEBSOCKET-")));
    }
  }

  @Test
  void shouldRefuseOptionsOutOfBounds() {
    assertThatThrownBy(() -> fleet(ConnectionProtocol.TCP, 1, 1.5, 0))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("loss must be 0 to 99%");
  }
}
