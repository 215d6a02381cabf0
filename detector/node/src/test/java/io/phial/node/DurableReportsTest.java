package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.Main;
import io.phial.node.database.Disks;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a single node keeps through a crash what it has confirmed. */
@Timeout(120)
class DurableReportsTest {
  private static final String JOB = "?interval=24h&grace=1h&exit=0";
  private static final String PLAIN = "?interval=50s";

  @TempDir Path directory;
  @TempDir Path copies;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<PhialNode> nodes = new ArrayList<>();
  private PhialNode node;
  private String address;

  @AfterEach
  void stop() throws Exception {
    while (!nodes.isEmpty()) {
      await(nodes.remove(0).stop());
    }
  }

  private void start(Path data, Map<String, String> more) throws Exception {
    Map<String, String> options = new HashMap<>(more);
    options.put("node.data-dir", data.toString());
    options.putIfAbsent("cluster.checkpoint", "10m");
    node = new PhialNode(config("n1", options), "test");
    nodes.add(node);
    await(node.start());
    address = node.info().http().toString();
    until("the records are loaded", () -> !json(node, "/v1/summary").path("partial").asBoolean());
  }

  private Path crashCopy() throws Exception {
    return Disks.crashCopy(node.database(), directory, Files.createTempDirectory(copies, "crash"));
  }

  private int status(String method, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  private void send(String method, String id, String query) throws Exception {
    assertThat(status(method, "/v1/clients/" + id + "/beat" + query)).isEqualTo(200);
  }

  private void leave(String id) throws Exception {
    send("PUT", id, PLAIN);
    send("DELETE", id, "");
  }

  private JsonNode client(String id) throws Exception {
    return json(node, "/v1/clients/" + id);
  }

  private String verdict(String id) throws Exception {
    return client(id).path("verdict").asText();
  }

  private String problems() throws Exception {
    return json(node, "/v1/summary").path("nodes").path(0).path("problems").toString();
  }

  @Test
  void shouldKeepDurableReportsWhenTheProcessIsKilled() throws Exception {
    int port = freePort();
    address = "127.0.0.1:" + port;
    Path log = copies.resolve("log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "node",
                "--id=n1",
                "--cluster-view=embedded",
                "--cluster-checkpoint=10m",
                "--node-data-dir=" + directory,
                "--gossip-port=" + freePort(),
                "--udp-port=0",
                "--tcp-port=0",
                "--http-port=" + port)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      while (!Files.readString(log).contains("node ready")) {
        assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
        Thread.sleep(50);
      }
      send("PUT", "job", JOB);
      send("PUT", "quiet", "?interval=1s&quiet=30m");
      leave("left");
    } finally {
      process.destroyForcibly().waitFor();
    }

    start(directory, Map.of());
    assertThat(verdict("left")).isEqualTo("LEFT");
    assertThat(verdict("job")).isEqualTo("ALIVE");
    assertThat(verdict("quiet")).isEqualTo("ALIVE");
    assertThat(client("quiet").path("deadInMs").asLong()).isGreaterThan(25 * 60_000);
    assertThat(problems()).isEqualTo("[]");
  }

  @Test
  void shouldNotUndoLaterChanges() throws Exception {
    start(directory, Map.of());
    leave("back");
    send("PUT", "back", PLAIN + "&incarnation=" + 2 * System.currentTimeMillis());
    send("PUT", "job", "?interval=100ms&grace=100ms&exit=0");
    until("the job is DEAD", () -> verdict("job").equals("DEAD"));
    leave("last");
    // Nobody waits for a verdict to reach the disk.
    await(node.replicatedStore().whenSaved());

    start(crashCopy(), Map.of());
    assertThat(verdict("back")).isIn("UNKNOWN", "ALIVE");
    assertThat(verdict("job")).isEqualTo("DEAD");
    assertThat(told(node, "job")).isEmpty();
  }

