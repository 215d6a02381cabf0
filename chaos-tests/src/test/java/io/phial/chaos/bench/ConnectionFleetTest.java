package io.phial.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.client.ConnectionStatusListener;
import io.phial.core.wire.Endpoint;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigLoader;
import io.phial.node.events.EventJournal;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The fleet against a real node. */
@Timeout(60)
class ConnectionFleetTest {
  private static PhialNode node;
  private static int webSocketPort;
  private static int mqttPort;

  private final LongAdder answers = new LongAdder();

  @BeforeAll
  static void start() throws Exception {
    webSocketPort = freePort();
    mqttPort = freePort();
    Map<String, String> options =
        Map.of(
            "cluster.view",
            "embedded",
            "gossip.port",
            Integer.toString(freePort()),
            "websocket.port",
            Integer.toString(webSocketPort),
            "mqtt.port",
            Integer.toString(mqttPort),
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

  private static Fleet named(String protocol, String prefix, ResolvedNodes.Lookup lookup) {
    int port =
        switch (protocol) {
          case "udp" -> node.info().udp().port();
          case "tcp" -> node.info().tcp().port();
          case "http" -> node.info().http().port();
          case "mqtt" -> mqttPort;
          default -> webSocketPort;
        };
    List<Endpoint> nodes = List.of(new Endpoint("localhost", port));
    Duration interval = Duration.ofSeconds(1);
    if (protocol.equals("udp")) {
      var options = new UdpFleetOptions(nodes, 10, prefix, interval, 0, 2, 1_000, 1, 1);
      return new UdpFleet(
          options, UdpFaultOptions.NONE, new ConnectionStatusListener() {}, nanos -> {}, lookup);
    }
    ConnectionProtocol spoken = ConnectionProtocol.named(protocol).orElseThrow();
    var options =
        new ConnectionFleetOptions(spoken, nodes, 10, prefix, interval, 0, 0, 0, 0, 1_000, 1, 1);
    return new ConnectionFleet(options, nanos -> {}, nanos -> {}, lookup, new Credentials());
  }

  @ParameterizedTest
  @ValueSource(strings = {"udp", "tcp", "websocket", "mqtt", "http"})
  void shouldSayGoodbyeAtTheEnd(String protocol) throws Exception {
    String prefix = "leaving-" + protocol;
    try (Fleet fleet = named(protocol, prefix, host -> InetAddress.getAllByName("127.0.0.1"))) {
      fleet.start();
      until(() -> fleet.totals().registered() == 10);
      fleet.leave();
      until(() -> idsDeclared("LEFT").stream().filter(id -> id.startsWith(prefix)).count() == 10);
      until(() -> fleet.totals().registered() == 0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"udp", "tcp"})
  void shouldFollowANameToItsNewAddress(String protocol) throws Exception {
    AtomicInteger lookups = new AtomicInteger();
    ResolvedNodes.Lookup moving =
        host ->
            InetAddress.getAllByName(lookups.getAndIncrement() == 0 ? "127.0.0.9" : "127.0.0.1");
    try (Fleet fleet = named(protocol, "moved-" + protocol, moving)) {
      fleet.start();
      until(() -> lookups.get() > 1 && fleet.totals().registered() == 10);
    }
  }

  @Test
  void shouldSayGoodbyeWhenTheCommandStops() throws Exception {
    List<String> command =
        new ArrayList<>(
            BenchLauncher.command(
                64, List.of(node.info().udp()), List.of("--clients=1", "--id-prefix=stopped-")));
    command.remove("--abandon");
    Process bench = new ProcessBuilder(command).start();
    try {
      until(() -> idsDeclared("ALIVE").contains("stopped-0"));
      bench.toHandle().destroy();
      until(() -> idsDeclared("LEFT").contains("stopped-0"));
    } finally {
      bench.destroyForcibly();
    }
  }
}
