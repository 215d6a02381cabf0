package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.database.Disks;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class HistoryTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String RUN = "/beat?interval=1h&grace=10m&exit=";

  private final List<PhialNode> running = new ArrayList<>();
  @TempDir private Path directory;
  private List<String> header = List.of("x", "y");

  @AfterEach
  void stop() throws Exception {
    for (PhialNode node : running) {
      await(node.stop());
    }
    running.clear();
  }

  private PhialNode start(Map<String, String> settings) throws Exception {
    PhialNode node = new PhialNode(NodeFixture.config("n1", settings), "test");
    running.add(node);
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    return node;
  }

  private PhialNode start(Path data) throws Exception {
    return start(Map.of("node.data-dir", data.toString()));
  }

  /** Repeats the request while the node asks for that, and returns the body of its 200. */
  private String call(PhialNode node, String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .header(header.get(0), header.get(1))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    var last = new AtomicReference<HttpResponse<String>>();
    until(
        path,
        () -> {
          last.set(HTTP.send(request, HttpResponse.BodyHandlers.ofString()));
          return last.get().statusCode() != 503;
        });
    assertThat(last.get().statusCode()).as(last.get().body()).isEqualTo(200);
    return last.get().body();
  }

  private void run(PhialNode node, String job, int exitCode, String log) throws Exception {
    call(node, "POST", "/v1/clients/" + job + RUN + exitCode, log);
  }

  /** Waits until the newest rows are on the disk, which may be slow. */
  private static JsonNode whole(PhialNode node, String path) throws Exception {
    var last = new AtomicReference<JsonNode>();
    until(
        path,
        () -> {
          last.set(json(node, path));
          return !last.get().path("partial").asBoolean(true);
        });
    return last.get();
  }

  private static String phial(PhialNode node, String arguments) {
    var command = new CommandLineFixture();
    int status =
        command.run(Map.of("PHIAL_NODE", node.info().http().toString()), arguments.split(" ", -1));
    assertThat(status).as(command.errors()).isZero();
    return command.output();
  }

  @Test
  void shouldTellAFailedRunAfterFiveGoodOnesAndARestart() throws Exception {
    PhialNode first = start(directory);
    run(first, "backup", 42, "writing\ndisk full");
    for (int i = 0; i < 5; i++) {
      run(first, "backup", 0, "");
    }
    stop();
    PhialNode node = start(directory);

    JsonNode runs = whole(node, "/v1/history?subject=backup&kind=run");
    assertThat(runs.findValuesAsText("exitCode")).containsExactly("0", "0", "0", "0", "0", "42");
    assertThat(runs.at("/entries/5/log").asText()).isEqualTo("writing\ndisk full");
    assertThat(runs.at("/entries/5/caller").asText()).startsWith("127.0.0.1:");
    String next = json(node, "/v1/history?kind=run&limit=5").get("next").asText();
    assertThat(json(node, "/v1/history?kind=run&after=" + next).findValuesAsText("exitCode"))
        .containsExactly("42");
    assertThat(json(node, "/v1/history?kind=phial").findValuesAsText("state"))
        .containsSubsequence("started", "stopped", "started")
        .doesNotContain("crashed");
    until(
        "the failure among the last verdicts",
        () -> json(node, "/v1/clients/backup").path("history").toString().contains("exit code 42"));
    assertThat(phial(node, "history backup --kind run --from 1h --logs"))
        .containsPattern("run +backup +failed +42 +127.0.0.1.*disk full")
        .contains("\nwriting\ndisk full\n");
    assertThat(phial(node, "history --to 2020-01-01")).isEqualTo("Nothing was found.\n");
  }

  @Test
  void shouldCallTheTimeAfterACrashUnknown() throws Exception {
    Path data = directory.resolve("data");
    PhialNode first = start(data);
    run(first, "backup", 0, "");
    long aliveMillis = whole(first, "/v1/history?kind=client").at("/entries/0/at").asLong();
    Path copy =
        Disks.crashCopy(first.database(), data, Files.createDirectory(directory.resolve("copy")));
    long crashMillis = System.currentTimeMillis();
    stop();
    long restartMillis = System.currentTimeMillis();
    PhialNode node = start(copy);

    String path = "/v1/availability?subject=backup&from=" + aliveMillis;
    // Both processes may have been blind so far, because they were starting.
    until("some time that counts", () -> whole(node, path).get("upMs").asLong() > 0);
    JsonNode answer = whole(node, path);

    assertThat(answer.at("/gaps/0/cause").asText()).isEqualTo("DOWN");
    assertThat(answer.at("/gaps/0/from").asLong()).isBetween(aliveMillis, crashMillis);
    assertThat(answer.at("/gaps/0/to").asLong()).isGreaterThanOrEqualTo(restartMillis);
    assertThat(answer.get("unknownMs").asLong()).isGreaterThan(restartMillis - crashMillis);
    assertThat(phial(node, "history --kind phial")).containsPattern("n1 +crashed");
    assertThat(phial(node, "history backup --availability"))
        .contains("100.000%", "no node was running");
  }

  @Test
  void shouldHaveNoGapWhileAnotherNodeRuns() throws Exception {
    running.addAll(NodeFixture.two(Map.of()));
    PhialNode second = running.get(1);
    run(second, "backup", 1, "disk full");
    long startMillis =
        whole(running.get(0), "/v1/history?kind=phial&subject=n1").findValues("since").stream()
            .mapToLong(JsonNode::asLong)
            .max()
            .orElseThrow();

    // Only the first node can prove the time before the second one started.
    until(
        "the first node's proof",
        () ->
            !whole(second, "/v1/availability?from=" + startMillis)
                .findValuesAsText("cause")
                .contains("DOWN"));
    String runs = "/v1/history?kind=run";
    until("the same runs", () -> whole(second, runs).equals(whole(running.get(0), runs)));
    await(running.remove(0).stop());

    assertThat(whole(second, runs).findValuesAsText("log")).containsExactly("disk full");
    assertThat(whole(second, "/v1/availability?from=" + startMillis).findValuesAsText("cause"))
        .doesNotContain("DOWN");
  }

  @Test
  void shouldRecordATimeInWhichTheNodeWasBlind() throws Exception {
    PhialNode node = start(Map.of());
    run(node, "backup", 0, "");
    String path = "/v1/availability?subject=backup&from=" + System.currentTimeMillis();

    node.pauseJudging(true);
    until("a gap that goes on", () -> json(node, path).get("unknownMs").asLong() > 4_000);
    node.pauseJudging(false);

    until("a row", () -> json(node, "/v1/history?kind=phial").toString().contains("IMPAIRED"));
    assertThat(whole(node, path).findValuesAsText("cause")).containsExactly("BLIND");
  }

  @Test
  void shouldShowAClientWithItsLastVerdictWhileTheDiskHangs() throws Exception {
    PhialNode node = start(directory);
    for (int i = 0; i < 7; i++) {
      run(node, "backup", i % 2, "");
    }
    untilLast(node, "backup", "ALIVE");
    String path = "/v1/clients/backup";
    List<String> five = List.of("ALIVE", "DEAD", "ALIVE", "DEAD", "ALIVE");
    until("five", () -> json(node, path).get("history").findValuesAsText("verdict").equals(five));

    CountDownLatch end = Disks.hang(node.database());
    try {
      assertThat(json(node, path).get("history").findValuesAsText("verdict"))
          .containsExactly("ALIVE");
    } finally {
      end.countDown();
    }
  }

  @Test
  void shouldShowOnlyWhatTheReaderMayRead() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Path keys = Files.writeString(directory.resolve("jwks.json"), issuer.jwks());
    PhialNode node = start(Map.of("auth.jwks", keys.toString()));
    List<String> all = List.of("*");
    long expiry = System.currentTimeMillis() + 3_600_000;
    signIn(issuer.issue(new Rights("operator", all, all, all, false, expiry)));
    for (String job : List.of("shop/backup", "shopping", "bank/backup")) {
      run(node, job, 1, "log of " + job);
    }
    call(node, "PUT", "/v1/mutes/*?reason=secret", "");
    until("the mute", () -> call(node, "GET", "/v1/history", "").contains("secret"));
    assertThat(call(node, "GET", "/v1/availability", "")).contains("shopping", "bank/backup");

    signIn(issuer.issue(new Rights("tenant", List.of(), List.of("shop"), false, expiry)));

    assertThat(call(node, "GET", "/v1/history", "")).contains("log of shop/backup", "started");
    assertThat(call(node, "GET", "/v1/availability", "")).contains("shop/backup");
    for (String path : List.of("/v1/history?", "/v1/availability?")) {
      for (String query : List.of("", "prefix=*", "prefix=shop*", "subject=bank/backup")) {
        assertThat(call(node, "GET", path + query, ""))
            .doesNotContain("bank", "shopping", "secret");
      }
    }
  }

  private void signIn(String token) {
    header = List.of("authorization", "Bearer " + token);
  }
}
