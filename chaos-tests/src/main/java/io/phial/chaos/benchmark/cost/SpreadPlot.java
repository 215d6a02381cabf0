package io.phial.chaos.benchmark.cost;

import java.util.Locale;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Draws the load of the busiest node against the number of nodes, beside the ideal line. */
final class SpreadPlot {
  private static final String FRAME =
      """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 560 340" width="560" height="340" \
      font-family="sans-serif" font-size="13" fill="#222" role="img">
      <title>Processor time of the busiest node above idle, against the number of nodes</title>
      <rect width="560" height="340" fill="#fff"/>
      <text x="60" y="22" font-weight="bold">Processor time of the busiest node, for the same UDP load</text>
      <text x="295" y="332" text-anchor="middle">nodes</text>
      <text x="530" y="70" text-anchor="end" fill="#0b62a4">measured, above idle</text>
      <text x="530" y="88" text-anchor="end" fill="#666">ideal (dashed)</text>
      """;

  private SpreadPlot() {}

  /** Takes the shares of a single node's time by the number of nodes, with 1 and a larger one. */
  static String svg(SortedMap<Integer, Double> shares) {
    int most = shares.lastKey();
    StringBuilder out = new StringBuilder(FRAME);
    for (int percent = 0; percent <= 100; percent += 25) {
      double y = y(percent / 1e2);
      out.append(format("<path d=\"M60 %.1fH530\" stroke=\"#ddd\"/>", y));
      out.append(
          format("<text x=\"52\" y=\"%.1f\" text-anchor=\"end\">%d %%</text>\n", y + 4, percent));
    }
    for (int nodes = 1; nodes <= most; nodes++) {
      out.append(
          format(
              "<text x=\"%.1f\" y=\"312\" text-anchor=\"middle\">%d</text>\n",
              x(nodes, most), nodes));
    }
    String ideal =
        IntStream.rangeClosed(10, 10 * most)
            .mapToObj(tenths -> format("%.1f,%.1f", x(tenths / 10.0, most), y(10.0 / tenths)))
            .collect(Collectors.joining(" "));
    out.append(
        format(
            "<polyline points=\"%s\" fill=\"none\" stroke=\"#666\" stroke-dasharray=\"5 4\"/>\n",
            ideal));
    shares.forEach((nodes, share) -> {
      double x = x(nodes, most);
      out.append(format("<circle cx=\"%.1f\" cy=\"%.1f\" r=\"5\" fill=\"#0b62a4\"/>", x, y(share)));
      out.append(
          format(
              "<text x=\"%.1f\" y=\"%.1f\" fill=\"#0b62a4\">%.0f %%</text>\n",
              x + 8, y(share) - 6, 100 * share));
    });
    return out.append("</svg>\n").toString();
  }

  private static double x(double nodes, int most) {
    return 80 + 400 * (nodes - 1) / (most - 1);
  }

  private static double y(double share) {
    return 290 - 240 * Math.min(1, share);
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would be one more dependency.
  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }
}
