package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Times the command {@code phial apply}, with its start, against one new node. */
@ClaimSuite
@Tag("apply")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class ApplyClaims {
  private record Times(double firstMillis, double repeatMillis) {}

  @Test
  void shouldApplyInProportionToTheEntries(Claims claims, @TempDir Path folder) throws Exception {
    Times few = measure(claims, folder, 1_000);
    Times many = measure(claims, folder, 10_000);
    claims.atMost("applying 1,000 entries", 5_000, "ms", few.firstMillis);
    claims.atMost("applying the same 1,000 entries again", 2_000, "ms", few.repeatMillis);
    claims.atMost(
        "applying 10,000 entries with heaps of 256 MiB, against 1,000",
        12,
        "times",
        many.firstMillis / few.firstMillis);
    claims.atMost(
        "applying 10,000 entries again, against 1,000",
        12,
        "times",
        many.repeatMillis / few.repeatMillis);
  }

  private static Times measure(Claims claims, Path folder, int count) throws Exception {
    List<String> settings = List.of("events.print=false", "node.data-dir={data}");
    try (var cluster =
        new DemoCluster(
            ImageJvmOptions.cluster(claims.seed(), "-Xmx256m")
                .withNodes(1)
                .withSettings(settings))) {
      cluster.start();
      DemoNode node = cluster.nodes().getFirst();
      String text =
          IntStream.range(0, count)
              .mapToObj(i -> entry(i, node))
              .collect(Collectors.joining("", "set: all\nexpectations:\n", ""));
      Path file = Files.writeString(folder.resolve("entries.yaml"), text);
      return new Times(
          apply(node, file, count + " added"), apply(node, file, count + " unchanged"));
    }
  }

  /** Of ten entries, six are jobs, two are groups, one is a client and one a probe. */
  private static String entry(int number, DemoNode node) {
    String options =
        switch (number % 10) {
          case 0 -> "url: " + node.ports().url() + "/livez\n    interval: 5m";
          case 1 -> "severity: warning";
          case 2, 3 -> "min: 2";
          case 4, 5 -> "interval: 6h";
          default ->
              "cron: %s %s * * 1-5\n    tz: Europe/Berlin"
                  .formatted(number / 10 % 60, number / 600 % 24);
        };
    return """
      - id: team-%s/entry-%s
        %s
        description: Entry number %2$s
        labels: {team: team-%1$s}
    """
        .formatted(number % 7, number, options);
  }

  private static double apply(DemoNode node, Path file, String expected) throws Exception {
    var command =
        new ProcessBuilder(
            "bin/phial", "apply", "--prune", "-f", file.toString(), "--node", node.ports().url());
    command.environment().put("PHIAL_JAVA_OPTS", "-Xmx256m");
    long startNanos = System.nanoTime();
    Process process = command.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(
        process.waitFor() == 0 && output.contains(expected),
        output.substring(Math.max(0, output.length() - 500)));
    return (System.nanoTime() - startNanos) / 1e6;
  }
}
