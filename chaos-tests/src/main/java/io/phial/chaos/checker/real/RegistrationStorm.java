package io.phial.chaos.checker.real;

import io.phial.chaos.checker.History;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.harness.Poll;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Thousands of clients that connect within a second, beat for a while, and say goodbye.
 *
 * @param history receives the nodes' events meanwhile
 * @param prefix of the clients' ids, ending in a slash
 */
record RegistrationStorm(NodeProcesses nodes, History history, String prefix) {
  private static final int CLIENTS = 3_000;
  private static final int HEAP_MEGABYTES = 256;
  private static final long INTERVAL_MILLIS = 5_000;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Plays the storm, and describes it. Blocks. */
  String play(Cluster cluster, Path tokenFile, Consumer<String> onFinding)
      throws IOException, InterruptedException {
    String addresses =
        nodes.regular().stream()
            .map(node -> node.address() + ":" + (node.port() + NodeProcesses.BEATS))
            .collect(Collectors.joining(","));
    List<String> args = new ArrayList<>(List.of("bench", "--protocol=tcp", "--duration=1h"));
    args.addAll(List.of("--nodes=" + addresses, "--token-file=" + tokenFile));
    args.addAll(List.of("--clients=" + CLIENTS, "--starts-per-second=" + CLIENTS));
    args.addAll(List.of("--id-prefix=" + prefix, "--interval=" + INTERVAL_MILLIS + "ms"));
    List<String> command = JavaCommand.of("io.phial.chaos.Main", HEAP_MEGABYTES, args);
    long startNanos = System.nanoTime();
    ChildProcess fleet = cluster.startClient("storm", command, line -> {});
    try {
      boolean isRegistered = Poll.until(LIMIT, () -> alive() == CLIENTS);
      String took = History.seconds((System.nanoTime() - startNanos) / 1_000_000);
      // A client that the nodes do not hear is SUSPECT within three intervals.
      Thread.sleep(3 * INTERVAL_MILLIS);
      if (!isRegistered || !Poll.until(LIMIT, () -> alive() == CLIENTS)) {
        onFinding.accept(
            "not all clients of the storm were ALIVE in time; now " + alive() + " are");
      }
      List<String> wrong =
          IntStream.range(0, CLIENTS)
              .boxed()
              .flatMap(number -> history.events(prefix + number).stream())
              .filter(event -> event.verdict().matches("DEAD|LEFT"))
              .map(event -> event.id() + " " + event)
              .toList();
      if (!wrong.isEmpty()) {
        onFinding.accept(wrong.size() + " false verdicts in the storm, such as " + wrong.get(0));
      }
      return "storm: "
          + CLIENTS
          + " clients, "
          + (isRegistered ? "all" : "not all")
          + " ALIVE after "
          + took;
    } finally {
      fleet.tell("stop");
      fleet.end(NodeProcesses.STOP_LIMIT);
    }
  }

  private int alive() throws InterruptedException {
    Thread.sleep(500); // each question makes all nodes scan their clients
    try {
      String path = "/v1/clients?limit=0&verdict=ALIVE&prefix=" + prefix;
      return nodes.ask(nodes.all().get(0), path).path("total").asInt();
    } catch (IOException e) {
      return 0;
    }
  }
}
