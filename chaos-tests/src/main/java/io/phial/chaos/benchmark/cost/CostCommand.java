package io.phial.chaos.benchmark.cost;

import io.phial.chaos.benchmark.cost.Benchmark.Cost;
import io.phial.chaos.benchmark.cost.Benchmark.Protocol;
import io.phial.demo.ClusterSpec;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Prints the table of the sizing guide. */
@Command(
    name = "cost",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description =
        "Measures processor time per beat and heap per client. Needs an idle Linux machine.")
public final class CostCommand implements Callable<Integer> {
  @Option(
      names = "--protocols",
      paramLabel = "NAME",
      split = ",",
      defaultValue = "udp,tcp,http",
      description = "Any of udp, tcp, http and http_token.")
  private List<Protocol> protocols = List.of();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      split = ",",
      defaultValue = "1,3,5",
      description = "Sizes of the cluster.")
  private List<Integer> nodes = List.of();

  @Option(
      names = "--connections",
      paramLabel = "N",
      description = "HTTP requests at a time, 1 to 1000.")
  private int connections = Benchmark.CONNECTIONS;

  @Option(
      names = "--plot",
      paramLabel = "FILE",
      description = "Draw the busiest node's share of the UDP load into this SVG file.")
  private @Nullable Path plot;

  @Spec private CommandSpec spec;

  CostCommand() {}

  @Override
  public Integer call() throws Exception {
    require(Files.exists(Path.of("/proc/self/task")), "cost needs Linux");
    require(
        connections >= 1 && connections <= 1000,
        "--connections must be 1 to 1000, was " + connections);
    require(
        nodes.stream().allMatch(count -> count >= 1 && count <= ClusterSpec.NODES_MAX),
        "--nodes must be 1 to " + ClusterSpec.NODES_MAX + ", was " + nodes);
    require(
        plot == null
            || (protocols.contains(Protocol.UDP)
                && nodes.contains(1)
                && Collections.max(nodes) > 1),
        "--plot needs the protocol udp, on one node and on more");
    SortedMap<Integer, Double> busiest = new TreeMap<>();
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        "| Protocol | Nodes | Beats per second | Microseconds per beat | Against bare Vert.x | Of the busiest node, above idle | Idle node, percent of a core | Bytes per client |");
    out.println("|---|---|---|---|---|---|---|---|");
    for (Protocol protocol : protocols) {
      for (int count : nodes) {
        Cost cost = Benchmark.measure(protocol, count, connections);
        String ratio =
            Double.isNaN(cost.bareMicros())
                ? ""
                : String.format(
                    Locale.ROOT, "%.1f times %.1f", cost.timesBare(), cost.bareMicros());
        out.printf(
            Locale.ROOT,
            "| %s | %d | %,.0f | %.1f | %s | %.1f | %.1f | %,d |%n",
            protocol,
            count,
            cost.beatsPerSecond(),
            cost.micros(),
            ratio,
            cost.busiestMicros(),
            100 * cost.idleShare(),
            cost.bytesPerClient());
        if (protocol == Protocol.UDP) {
          busiest.put(count, cost.busiestMicros());
        }
      }
    }
    if (plot != null) {
      double single = Objects.requireNonNull(busiest.get(1));
      busiest.replaceAll((count, micros) -> micros / single);
      Files.writeString(plot, SpreadPlot.svg(busiest));
    }
    return 0;
  }

  private void require(boolean holds, String message) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
