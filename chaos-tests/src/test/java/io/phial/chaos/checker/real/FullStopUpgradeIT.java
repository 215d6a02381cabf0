package io.phial.chaos.checker.real;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.testkit.Chat;
import io.phial.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Follows "From 0.2.0" in docs/guides/upgrading.md, with real nodes and clients of 0.2.0. */
@EnabledIfSystemProperty(
    named = FullStopUpgradeIT.CLONE,
    matches = ".+",
    disabledReason = "-D" + FullStopUpgradeIT.CLONE + " names a built clone of 0.2.0")
class FullStopUpgradeIT {
  static final String CLONE = "phial.upgrade.clone";
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final String NEW = NextVersion.THIS_JAR.toString();

  /** Longer than any alert about a client or about blind time takes to open and be sent. */
  private static final long WATCH_MILLIS = 90_000;

  private final String old = System.getProperty(CLONE) + "/detector/node/target/phial.jar";
  private Path directory;
  private Chat chat;
  private Chat site;
  private Cluster cluster;
  private NodeProcesses nodes;
  private Member first;

  @BeforeEach
  @Timeout(600)
  void startOldNodes() throws Exception {
    directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "upgrade-");
    chat = new Chat();
    site = new Chat();
    cluster = Cluster.open(4, "n", Isolation.PROCESSES, directory);
    var settings = List.of("alerts.receivers=" + chat.receiver("chat"), "expect.within=1m");
    nodes = new NodeProcesses(cluster, directory, null, settings);
    first = nodes.all().get(0);
    startAll(old);
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    chat.close();
    site.close();
    System.out.println("logs in " + directory + "; the chat heard:\n" + chat.heard());
  }

  @Test
  @Timeout(1200)
  void shouldLoseNothingAndOpenNoFalseAlert() throws Exception {
    String url = site.receiver("site").split(" ", -1)[1];
    ChildProcess agent = agent("1", url);
    agent("2", url);
    start("udp", old, "beat --id=sensor --transport=udp --interval=2s --node=" + addresses());
    await("web/1 ALIVE", "web/2 ALIVE", "sensor ALIVE");
    send("PUT", "/v1/expectations/web?min=2");
    send("PUT", "/v1/expectations/up?interval=2s&description=Shop&url=" + url);
    send("PUT", "/v1/expectations/down?interval=1s&url=http://127.0.0.1:" + Ports.freePort());
    send("POST", job("yearly?cron=0+3+1+7+*&tz=Europe/Berlin"));
    String running = job("running?interval=1h");
    send("POST", running + "/start");
    String failed = job("failed?interval=1h");
    send("POST", failed + "/3");
    send("PUT", "/v1/mutes/muted?for=1h&reason=repair");
    for (String id : List.of("muted", "dead", "db/1", "left")) {
      send("PUT", "/v1/clients/" + id + "/beat?interval=1s&grace=5s");
    }
    send("DELETE", "/v1/clients/left/beat");
    send("PUT", "/v1/expectations/db?min=1");
    send("PUT", "/v1/clients/slow/beat?interval=1h");
    awaitChat("ALERT", "down", "failed", "dead", "db");
    await("up ALIVE", "muted DEAD", "left LEFT");
    Set<String> declared = declared(first);
    Set<String> verdicts = verdicts(first);
    Set<String> alerts = alerts(first);
    Set<String> history = history(first, "");
    Set<String> deaths = history(first, "&kind=client&state=DEAD");
    String heard = chat.heard();

    stopAll();
    for (Member node : nodes.regular()) {
      Tool.run("cp", "-a", nodes.dataOf(node).toString(), nodes.copyOf(node).toString());
    }
    startAll(NEW);
    Thread.sleep(WATCH_MILLIS);
    await("slow UNKNOWN"); // as after any restart, until its next beat
    send("PUT", "/v1/clients/slow/beat");
    await("slow ALIVE");

    for (Member node : nodes.regular()) {
      assertThat(declared(node)).isEqualTo(declared);
      assertThat(verdicts(node)).isEqualTo(verdicts);
      assertThat(alerts(node)).isEqualTo(alerts);
      assertThat(history(node, "")).containsAll(history);
      assertThat(history(node, "&kind=client&state=DEAD")).isEqualTo(deaths);
    }
    assertThat(chat.heard()).isEqualTo(heard);

    // Old ping URLs work, old alerts close, and old agents are watched.
    send("POST", running);
    assertThat(rows(first, "history?kind=run&subject=running", "entries", "durationMs"))
        .anyMatch(millis -> millis.matches("\\d+") && Long.parseLong(millis) > WATCH_MILLIS);
    send("POST", failed);
    agent.kill();
    awaitChat("RESOLVED", "failed");
    awaitChat("ALERT", "web");

    // The way back.
    stopAll();
    assertRefuses(first, old, "written by a later version");
    for (Member node : nodes.regular()) {
      nodes.replaceDisk(node, true);
    }
    startAll(old);
    await("web/2 ALIVE", "sensor ALIVE", "up ALIVE", "failed DEAD", "left LEFT");
    assertThat(declared(first)).isEqualTo(declared);
    assertThat(history(first, "")).containsAll(history);
    send("POST", failed);
  }

  @Test
  @Timeout(600)
  void shouldTellWhoeverReplacesOneNodeToStopAll() throws Exception {
    String ping = job("nightly?interval=1h");
    Member last = nodes.regular().get(2);
    nodes.stop(last);
    assertRefuses(last, NEW, "stop all nodes");
    assertThat(nodes.awaitWhole(nodes.regular().subList(0, 2))).isTrue();
    send("POST", ping + "/3");

    stopAll();
    startAll(NEW);
    assertRefuses(nodes.all().get(3), old, "the cluster has format level");
    assertThat(nodes.awaitWhole(nodes.regular())).isTrue();
    await("nightly DEAD");
  }

  private void assertRefuses(Member node, String jar, String reason) throws Exception {
    nodes.launch(node, jar);
    assertThat(node.process().awaitExit(LIMIT)).as("%s exits", node).isTrue();
    assertThat(node.process().exitCode()).isNotZero();
    assertThat(node.log()).content().contains(reason);
  }

  private void startAll(String jar) throws Exception {
    for (Member node : nodes.regular()) {
      nodes.launch(node, jar);
    }
    assertThat(Poll.until(LIMIT, () -> nodes.awaitWhole(nodes.regular())))
        .as("a cluster of %s", jar)
        .isTrue();
  }

  private void stopAll() throws InterruptedException {
    for (Member node : nodes.regular()) {
      if (node.isRunning()) {
        nodes.stop(node);
      }
    }
  }

  private ChildProcess agent(String name, String url) throws IOException {
    String jar = System.getProperty(CLONE) + "/detector/agent/target/phial-agent.jar";
    String check = " --interval 2s --http " + url.substring(url.lastIndexOf(':') + 1);
    return start(
        "agent" + name,
        jar,
        "--group web --port 0 --name " + name + check + " --node " + addresses());
  }

  private ChildProcess start(String name, String jar, String args) throws IOException {
    String java = System.getProperty("java.home") + "/bin/java";
    List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-jar", jar));
    command.addAll(List.of(args.split(" ", -1)));
    return cluster.startClient(name, command, line -> {});
  }

  private String addresses() {
    return String.join(
        ",",
        nodes.regular().stream()
            .map(it -> it.address() + ":" + (it.port() + NodeProcesses.BEATS) + ":" + it.port())
            .toList());
  }

  private String job(String declaration) throws Exception {
    String answer = send("PUT", "/v1/expectations/" + declaration);
    return new ObjectMapper().readTree(answer).required("pingPath").asText();
  }

  private String send(String method, String path) throws Exception {
    var answer = nodes.send(first, method, path).get();
    assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isBetween(200, 204);
    return answer.body();
  }

  private void await(String... verdicts) throws InterruptedException {
    Poll.until(LIMIT, () -> verdicts(first).containsAll(List.of(verdicts)));
    assertThat(verdicts(first)).contains(verdicts);
  }

  private void awaitChat(String word, String... ids) throws InterruptedException {
    for (String id : ids) {
      String pattern = word + "[^:]*: " + id + "\\b.*";
      assertThat(Poll.until(LIMIT, () -> chat.heard().lines().anyMatch(it -> it.matches(pattern))))
          .as("%s of %s", word, id)
          .isTrue();
    }
  }

  private Set<String> declared(Member node) throws InterruptedException {
    Set<String> all = rows(node, "mutes", "mutes", "id until reason");
    all.addAll(
        rows(
            node,
            "expectations",
            "expectations",
            "id kind min description probe/url schedule/cron"));
    return all;
  }

  private Set<String> verdicts(Member node) throws InterruptedException {
    return rows(node, "clients", "clients", "id verdict");
  }

  private Set<String> alerts(Member node) throws InterruptedException {
    return rows(node, "alerts", "alerts", "key episode mutedBy");
  }

  private Set<String> history(Member node, String filter) throws InterruptedException {
    return rows(node, "history?limit=1000" + filter, "entries", "at kind subject state");
  }

  /** Returns some fields of each item in a list of the API. */
  private Set<String> rows(Member node, String path, String list, String fields)
      throws InterruptedException {
    Set<String> rows = new TreeSet<>();
    Poll.Question hasAnswered =
        () -> {
          try {
            for (JsonNode item : nodes.ask(node, "/v1/" + path).required(list)) {
              var values =
                  Stream.of(fields.split(" ", -1)).map(name -> item.at("/" + name).asText());
              rows.add(String.join(" ", values.toList()));
            }
            return true;
          } catch (IOException busy) {
            return false;
          }
        };
    assertThat(Poll.until(LIMIT, hasAnswered)).as("%s answers %s", node, path).isTrue();
    return rows;
  }
}
