package io.phial.chaos.checker.real;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.Checker;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.NodeFault;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Script;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three nodes to the {@link NextVersion}, back and up again, while the checker runs. */
class RollingUpgradeIT {
  private static final int NODES = 3;
  private static final String FROM = "phial.upgrade.from";
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** On a busy machine, the last restarts meet only the clients that still beat after this. */
  private static final long STORIES_MILLIS = 180_000;

  /** How long each mix of versions runs. */
  private static final long MIXED_MILLIS = 6_000;

  private final History history = new History(false);

  private Path directory;

  private NodeProcesses nodes;
  private ProcessBackend backend;

  @Test
  void shouldBuildTheNextVersion(@TempDir Path classes) throws IOException {
    NextVersion.build(classes.resolve("next"));
  }

  @Test
  @Timeout(600)
  @EnabledIfSystemProperty(
      named = FROM,
      matches = ".+",
      disabledReason = "it takes four minutes; -D" + FROM + " names the jar to start from")
  void shouldUpgradeAndGoBackWithoutAFinding() throws Exception {
    Path old = Path.of("..").resolve(System.getProperty(FROM));
    assertThat(old).isRegularFile();
    directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "upgrade-");
    String next = NextVersion.build(directory.resolve("next"));
    PrintWriter out = new PrintWriter(System.out, true, Charset.defaultCharset());
    out.println("logs in " + directory);
    try (Cluster cluster = Cluster.open(NODES + 1, "n", Isolation.PROCESSES, directory)) {
      nodes = new NodeProcesses(cluster, directory, old, List.of());
      try (ProcessBackend opened = new ProcessBackend(nodes, null, history, out)) {
        backend = opened;
        backend.meanwhile(() -> upgrade(old.toString(), next));
        long seed = Long.getLong("phial.upgrade.seed", 1);
        var none = new Plan.Faults(Set.of(), Set.of(), 1);
        backend.play(
            Script.of(new Plan(seed, STORIES_MILLIS, NODES, none, Plan.Clients.all(250))), 0);
        Result result = Checker.check(history);
        out.println(result.summary());
        assertThat(result.hasPassed()).as("%s%s", result.details(), result.summary()).isTrue();
      }
      assertEverythingWasReadable();
      assertRefuses(node(NODES), old, "the cluster");
      nodes.stop(node(0));
      assertRefuses(node(0), old, "node.data-dir");
    }
  }

  private void upgrade(String old, String next) throws IOException, InterruptedException {
    replace(0, next);
    replace(1, next);
    Tool.Result refusal = raise();
    assertThat(refusal.exitCode()).isNotZero();
    assertThat(refusal.output()).contains("cannot read format level " + NextVersion.LEVEL + ": n3");
    // An old node keeps expectations as it got them, so the field shows on its disk.
    awaitText(directory.resolve("n3-data/phial.db"), "+row");
    replace(2, next);
    for (Member node : nodes.regular()) {
      for (String field : NextVersion.FIELDS) {
        awaitText(node.log(), "has read " + field);
      }
    }
    for (int node = 2; node >= 0; node--) {
      replace(node, old);
    }
    // Kubernetes begins with the last node.
    for (int node = 2; node >= 0; node--) {
      replace(node, next);
    }
    Tool.Result raised = raise();
    assertThat(raised.exitCode()).as(raised.output()).isZero();
    Thread.sleep(Checker.BOUND_MILLIS); // the checker allows the last verdicts this long
  }

  private void replace(int index, String classPath) throws IOException, InterruptedException {
    Thread.sleep(MIXED_MILLIS);
    assertEverythingWasReadable();
    long beginMillis = backend.nowMillis();
    nodes.stop(node(index));
    nodes.launch(node(index), classPath);
    assertThat(nodes.awaitWhole(nodes.regular())).as("whole with %s", node(index)).isTrue();
    NodeFault stop = new NodeFault(NodeFault.Kind.STOP, index, index, MIXED_MILLIS, 0);
    history.add(new History.Outage(stop, beginMillis, backend.nowMillis()));
  }

  /** Nodes survive much that they cannot read, so the checker alone would miss it. */
  private void assertEverythingWasReadable() throws IOException, InterruptedException {
    for (Member node : nodes.regular()) {
      assertThat(nodes.get(node, "/metrics").lines())
          .filteredOn(
              line -> line.matches("phial_.*(malformed|unreadable|records_lost|\"unknown).*"))
          .as("counters of %s", node)
          .isNotEmpty()
          .allMatch(line -> line.endsWith(" 0.0"));
    }
  }

  private Tool.Result raise() throws IOException, InterruptedException {
    String url = "http://" + node(0).address() + ":" + node(0).port();
    List<String> args = List.of("format-level", "--raise=" + NextVersion.LEVEL, "--node=" + url);
    return Tool.attempt(LIMIT, Cluster.javaCommand(io.phial.node.cli.Main.class, args));
  }

  private void assertRefuses(Member node, Path jar, String subject) throws Exception {
    nodes.launch(node, jar.toString());
    awaitText(node.log(), subject + " has format level " + NextVersion.LEVEL);
    assertThat(node.process().awaitExit(LIMIT)).isTrue();
    assertThat(node.process().exitCode()).isNotZero();
  }

  private static void awaitText(Path file, String text) throws InterruptedException {
    Poll.Question isThere =
        () -> {
          try {
            return Files.readString(file, ISO_8859_1).contains(text);
          } catch (IOException e) {
            return false;
          }
        };
    assertThat(Poll.until(LIMIT, isThere)).as("'%s' in %s", text, file).isTrue();
  }

  private Member node(int index) {
    return nodes.all().get(index);
  }
}
