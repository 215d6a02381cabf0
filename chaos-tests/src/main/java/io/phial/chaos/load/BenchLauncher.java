package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Starts {@code phial-chaos bench} in a process of its own. Its clients end without goodbyes. */
public final class BenchLauncher {
  private static final int HEAP_MEGABYTES = 512;

  private BenchLauncher() {}

  /** Starts UDP clients that beat directly to these nodes and stop with the cluster. */
  public static ChildProcess start(
      DemoCluster cluster, List<DemoNode> targets, List<String> args, Consumer<String> lines)
      throws IOException {
    List<Endpoint> ports = targets.stream().map(node -> node.ports().udpEndpoint()).toList();
    return cluster.startChild("bench", command(HEAP_MEGABYTES, ports, args), lines);
  }

  /**
   * The command line. A datagram client takes about 1.5 kB of heap.
   *
   * <p>One thread plays all clients. Among the threads of busy nodes, it would be seconds late, and
   * the nodes would rightly take that for stalled clients. So it asks for a higher priority. Only
   * root gets it; for others, {@code nice} warns and runs the command anyway.
   */
  public static List<String> command(int heapMegabytes, List<Endpoint> ports, List<String> args) {
    List<String> all = new ArrayList<>(List.of("bench", "--abandon", "--nodes"));
    all.add(ports.stream().map(Endpoint::toString).collect(Collectors.joining(",")));
    all.addAll(args);
    List<String> command = new ArrayList<>(List.of("nice", "-n", "-10"));
    command.addAll(JavaCommand.of("io.phial.chaos.Main", heapMegabytes, all));
    return command;
  }
}
