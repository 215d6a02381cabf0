package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.Curves.PROMISES;
import static io.phial.chaos.benchmark.qos.QosReport.format;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Renders a self-contained HTML page with inline SVG plots and no scripts. */
final class QosPage {
  private static final int WIDTH = 450;
  private static final int HEIGHT = 270;

  /** The palette suits color-blind readers. Phial has the strongest color. */
  private static final String PAGE =
      """
      <!doctype html>
      <html lang="en"><head><meta charset="utf-8">
      <title>Failure detectors: quality of service</title>
      <style>
      body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:1120px;padding:0 1rem;color:#1f2328;background:#fff}
      h1{font-size:1.5rem}h2{font-size:1.15rem}b{margin-right:1.2rem}
      section>svg{width:49%%;min-width:480px}text{font:11px system-ui,sans-serif;fill:#57606a;text-anchor:middle}
      path{stroke:#d8dee4}polyline{fill:none;stroke:currentColor;stroke-width:1.3}circle{fill:currentColor}
      .PHIAL{color:#d1242f}.PHIAL polyline{stroke-width:2.5}
      .NORMAL_PHI{color:#0969da}.EXPONENTIAL_PHI{color:#54aeff}.CHEN{color:#1a7f37}
      .BERTIER{color:#8250df}.TWO_WINDOW{color:#9a6700}.FIXED{color:#6e7781}
      </style></head><body>
      <h1>Failure detectors: quality of service</h1>
      <p>%s. Every detector sees the same beats. A mistake is a gap in which a healthy sender is suspected.
      Detection time runs from a crash right after a beat to the first suspicion.</p>
      <p>The first plot of a trace shows mistakes against detection time; nearer to the lower left is better.
      The second shows them against 10^-phi; an exact detector lies on the diagonal, and the band marks a factor of 3.
      Dots mark phi 2, 3 and 4. Thresholds without mistakes are not drawn.</p>
      <p>%s</p>
      %s</body></html>
      """;

  /** The inner element clips the curves. */
  private static final String PLOT =
      """
      <svg viewBox="-60 -10 530 325" role="img">%s
      <text x="225" y="308">%s</text><text x="-135" y="-48" transform="rotate(-90)">mistakes per beat</text>
      <svg width="450" height="270">%s<rect width="450" height="270" fill="none" stroke="#8c959f"/></svg></svg>
      """;

  /** The diagonal of a calibration plot, and a band of this height above and below it. */
  private static final String DIAGONAL =
      "<polygon points='0,%1$.1f 450,-%2$.1f 450,%2$.1f 0,%3$.1f' fill='#ddf4ff'/><path d='M0 270L450 0'/>";

  /** A logarithmic axis for a value of the scores. */
  private record Axis(double least, double most, ToDoubleFunction<Score> value) {
    /** Returns where a value lies, from 0 to 1. */
    double share(double at) {
      return Math.log(at / least) / Math.log(most / least);
    }

    /** Returns the powers of ten, and on a short axis also their multiples by 2 and 5. */
    List<String> ticks() {
      List<String> digits = most / least > 3_000 ? List.of("1") : List.of("1", "2", "5");
      return IntStream.rangeClosed(-9, 9)
          .boxed()
          .flatMap(power -> digits.stream().map(digit -> new BigDecimal(digit + "e" + power)))
          .filter(tick -> tick.doubleValue() >= least && tick.doubleValue() <= most)
          .map(tick -> tick.scale() > 3 ? "" + tick.doubleValue() : tick.toPlainString())
          .toList();
    }
  }

  private QosPage() {}

  /**
   * Returns the page.
   *
   * @param origin where the beats come from
   */
  static String html(List<Curves> traces, String origin) {
    StringBuilder key = new StringBuilder();
    for (DetectorKind kind : DetectorKind.values()) {
      key.append(format("<b class='%s'>%s</b>", kind, kind.label()));
    }
    return format(
        PAGE, origin, key, String.join("", traces.stream().map(QosPage::section).toList()));
  }

  private static String section(Curves all) {
    Score any = all.scores().get(0);
    Curves drawn = new Curves(all.scores().stream().filter(s -> s.mistakes() > 0).toList());
    ToDoubleFunction<Score> seconds = score -> score.detectionMeanMs() / 1e3;
    var times = drawn.scores().stream().mapToDouble(seconds).summaryStatistics();
    double least = drawn.scores().isEmpty() ? 1 : Math.max(1e-6, times.getMin()) / 1.2;
    Axis time = new Axis(least, Math.max(3 * least, 1.2 * times.getMax()), seconds);
    Axis rate = new Axis(0.5 / any.beats(), 1, Score::mistakeRate);
    Axis promise = new Axis(rate.least, 1, score -> score.promised() / score.beats());
    double band = HEIGHT * rate.share(3 * rate.least);
    String tradeOff = curves(drawn, List.of(DetectorKind.values()), time, rate);
    String calibration =
        format(DIAGONAL, HEIGHT - band, band, HEIGHT + band)
            + curves(drawn, DetectorKind.PHI, promise, rate);
    String name = any.trace().replace("&", "&amp;").replace("<", "&lt;");
    return format("<section><h2>%s, %,d beats</h2>\n", name, any.beats())
        + format(PLOT, grid(time, rate), "mean detection time, s", tradeOff)
        + format(PLOT, grid(promise, rate), "10^-phi", calibration)
        + "</section>\n";
  }

  private static String grid(Axis x, Axis y) {
    StringBuilder out = new StringBuilder();
    for (String tick : x.ticks()) {
      double at = WIDTH * x.share(Double.parseDouble(tick));
      out.append(format("<path d='M%.1f 0v270'/><text x='%1$.1f' y='286'>%2$s</text>", at, tick));
    }
    for (String tick : y.ticks()) {
      double at = HEIGHT * (1 - y.share(Double.parseDouble(tick)));
      out.append(format("<path d='M0 %.1fh450'/><text x='-22' y='%1$.1f'>%2$s</text>", at, tick));
    }
    return out.toString();
  }

  private static String curves(Curves all, List<DetectorKind> kinds, Axis x, Axis y) {
    StringBuilder out = new StringBuilder();
    for (DetectorKind kind : kinds) {
      StringBuilder points = new StringBuilder();
      out.append(format("<g class='%s'>", kind));
      for (Score score : all.of(kind).scores()) {
        double across = WIDTH * x.share(Math.max(1e-30, x.value.applyAsDouble(score)));
        double down = HEIGHT * (1 - y.share(y.value.applyAsDouble(score)));
        points.append(format("%.1f,%.1f ", across, down));
        if (DetectorKind.PHI.contains(kind)
            && Arrays.binarySearch(PROMISES, score.threshold()) >= 0) {
          out.append(format("<circle cx='%.1f' cy='%.1f' r='3.5'/>", across, down));
        }
      }
      out.append(format("<polyline points='%s'/></g>\n", points));
    }
    return out.toString();
  }
}
