package io.phial.chaos.load;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.chaos.load.FleetOptions.Protocol;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigLoader;
import io.phial.node.events.EventJournal;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/** The fleet against a real node. */
@Timeout(60)
class FleetTest {
  private static PhialNode node;
  private static int webSocketPort;
  private static int mqttPort;

  @BeforeAll
  static void start() throws Exception {
    webSocketPort = freePort();
    mqttPort = freePort();
    var options = new HashMap<>(Map.of("tcp.port", "0", "udp.port", "0", "http.port", "0"));
    options.put("cluster.view", "embedded");
    options.put("gossip.port", Integer.toString(freePort()));
    options.put("websocket.port", Integer.toString(webSocketPort));
    options.put("mqtt.port", Integer.toString(mqttPort));
    Map<String, String> keys = Map.of("PHIAL_GOSSIP_KEYS", "7:AAECAwQFBgcICQoLDA0ODw==");
    node = new PhialNode(ConfigLoader.load(null, keys, options).config(), "test");
    node.start().await();
  }

  @AfterAll
  static void stop() {
    node.stop().await();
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

  static FleetOptions options(String args) {
    return CommandLine.populateCommand(new FleetOptions(), args.split(" ", -1));
  }

  /** Ten clients of the node, whose ids start with the prefix and the protocol. */
  private static FleetOptions options(Protocol protocol, String prefix) {
    FleetOptions options = options("--clients=10 --interval=100ms --payload=8");
    int port =
        switch (protocol) {
          case UDP -> node.info().udp().port();
          case TCP -> node.info().tcp().port();
          case HTTP -> node.info().http().port();
          case MQTT -> mqttPort;
          case WEBSOCKET -> webSocketPort;
        };
    options.protocol = protocol;
    options.nodes = List.of(new Endpoint("localhost", port));
    options.idPrefix = prefix + protocol;
    options.lookup = host -> InetAddress.getAllByName("127.0.0.1");
    options.welcomeLimit = Duration.ofSeconds(1);
    return options;
  }

  @ParameterizedTest
  @CsvSource({"TCP, 10", "UDP, 300"})
  void shouldBeatWithPayloadAndStopWithoutAWord(Protocol protocol, int clients) throws Exception {
    FleetOptions options = options(protocol, "");
    options.clients = clients;
    options.jitter = Duration.ofMillis(1);
    List<String> ids = IntStream.range(0, clients).mapToObj(i -> options.idPrefix + i).toList();
    try (Fleet fleet = new Fleet(options).start()) {
      VerdictCounts verdicts = new VerdictCounts();
      verdicts.follow(node.info().http(), fleet);
      until(() -> fleet.totals.registered == clients && fleet.totals.acknowledged > 3L * clients);
      JsonObject line = fleet.statistics.addTo(new JsonObject());
      assertThat(line.getJsonObject("roundTripMs").getDouble("max")).isPositive();
      assertThat(line.getJsonObject("lateMs").getDouble("max")).isPositive();
      until(() -> idsDeclared("ALIVE").containsAll(ids));
      until(() -> get("/v1/clients/" + ids.get(0)).contains("xxxxxxxx"));
      fleet.abandon(0, 3);
      until(() -> idsDeclared("DEAD").containsAll(ids.subList(0, 3)));
      until(() -> fleet.totals.registered == clients - 3);
      until(() -> verdicts.addTo(line).getLong("wrongDead") >= 3);
      assertThat(idsDeclared("LEFT")).doesNotContainAnyElementsOf(ids);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--clients=0 | --clients must be 1 to 1000000, was 0",
        "--protocol=tcp --clients=60001 | --clients must be 1 to 60000, was 60001",
        "--payload=65 | --payload must be 0 to 64, was 65",
        "--sessions-url=a:1 | --sessions-url must be https://host:port, was a:1",
        "--protocol=tcp --token-file=none | cannot read --token-file none",
        "--interval=soon | '--interval': must be a duration such as 500ms, was soon"
      },
      quoteCharacter = '"')
  void shouldRefuseOptionsOutOfBounds(String args, String message) {
    assertThatThrownBy(() -> new Fleet(options(args))).hasMessageContaining(message);
  }

  @ParameterizedTest
  @EnumSource
  void shouldBeatRejoinAndSayGoodbye(Protocol protocol) throws Exception {
    FleetOptions options = options(protocol, "leaving-");
    options.welcomeLimit = Duration.ofMinutes(1);
    try (Fleet fleet = new Fleet(options).start()) {
      until(() -> fleet.totals.registered == 10 && fleet.totals.acknowledged > 10);
      long before = fleet.totals.registrations;
      fleet.rejoin(-1);
      until(() -> fleet.totals.registered == 10 && fleet.totals.registrations >= before + 10);
      fleet.leave();
      String prefix = options.idPrefix;
      until(() -> idsDeclared("LEFT").stream().filter(id -> id.startsWith(prefix)).count() == 10);
      until(() -> fleet.totals.registered == 0);
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldFollowANameToItsNewAddress(Protocol protocol) throws Exception {
    AtomicInteger lookups = new AtomicInteger();
    FleetOptions options = options(protocol, "moved-");
    options.lookup =
        host ->
            InetAddress.getAllByName(lookups.getAndIncrement() == 0 ? "127.0.0.9" : "127.0.0.1");
    try (Fleet fleet = new Fleet(options).start()) {
      until(() -> lookups.get() > 1 && fleet.totals.registered == 10);
    }
  }

  /** The kernel of a hung node accepts connections and datagrams, but nothing answers. */
  @ParameterizedTest
  @EnumSource
  void shouldMoveOnFromAnAddressThatNeverAnswers(Protocol protocol) throws Exception {
    FleetOptions options = options(protocol, "ignored-");
    try (ServerSocket tcp = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        DatagramSocket udp = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      int port = protocol == Protocol.UDP ? udp.getLocalPort() : tcp.getLocalPort();
      options.nodes = List.of(new Endpoint("localhost", port), options.nodes.get(0));
      try (Fleet fleet = new Fleet(options).start()) {
        until(() -> fleet.totals.registered == 10);
      }
    }
  }

  @Test
  void shouldMoveOnFromANodeThatStopsAnswering() throws Exception {
    FleetOptions options = options(Protocol.TCP, "forgotten-");
    options.clients = 1;
    try (ServerSocket hung = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      options.nodes = List.of(new Endpoint("localhost", hung.getLocalPort()), options.nodes.get(0));
      try (Fleet fleet = new Fleet(options).start();
          Socket first = hung.accept()) {
        first.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
        until(() -> fleet.totals.acknowledged > 0);
      }
    }
  }

  @Test
  void shouldAskABusyNodeAgainOnTheSameConnection() throws Exception {
    FleetOptions options = options(Protocol.HTTP, "patient-");
    options.clients = 1;
    options.welcomeLimit = Duration.ofMinutes(1);
    try (ServerSocket busy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      options.nodes = List.of(new Endpoint("localhost", busy.getLocalPort()));
      try (Fleet fleet = new Fleet(options).start();
          Socket only = busy.accept()) {
        for (String status : List.of("503 Busy\r\nretry-after: 0", "200 OK")) {
          assertThat(only.getInputStream().read(new byte[4_096])).isPositive();
          String answer = "HTTP/1.1 " + status + "\r\ncontent-length: 0\r\n\r\n";
          only.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
        }
        until(() -> fleet.totals.registrations > 0);
      }
    }
  }

  @Test
  void shouldSayGoodbyeWhenTheCommandStops() throws Exception {
    List<String> args = List.of("--clients=1", "--id-prefix=stopped-");
    var command = new ArrayList<>(BenchLauncher.command(64, List.of(node.info().udp()), args));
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
