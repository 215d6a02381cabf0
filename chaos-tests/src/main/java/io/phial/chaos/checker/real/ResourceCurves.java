package io.phial.chaos.checker.real;

import io.phial.harness.Member;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The resources that the nodes of a soak use after each round. The first node is never restarted.
 */
final class ResourceCurves {
  /** With fewer, a quarter of the run has no median. */
  private static final int SAMPLES_MIN = 12;

  /**
   * The serial collector frees all garbage only in every fourth full collection ({@code
   * MarkSweepAlwaysCompactCount}). The others may leave 5 % of the old generation.
   */
  private static final int COLLECTIONS = 4;

  private static final double GROWTH_MAX = 0.1;
  private static final double MEBIBYTE = 1 << 20;
  private static final List<String> COLORS = List.of("#0b62a4", "#e69f00", "#999");
  private static final int PANEL_PIXELS = 120;
  private static final Pattern HEAP =
      Pattern.compile("(?m)^jvm_memory_used_bytes\\{area=\"heap\".* (\\S+)$");

  /** What is measured. */
  enum Gauge {
    HEAP("live heap, MiB"),
    RESIDENT("resident memory, MiB"),
    THREADS("threads"),
    FILES("open files"),
    DATABASE("database, MiB");

    private final String label;

    Gauge(String label) {
      this.label = label;
    }
  }

  private record Sample(double minutes, List<Map<Gauge, Double>> nodes) {
    double of(int node, Gauge gauge) {
      return nodes.get(node).getOrDefault(gauge, 0.0);
    }
  }

  private final List<Sample> samples = new ArrayList<>();

  /** Measures all nodes, and describes the first. */
  String measure(double minutes, NodeProcesses nodes) throws IOException, InterruptedException {
    List<Map<Gauge, Double>> all = new ArrayList<>();
    for (Member node : nodes.regular()) {
      all.add(measure(node, nodes));
    }
    add(minutes, all);
    return all.get(0).entrySet().stream()
        .map(one -> format("%s: %.1f", one.getKey().label, one.getValue()))
        .collect(Collectors.joining("; ", format("n1 after %.0f min: ", minutes), ""));
  }

  private static Map<Gauge, Double> measure(Member node, NodeProcesses nodes)
      throws IOException, InterruptedException {
    String pid = Long.toString(node.process().pid());
    double heapBytes = Double.MAX_VALUE;
    for (int i = 0; i < COLLECTIONS; i++) {
      Tool.run(Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), pid, "GC.run");
      heapBytes = Math.min(heapBytes, sum(HEAP, nodes.get(node, "/metrics")));
    }
    String status = Files.readString(Path.of("/proc", pid, "status"));
    Map<Gauge, Double> values = new EnumMap<>(Gauge.class);
    values.put(Gauge.HEAP, heapBytes / MEBIBYTE);
    values.put(Gauge.RESIDENT, sum(Pattern.compile("VmRSS:\\s*(\\d+)"), status) / 1024);
    values.put(Gauge.THREADS, sum(Pattern.compile("Threads:\\s*(\\d+)"), status));
    try (Stream<Path> open = Files.list(Path.of("/proc", pid, "fd"));
        Stream<Path> data = Files.list(nodes.dataOf(node))) {
      values.put(Gauge.FILES, (double) open.count());
      values.put(Gauge.DATABASE, data.mapToLong(file -> file.toFile().length()).sum() / MEBIBYTE);
    }
    return values;
  }

  private static double sum(Pattern number, String text) throws IOException {
    return number
        .matcher(text)
        .results()
        .mapToDouble(found -> Double.parseDouble(found.group(1)))
        .reduce(Double::sum)
        .orElseThrow(() -> new IOException("a node does not show " + number));
  }

  void add(double minutes, List<Map<Gauge, Double>> nodes) {
    samples.add(new Sample(minutes, nodes));
  }

  /** Compares the first node's medians in the last two quarters of the run. */
  void judge(Consumer<String> onGrowth, Consumer<String> onGap) {
    int count = samples.size();
    if (count < SAMPLES_MIN) {
      onGap.accept("whether something grows; that takes " + SAMPLES_MIN + " rounds, not " + count);
      return;
    }
    for (Gauge gauge : Gauge.values()) {
      double before = median(samples.subList(count / 2, count * 3 / 4), gauge);
      double after = median(samples.subList(count * 3 / 4, count), gauge);
      if (after > before * (1 + GROWTH_MAX)) {
        onGrowth.accept(format("%s: n1 grows from %.1f to %.1f", gauge.label, before, after));
      }
    }
  }

  private static double median(List<Sample> part, Gauge gauge) {
    return part.stream().mapToDouble(one -> one.of(0, gauge)).sorted().toArray()[part.size() / 2];
  }

  /** Draws one panel for each gauge. Needs a sample. */
  String svg() {
    int height = 70 + PANEL_PIXELS * Gauge.values().length;
    double minutes = samples.get(samples.size() - 1).minutes;
    StringBuilder out = new StringBuilder();
    out.append(
        format(
            """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 %1$d" width="640" height="%1$d" \
            font-family="sans-serif" font-size="13" fill="#222" role="img">
            <title>What three nodes hold after each round of a soak</title>
            <rect width="640" height="%1$d" fill="#fff"/>
            <text x="60" y="22" fill="%2$s">n1, never restarted</text>
            <text x="220" y="22" fill="%3$s">n2</text><text x="260" y="22" fill="%4$s">n3</text>
            <text x="60" y="%5$d">0</text><text x="620" y="%5$d" text-anchor="end">%6$.0f minutes</text>
            """,
            height, COLORS.get(0), COLORS.get(1), COLORS.get(2), height - 20, minutes));
    int bottom = 30;
    for (Gauge gauge : Gauge.values()) {
      bottom += PANEL_PIXELS;
      drawPanel(out, gauge, bottom, minutes);
    }
    return out.append("</svg>\n").toString();
  }

  private void drawPanel(StringBuilder out, Gauge gauge, int bottom, double minutes) {
    double most =
        Math.ceil(
            samples.stream()
                .flatMap(one -> one.nodes.stream())
                .mapToDouble(node -> node.getOrDefault(gauge, 0.0))
                .reduce(1, Math::max));
    int top = bottom - PANEL_PIXELS + 35;
    out.append(
        format(
            """
            <text x="60" y="%d" font-weight="bold">%s</text>
            <path d="M60 %3$dH620M60 %4$dH620" stroke="#ddd"/>
            <text x="52" y="%3$d" dy="4" text-anchor="end">%5$.0f</text>
            <text x="52" y="%4$d" dy="4" text-anchor="end">0</text>
            """,
            top - 10, gauge.label, top, bottom, most));
    for (int node = Soak.NODES - 1; node >= 0; node--) {
      out.append(
          format(
              "<polyline fill=\"none\" stroke=\"%s\" stroke-width=\"%d\" points=\"",
              COLORS.get(node), node == 0 ? 3 : 1));
      for (Sample one : samples) {
        out.append(
            format(
                "%.1f,%.1f ",
                60 + 560 * one.minutes / minutes,
                bottom - (bottom - top) * one.of(node, gauge) / most));
      }
      out.append("\"/>\n");
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would be one more dependency.
  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }
}
