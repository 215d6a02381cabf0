package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * Three nodes as Docker runs them on three hosts. Each has a network of its own, and the others
 * reach it only through the ports that it has published on the host.
 */
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class PublishedPortsTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String KEYS =
      "7:AAECAwQFBgcICQoLDA0ODw==,cluster:00112233445566778899aabbccddeeff";
  private static final List<String> SETTINGS =
      List.of("gossip-port", "hazelcast-port", "hazelcast-bus-port", "http-port");

  /** Below the ports that the kernel hands out. */
  private static final int FIRST_PORT = 19_100;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<GenericContainer<?>> nodes = new ArrayList<>();
  private final List<Network> networks = new ArrayList<>();
  private String host = "";

  @SuppressWarnings("UnusedVariable") // JUnit closes it.
  @AutoClose
  private FileChannel turn;

  @BeforeEach
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void awaitTurn() throws IOException {
    turn = Engine.awaitTurn();
  }

  @AfterEach
  void stop() {
    nodes.forEach(GenericContainer::stop);
    networks.forEach(Network::close);
  }

  @Test
  void shouldFormAClusterAndSurviveTheLossOfANode() throws Exception {
    Engine.assumeImage(Engine.IMAGE);
    for (int i = 0; i < 4; i++) {
      networks.add(
          Network.builder()
              .createNetworkCmdModifier(create -> create.withLabels(Engine.LABELS))
              .build());
    }
    // The gateway of the fourth network is an address of the host, and is in no node's network.
    host =
        Engine.client()
            .inspectNetworkCmd()
            .withNetworkId(networks.get(3).getId())
            .exec()
            .getIpam()
            .getConfig()
            .get(0)
            .getGateway();
    IntStream.range(0, 3).forEach(this::start);
    awaitJudges(0, 3);
    for (int job = 0; job < 20; job++) {
      put(2, "/v1/clients/job" + job + "/beat?interval=1h&exit=3");
    }

    Engine.client().killContainerCmd(nodes.get(2).getContainerId()).exec();

    awaitJudges(1, 2);
    assertThat(
            Poll.until(
                LIMIT, () -> ask(0, "GET", "/v1/clients?verdict=DEAD").path("total").asInt() == 20))
        .isTrue();
    put(1, "/v1/expectations/db");
  }

  /** A node answers 503 if the disks are too slow to confirm. */
  private void put(int node, String path) throws InterruptedException {
    assertThat(Poll.until(LIMIT, () -> ask(node, "PUT", path).has("id"))).as(path).isTrue();
  }

  private static int port(int node, String setting) {
    return FIRST_PORT + 10 * node + SETTINGS.indexOf(setting);
  }

  private static String binding(int node, String setting) {
    return port(node, setting) + ":" + port(node, setting);
  }

  private void start(int node) {
    String seeds =
        IntStream.range(0, 3)
            .mapToObj(i -> host + ":" + port(i, "gossip-port"))
            .collect(Collectors.joining(","));
    List<String> command =
        new ArrayList<>(
            List.of(
                "node",
                "--id=n" + node,
                "--bind=0.0.0.0",
                "--advertise=" + host,
                "--join=" + seeds,
                "--auth-open"));
    List<String> published = new ArrayList<>(List.of(binding(node, "gossip-port") + "/udp"));
    for (String setting : SETTINGS) {
      command.add("--" + setting + "=" + port(node, setting));
      published.add(binding(node, setting));
    }
    GenericContainer<?> container = Engine.container(Engine.IMAGE);
    container
        .withNetwork(networks.get(node))
        .withEnv("PHIAL_GOSSIP_KEYS", KEYS)
        .withEnv("JAVA_TOOL_OPTIONS", "-Xmx256m -XX:TieredStopAtLevel=1");
    container
        .withCommand(command.toArray(String[]::new))
        .waitingFor(Wait.forLogMessage(".*node ready.*", 1).withStartupTimeout(LIMIT));
    container.setPortBindings(published);
    nodes.add(container);
    container.start();
  }

  private void awaitJudges(int asked, int count) throws InterruptedException {
    boolean isWhole =
        Poll.until(
            LIMIT,
            () ->
                ask(asked, "GET", "/v1/summary")
                        .path("nodes")
                        .valueStream()
                        .filter(node ->
                            node.path("answered").asBoolean() && node.path("slots").asInt() > 0)
                        .count()
                    == count);
    assertThat(isWhole).as(() -> nodes.get(asked).getLogs()).isTrue();
  }

  private JsonNode ask(int node, String method, String path) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + host + ":" + port(node, "http-port") + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(Duration.ofSeconds(20));
    try {
      return new ObjectMapper()
          .readTree(http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body());
    } catch (IOException notUpYet) {
      return new ObjectMapper().missingNode();
    }
  }
}