  @Test
  void shouldKeepGoodbyesThatAreNewerThanTheLastCheckpoint() throws Exception {
    start(directory, Map.of("cluster.checkpoint", "1s"));
    int count = 64;
    for (int i = 0; i < count; i++) {
      send("PUT", "c" + i, PLAIN);
    }
    List<Path> crashes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      send("DELETE", "c" + i, "");
      if (i % 16 == 15) {
        crashes.add(crashCopy());
      }
      // Spreads the goodbyes over several rounds.
      Thread.sleep(40);
    }

    for (int i = 0; i < crashes.size(); i++) {
      stop();
      start(crashes.get(i), Map.of());
      for (int left = 0; left < 16 * (i + 1); left++) {
        assertThat(verdict("c" + left)).as("c" + left).isEqualTo("LEFT");
      }
    }
  }

  @Test
  void shouldRestoreJobsWhateverTheRoomAndShowTheLoss() throws Exception {
    start(directory, Map.of());
    send("PUT", "job", JOB);
    stop();
    start(directory, Map.of());
    for (int i = 0; i < 40; i++) {
      send("PUT", "c" + i, "?interval=1h");
      send("DELETE", "c" + i, "?failure=fire");
    }
    Path copy = crashCopy();
    start(copy, Map.of("clients.max", "20"));
    assertThat(verdict("job")).isEqualTo("ALIVE");
    assertThat(problems()).contains("clients.max");
    assertThat(get(node, "/readyz").statusCode()).isEqualTo(200);

    stop();
    start(copy, Map.of());
    for (int i = 0; i < 40; i++) {
      assertThat(verdict("c" + i)).isEqualTo("DEAD");
    }
  }

  @Test
  void shouldKeepANewServiceAndADeathWithoutACheckpoint() throws Exception {
    start(directory, Map.of());
    send("PUT", "new", "?interval=1h");
    send("PUT", "dead", "?interval=100ms&grace=100ms");
    String query = "SELECT count(*) FROM history WHERE state = 'DEAD'";
    until("both are saved", () -> Disks.ask(node.database(), query).equals("1"));
    start(crashCopy(), Map.of());
    assertThat(verdict("new")).isEqualTo("UNKNOWN");
    assertThat(verdict("dead")).isEqualTo("DEAD");
  }

  @Test
  void shouldRefuseChangesAndShowProblemsWhileTheDiskFails() throws Exception {
    start(directory, Map.of("cluster.checkpoint", "1s"));
    assertThat(status("PUT", "/v1/mutes/old/")).isEqualTo(200);
    Disks.fail(node.database(), true);
    assertThat(status("DELETE", "/v1/mutes/old/")).isEqualTo(503);
    assertThat(status("DELETE", "/v1/mutes/old/")).as("the repetition").isEqualTo(503);
    send("PUT", "left", PLAIN);
    assertThat(status("DELETE", "/v1/clients/left/beat")).isEqualTo(503);
    assertThat(status("PUT", "/v1/expectations/backup?interval=1h")).isEqualTo(503);
    assertThat(status("PUT", "/v1/mutes/shop/")).isEqualTo(503);
    for (String part : List.of("write its clients", "write its state and history")) {
      until(part, () -> problems().contains(part));
    }
    assertThat(get(node, "/readyz").statusCode()).isEqualTo(200);

    Disks.fail(node.database(), false);
    assertThat(status("PUT", "/v1/expectations/backup?interval=1h")).isEqualTo(200);
    assertThat(status("PUT", "/v1/mutes/shop/")).isEqualTo(200);
    until("the problems end", () -> problems().equals("[]"));
    start(crashCopy(), Map.of());
    assertThat(verdict("left")).isEqualTo("LEFT");
    assertThat(json(node, "/v1/expectations").toString()).contains("backup");
  }

  @Test
  void shouldGiveVerdictsAndAlertsWhileTheDiskHangs() throws Exception {
    start(directory, Map.of());
    CountDownLatch hang = Disks.hang(node.database());
    try {
      send("PUT", "pump", "?interval=100ms&grace=100ms");
      until("the alert", () -> json(node, "/v1/alerts").toString().contains("pump"));
      assertThat(status("PUT", "/v1/mutes/shop/")).isEqualTo(503);
      until("the problem", () -> problems().contains("node.data-dir does not answer"));
    } finally {
      hang.countDown();
    }
  }
}
