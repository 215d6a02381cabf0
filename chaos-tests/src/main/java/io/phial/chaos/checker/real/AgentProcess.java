package io.phial.chaos.checker.real;

import io.phial.chaos.checker.AgentRules;
import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.Checker;
import io.phial.chaos.checker.History;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** A real agent, and the program that it watches. Closing kills both. */
final class AgentProcess implements AutoCloseable {
  private final NodeProcesses nodes;
  private final String id;
  private final ChildProcess program;
  private final ChildProcess agent;
  private volatile long frozenMillis = AgentRules.NEVER;
  private volatile long thawedMillis = AgentRules.NEVER;

  /** Starts both. The id has the form GROUP/NAME. */
  AgentProcess(Cluster cluster, NodeProcesses nodes, Path jar, Path tokenFile, String id)
      throws IOException {
    this.nodes = nodes;
    this.id = id;
    String[] parts = id.split("/", 2);
    // The agent finds its program by this argument.
    String seconds = "86400." + Long.toUnsignedString(System.nanoTime());
    program = cluster.startClient("programs", List.of("sleep", seconds), line -> {});
    String addresses =
        nodes.regular().stream()
            .map(it -> it.address() + ":" + (it.port() + NodeProcesses.BEATS) + ":" + it.port())
            .collect(Collectors.joining(","));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx32m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-jar", jar.toString(), "--port=0", "--process=" + seconds));
    command.addAll(List.of("--node=" + addresses, "--token-file=" + tokenFile));
    command.addAll(List.of("--group=" + parts[0], "--name=" + parts[1]));
    agent = cluster.startClient(parts[1], command, line -> {});
  }

  void freeze(Backend backend) {
    frozenMillis = backend.nowMillis();
    program.pause();
    backend.log("frozen: " + id);
  }

  void thaw(Backend backend) {
    program.resume();
    thawedMillis = backend.nowMillis();
    backend.log("thawed: " + id);
  }

  /** Checks a finished run, and thaws the program if it is still frozen. Blocks. */
  void check(History history, Consumer<String> onFinding) throws InterruptedException {
    AgentRules.check(history, id, frozenMillis, thawedMillis).forEach(onFinding);
    if (program.isPaused()) {
      expect("DEAD", onFinding);
      program.resume();
    }
    expect("ALIVE", onFinding);
  }

  /** Waits until every node shows this verdict. */
  void expect(String verdict, Consumer<String> onFinding) throws InterruptedException {
    for (Member node : nodes.regular()) {
      Duration limit = Duration.ofMillis(Checker.BOUND_MILLIS);
      if (!Poll.until(limit, () -> verdictOn(node).equals(verdict))) {
        onFinding.accept(id + " must be " + verdict + " on " + node + ", was " + verdictOn(node));
        return;
      }
    }
  }

  private String verdictOn(Member node) throws InterruptedException {
    try {
      return nodes.ask(node, "/v1/clients/" + id).path("verdict").asText();
    } catch (IOException e) {
      return "not shown: " + e.getMessage();
    }
  }

  String trace(History history) {
    return history.events(id).stream()
        .map(event -> "  " + History.seconds(event.atMillis()) + " " + event + "\n")
        .collect(Collectors.joining("", id + "\n", ""));
  }

  @Override
  public void close() {
    agent.kill();
    program.kill();
  }
}
