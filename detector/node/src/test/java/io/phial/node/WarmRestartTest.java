package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.connect;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.cli.CommandLineFixture;
import io.phial.protocol.ClientTraitsText;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a full restart of a single-node cluster. */
@Timeout(90)
class WarmRestartTest {
  private static final Duration INTERVAL = Duration.ofMillis(200);

  @TempDir Path directory;

  private PhialNode node(Map<String, String> more) {
    Map<String, String> options = new HashMap<>(more);
    options.put("node.data-dir", directory.toString());
    return new PhialNode(config("n1", options), "test");
  }

  private static String verdict(PhialNode node, String id) throws Exception {
    return json(node, "/v1/clients/" + id).at("/verdict").asText();
  }

  @Test
  void shouldNotWaitForTheAgentsOfMachinesThatAreNoLongerWatched() throws Exception {
    PhialNode first = node(Map.of());
    await(first.start());
    Phial healthy = connect("_machines/healthy", Transport.TCP, Duration.ofSeconds(20), first);
    Phial off = connect("_machines/off", Transport.TCP, INTERVAL, first);
    untilLast(first, "_machines/healthy", "ALIVE");
    untilLast(first, "_machines/off", "ALIVE");
    off.abandon();
    untilLast(first, "_machines/off", "DEAD");
    await(first.stop());
    healthy.abandon();

    PhialNode second = node(Map.of());
    await(second.start());
    try {
      until("one has left", () -> verdict(second, "_machines%2Fhealthy").equals("LEFT"));
      until("both have left", () -> verdict(second, "_machines%2Foff").equals("LEFT"));
    } finally {
      await(second.stop());
    }
  }

  @Test
  void shouldTellLeftDeadAndUnknownApartAfterARestart() throws Exception {
    PhialNode first = node(Map.of());
    await(first.start());
    Phial left = connect("left", Transport.UDP, INTERVAL, first);
    Phial dead = connect("dead", Transport.UDP, INTERVAL, first);
    Phial named = connect("named", Transport.TCP, Duration.ofSeconds(20), first);
    Phial alive = connect("alive", Transport.UDP, Duration.ofSeconds(20), first);
    for (String id : new String[] {"left", "dead", "alive", "named"}) {
      untilLast(first, id, "ALIVE");
    }
    left.close();
    dead.abandon();
    untilLast(first, "left", "LEFT");
    untilLast(first, "dead", "DEAD");
    JsonNode history = json(first, "/v1/clients/dead").path("history");
    alive.abandon();
    long incarnation = json(first, "/v1/nodes").at("/nodes/0/incarnation").asLong();
    await(first.stop());
    named.abandon();

    PhialNode second = node(Map.of());
    await(second.start());
    until("alive is back", () -> verdict(second, "alive").equals("UNKNOWN"));
    until("named is back", () -> verdict(second, "named").equals("UNKNOWN"));
    assertThat(verdict(second, "left")).isEqualTo("LEFT");
    assertThat(verdict(second, "dead")).isEqualTo("DEAD");
    assertThat(json(second, "/v1/clients/dead").path("history")).isNotEmpty().isEqualTo(history);
    JsonNode nodes = json(second, "/v1/nodes");
    assertThat(nodes.at("/nodes/0/incarnation").asLong()).isGreaterThan(incarnation);
    Phial again = connect("alive", Transport.UDP, INTERVAL, second);
    until("alive beats again", () -> verdict(second, "alive").equals("ALIVE"));
    again.close();
    await(second.stop());
  }

  @Test
  void shouldGiveRestoredClientsAMinuteToReturn() throws Exception {
    PhialNode first = node(Map.of());
    await(first.start());
    Phial client = connect("a", Transport.UDP, Duration.ofSeconds(2), first);
    untilLast(first, "a", "ALIVE");
    await(first.stop());
    client.abandon();

    long startMillis = System.currentTimeMillis();
    PhialNode second = node(Map.of());
    await(second.start());
    until("a is back", () -> verdict(second, "a").equals("UNKNOWN"));
    long leftMillis = json(second, "/v1/clients/a").path("deadInMs").asLong();
    assertThat(System.currentTimeMillis() + leftMillis - startMillis).isGreaterThan(59_000);
    await(second.stop());
  }

  private static void beat(PhialNode node, String id, String query) throws Exception {
    URI uri =
        URI.create(
            "http://" + node.info().http() + "/v1/clients/" + id + "/beat?interval=1m&" + query);
    var request = HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build();
    var answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  private static void untilShown(PhialNode node, String id, String label, int number)
      throws Exception {
    until(
        id + " shows its " + label,
        () -> json(node, "/v1/clients/" + id).path(label).asText().equals("v" + number));
  }

  /** It takes the keys from the parser, so it covers a new label too. */
  @Test
  void shouldKeepTheLastValueOfEachLabel() throws Exception {
    List<String> labels = new ArrayList<>(ClientTraitsText.KEYS);
    labels.removeAll(List.of("profile", "mode", "nat", "grace"));
    PhialNode first = node(Map.of());
    await(first.start());
    for (String label : labels) {
      for (int number = 1; number <= 2; number++) {
        for (String id : List.of("all", "only-" + label)) {
          beat(first, id, label + "=v" + number + (label.equals("address") ? ":80" : ""));
          untilShown(first, id, label, number);
        }
      }
    }
    await(first.stop());

    PhialNode second = node(Map.of());
    await(second.start());
    for (String label : labels) {
      untilShown(second, "only-" + label, label, 2);
      untilShown(second, "all", label, 2);
    }
    await(second.stop());
  }

  @Test
  void shouldStartWithoutADamagedDatabase() throws Exception {
    Files.writeString(directory.resolve("phial.db"), "garbage".repeat(100));
    PhialNode node = node(Map.of());
    await(node.start());
    assertThat(json(node, "/v1/clients").at("/total").asInt()).isZero();
    untilProblem(node, "phial.db was damaged, and is kept as phial.db.damaged-1");
    await(node.stop());
  }

  @Test
  void shouldRefuseTheDirectoryOfARunningNode() throws Exception {
    PhialNode first = node(Map.of());
    await(first.start());
    PhialNode second = node(Map.of());
    assertThatThrownBy(() -> await(second.start())).hasMessageContaining("in use by another node");
    await(second.stop());
    await(first.stop());
  }

  @Test
  void shouldShowThatJobsNeedADataDirectory() throws Exception {
    PhialNode node = new PhialNode(config("n1", Map.of()), "test");
    await(node.start());
    assertThat(json(node, "/v1/nodes").path("problems")).isEmpty();
    String beat = "beat --once --id backup --interval 24h --nodes " + node.info().tcp();
    assertThat(new CommandLineFixture().run(beat.split(" ", -1))).isZero();
    untilProblem(node, "watches jobs but has no node.data-dir");
    await(node.stop());
  }

  /** Waits until the summary, which the page shows, and the list of nodes have a problem. */
  private static void untilProblem(PhialNode node, String text) throws Exception {
    until(text, () -> json(node, "/v1/summary").at("/nodes/0/problems").toString().contains(text));
    assertThat(json(node, "/v1/nodes").path("problems").toString()).contains(text);
  }
}
