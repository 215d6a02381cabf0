package io.phial.chaos.benchmark.cost;

import io.phial.demo.ClusterSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Runs nodes as users do: with {@code image/node.jvm}, and the heap of the chart's memory limit.
 */
public final class ImageJvmOptions {
  private ImageJvmOptions() {}

  /** Returns the JVM options, followed by those that override them. */
  public static List<String> options(String... overrides) throws IOException {
    // These undo the demo's options. The heap is what Java chooses under a limit of 1 GiB.
    List<String> options =
        new ArrayList<>(List.of("-XX:TieredStopAtLevel=4", "-Xms16m", "-Xmx308m"));
    try (InputStream file = ImageJvmOptions.class.getResourceAsStream("node.jvm")) {
      new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("-"))
          .forEach(options::add);
    }
    options.addAll(List.of(overrides));
    return options;
  }

  /** Returns a cluster of three such nodes. */
  public static ClusterSpec cluster(long seed, String... overrides) throws IOException {
    return ClusterSpec.defaults()
        .withSeed(seed)
        .withJvmArgs(options(overrides).toArray(String[]::new));
  }
}
