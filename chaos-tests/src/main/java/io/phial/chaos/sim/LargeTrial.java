package io.phial.chaos.sim;

import com.sun.management.OperatingSystemMXBean;
import io.phial.harness.Tool;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * Simulates one hang among thousands of nodes for 60 s of virtual time. Every node tracks every
 * other, so this runs in a separate JVM with a large heap.
 */
public final class LargeTrial {
  private static final int HEAP_GIGABYTES = 7;

  private LargeTrial() {}

  /**
   * Counts the nodes that have not declared a hung node DEAD after 30 s.
   *
   * @throws IOException if the simulation fails
   */
  public static int unaware(long seed, int nodes) throws IOException, InterruptedException {
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    Assumptions.assumeTrue(
        system.getTotalMemorySize() >> 30 > HEAP_GIGABYTES,
        "the simulation needs a heap of " + HEAP_GIGABYTES + " GB");
    List<String> args = List.of(Long.toString(seed), Integer.toString(nodes));
    List<String> command =
        new ArrayList<>(io.phial.harness.Cluster.javaCommand(LargeTrial.class, args));
    command.addAll(1, List.of("-Xmx" + HEAP_GIGABYTES + "g", "-XX:+UseParallelGC"));
    Tool.Result result = Tool.attempt(Duration.ofHours(1), command);
    if (result.exitCode() != 0) {
      throw new IOException(
          "the simulation exited with " + result.exitCode() + ": " + firstLine(result.output()));
    }
    return Integer.parseInt(result.output().strip());
  }

  private static String firstLine(String text) {
    return text.lines().findFirst().orElse("no output");
  }

  /** Runs the simulation and prints the count. */
  public static void main(String[] args) {
    int nodes = Integer.parseInt(args[1]);
    System.out.println(nodes - 1 - Trials.large(Long.parseLong(args[0]), nodes));
  }
}
