package io.phial.demo;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link DemoCluster}.
 *
 * @param nodes how many node processes, {@value #NODES_MIN} to {@value #NODES_MAX}
 * @param javaHome the Java installation that runs the nodes
 * @param jvmArgs JVM options for the nodes, which override the demo's own
 * @param settings each {@code name=value}; {@code {port}} in them is each node's spare port, and
 *     {@code {data}} a new directory of its own among the logs
 * @param link the loss and jitter for UDP clients
 * @param interval how often clients beat
 * @param python the Python 3 executable; {@link #NO_PYTHON} to use the Java equivalents
 * @param logs where to keep logs; null for a temporary directory
 * @param seed the random seed for loss and delay
 */
public record ClusterSpec(
    int nodes,
    Path javaHome,
    List<String> jvmArgs,
    List<String> settings,
    LinkConditions link,
    Duration interval,
    String python,
    @Nullable Path logs,
    long seed) {
  /** The minimum number of nodes. */
  public static final int NODES_MIN = 1;

  /** The maximum number of nodes. Each is a local JVM. */
  public static final int NODES_MAX = 15;

  /** The value that disables Python. */
  public static final String NO_PYTHON = "none";

  /** Checks the bounds. */
  public ClusterSpec {
    if (nodes < NODES_MIN || nodes > NODES_MAX) {
      throw new IllegalArgumentException(
          "--nodes must be " + NODES_MIN + " to " + NODES_MAX + ", was " + nodes);
    }
    if (interval.toMillis() < 100 || interval.toMillis() > 60_000) {
      throw new IllegalArgumentException(
          "--interval must be 100 ms to 60000 ms, was " + interval.toMillis() + " ms");
    }
    jvmArgs = List.copyOf(jvmArgs);
    settings = List.copyOf(settings);
  }

  /** Three nodes, beats every second, 3 % loss and 10 ms mean jitter. */
  public static ClusterSpec defaults() {
    LinkConditions link = new LinkConditions(0.03, Duration.ofMillis(10));
    return new ClusterSpec(
        3, JavaCommand.HOME, List.of(), List.of(), link, Duration.ofSeconds(1), "python3", null, 1);
  }

  /** Returns a copy with this number of nodes. */
  public ClusterSpec withNodes(int count) {
    return new ClusterSpec(count, javaHome, jvmArgs, settings, link, interval, python, logs, seed);
  }

  /** Returns a copy with these JVM options for the nodes. */
  public ClusterSpec withJvmArgs(String... args) {
    List<String> all = List.of(args);
    return new ClusterSpec(nodes, javaHome, all, settings, link, interval, python, logs, seed);
  }

  /** Returns a copy with these node settings, each {@code name=value}. */
  public ClusterSpec withSettings(List<String> others) {
    return new ClusterSpec(nodes, javaHome, jvmArgs, others, link, interval, python, logs, seed);
  }

  /** Returns a copy with this seed. */
  public ClusterSpec withSeed(long other) {
    return new ClusterSpec(nodes, javaHome, jvmArgs, settings, link, interval, python, logs, other);
  }
}
