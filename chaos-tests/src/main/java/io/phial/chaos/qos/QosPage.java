package io.phial.chaos.qos;

import static io.phial.chaos.qos.QosReport.format;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Renders a self-contained HTML page with inline SVG plots and no scripts. */
final class QosPage {
  /** A palette for color-blind readers. Phial has the strongest color. */
  private static final Map<String, String> COLOURS =
      Map.of(
          "calibrated-phi", "#d1242f",
          "normal-phi", "#0969da",
          "exponential-phi", "#54aeff",
          "chen", "#1a7f37",
          "bertier", "#8250df",
          "2w-fd", "#9a6700",
          "fixed", "#6e7781");

  private static final String PAGE =
      """
      <!doctype html>
      <html lang="en"><head><meta charset="utf-8">
      <title>Failure detectors: quality of service</title>
      <style>
      body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:1120px;padding:0 1rem;color:#1f2328;background:#fff}
      h1{font-size:1.5rem}h2{font-size:1.15rem;margin:0 0 .3rem}
      .plots{display:grid;grid-template-columns:repeat(auto-fit,minmax(500px,1fr));gap:1.5rem}
      figure{margin:0}figcaption{color:#57606a;font-size:.85rem}
      svg{width:100%%;height:auto}svg text{font:11px system-ui,sans-serif;fill:#57606a}
      .key span{display:inline-block;margin-right:1.2rem}
      .key i{display:inline-block;width:1.4rem;height:.25rem;margin-right:.4rem;vertical-align:middle}
      </style></head><body>
      <h1>Failure detectors: quality of service</h1>
      <p>%s. Every detector sees the same beats. A mistake is a gap in which a healthy sender is suspected. \
      Detection time runs from a crash right after a beat to the first suspicion.</p>
      <p class="key">%s</p>
      <p>Below: mean detection time against mistakes per beat, a point for each threshold. \
      Nearer to the lower left is better; dots mark phi 2, 3 and 4.</p>
      <div class="plots">
      %s</div>
      <h1>Calibration</h1>
      <p>A perfectly calibrated detector lies on the diagonal. The band marks a factor of 3. \
      Thresholds without mistakes are not drawn.</p>
      <div class="plots">
      %s</div>
      </body></html>
      """;

  private QosPage() {}

  /**
   * The page.
   *
   * @param origin where the beats come from
   */
  static String html(List<Score> scores, String origin) {
    String key =
        scores.stream()
            .map(Score::detector)
            .distinct()
            .map(
                name ->
                    format("<span><i style=\"background:%s\"></i>%s</span>", colour(name), name))
            .collect(Collectors.joining());
    String tradeOffs = figures(scores, QosPage::tradeOff);
    return format(PAGE, escaped(origin), key, tradeOffs, figures(scores, QosPage::calibration));
  }

  private static String figures(List<Score> scores, Function<List<Score>, Svg> plot) {
    StringBuilder out = new StringBuilder();
    for (List<Score> part : Curves.grouped(scores, Score::trace)) {
      out.append(
          format(
              "<figure><h2>%s</h2>%s<figcaption>%d beats</figcaption></figure>\n",
              escaped(part.get(0).trace()), plot.apply(part).text(), part.get(0).beats()));
    }
    return out.toString();
  }

  private static Svg tradeOff(List<Score> scores) {
    double decades = Math.floor(Math.log10(Math.max(10.0, (double) scores.get(0).beats())));
    Svg svg =
        new Svg(
            new Svg.Axis("mean detection time, s", 0.5, 60, true, s -> s.detectionMeanMs() / 1e3),
            new Svg.Axis(
                "mistakes per beat", Math.pow(10, -decades), 0.3, true, Score::mistakeRate));
    for (List<Score> curve : curvesWithMistakes(scores)) {
      String detector = curve.get(0).detector();
      svg.line(curve, colour(detector));
      if (Curves.isPhi(detector)) {
        for (double phi : Curves.PROMISES) {
          Curves.at(curve, phi).ifPresent(score -> svg.dot(score, colour(detector)));
        }
      }
    }
    return svg;
  }

  private static Svg calibration(List<Score> scores) {
    Svg svg =
        new Svg(
            new Svg.Axis("promised phi", 0.5, 6, false, Score::threshold),
            new Svg.Axis("observed phi", 0, 6, false, Curves::observedPhi));
    svg.diagonal(Math.log10(3));
    curvesWithMistakes(scores).stream()
        .filter(curve -> Curves.isPhi(curve.get(0).detector()))
        .forEach(curve -> svg.line(curve, colour(curve.get(0).detector())));
    return svg;
  }

  private static List<List<Score>> curvesWithMistakes(List<Score> scores) {
    return Curves.all(scores.stream().filter(score -> score.mistakes() > 0).toList());
  }

  private static String colour(String detector) {
    return COLOURS.getOrDefault(detector, "#000");
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
