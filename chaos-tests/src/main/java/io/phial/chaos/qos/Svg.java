package io.phial.chaos.qos;

import static io.phial.chaos.qos.QosReport.format;

import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** A plot of scores as SVG text. The axes span x from 58 to 505 and y from 285 up to 12. */
final class Svg {
  private static final String FRAME =
      """
      <rect x="58" y="12" width="447" height="273" fill="none" stroke="#8c959f"/>
      <text x="281" y="322" text-anchor="middle">%s</text>
      <text x="14" y="148" text-anchor="middle" transform="rotate(-90 14 148)">%s</text>
      """;
  private static final String X_TICK =
      """
      <path d="M%1$.1f 12V285" stroke="#d8dee4"/>
      <text x="%1$.1f" y="301" text-anchor="middle">%2$s</text>
      """;
  private static final String Y_TICK =
      """
      <path d="M58 %.1fH505" stroke="#d8dee4"/>
      <text x="52" y="%.1f" text-anchor="end">%s</text>
      """;
  private static final String DIAGONAL =
      """
      <clipPath id="plot"><rect x="58" y="12" width="447" height="273"/></clipPath>
      <g clip-path="url(#plot)"><path d="M%sL%sL%sL%sZ" fill="#ddf4ff"/>\
      <path d="M%sL%s" stroke="#8c959f" stroke-dasharray="4 3"/></g>
      """;

  /**
   * One axis.
   *
   * @param value the value of a score on this axis
   */
  record Axis(
      String title, double least, double most, boolean isLog, ToDoubleFunction<Score> value) {
    /** Where a value lies, 0 to 1; outside of that when it is off the axis. */
    double share(double at) {
      return isLog ? Math.log(at / least) / Math.log(most / least) : (at - least) / (most - least);
    }

    boolean shows(Score score) {
      return value.applyAsDouble(score) >= least && value.applyAsDouble(score) <= most;
    }

    /** Returns the whole numbers, or on a logarithmic axis these multiples of each power of ten. */
    double[] ticks(double... multiples) {
      DoubleStream all =
          isLog
              ? IntStream.rangeClosed(-9, 2)
                  .mapToDouble(decade -> Math.pow(10, decade))
                  .flatMap(power -> DoubleStream.of(multiples).map(times -> times * power))
              : IntStream.rangeClosed(0, (int) most).asDoubleStream();
      return all.filter(tick -> tick >= least * 0.999 && tick <= most * 1.001).toArray();
    }
  }

  private final Axis x;
  private final Axis y;
  private final StringBuilder body = new StringBuilder();

  Svg(Axis x, Axis y) {
    this.x = x;
    this.y = y;
    // The time axis spans fewer decades than the rate axis, so it gets more ticks.
    for (double tick : x.ticks(1, 2, 5)) {
      body.append(format(X_TICK, px(tick), label(tick)));
    }
    for (double tick : y.ticks(1)) {
      body.append(format(Y_TICK, py(tick), py(tick) + 4, label(tick)));
    }
    body.append(format(FRAME, x.title, y.title));
  }

  /** Draws one detector's curve, omitting scores outside the plot. Phial's is the boldest. */
  void line(List<Score> curve, String colour) {
    StringBuilder path = new StringBuilder();
    boolean isDown = false;
    for (Score score : curve) {
      boolean isInside = x.shows(score) && y.shows(score);
      if (isInside) {
        path.append(isDown ? "L" : "M");
        path.append(point(x.value.applyAsDouble(score), y.value.applyAsDouble(score)));
      }
      isDown = isInside;
    }
    if (!path.isEmpty()) {
      double width = curve.get(0).detector().startsWith("calibrated") ? 2.5 : 1.3;
      String element = "<path d=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"%.1f\"/>\n";
      body.append(format(element, path, colour, width));
    }
  }

  /** Marks a score and labels it with its threshold. */
  void dot(Score score, String colour) {
    if (x.shows(score) && y.shows(score)) {
      double cx = px(x.value.applyAsDouble(score));
      double cy = py(y.value.applyAsDouble(score));
      body.append(
          format("<circle cx=\"%.1f\" cy=\"%.1f\" r=\"3.5\" fill=\"%s\"/>\n", cx, cy, colour));
      body.append(
          format("<text x=\"%.1f\" y=\"%.1f\">%.0f</text>\n", cx + 5, cy - 4, score.threshold()));
    }
  }

  /** Draws the line y = x with a band of this height above and below it. */
  void diagonal(double half) {
    body.append(
        format(
            DIAGONAL,
            point(x.least, x.least + half),
            point(x.most, x.most + half),
            point(x.most, x.most - half),
            point(x.least, x.least - half),
            point(x.least, x.least),
            point(x.most, x.most)));
  }

  private String point(double atX, double atY) {
    return format("%.1f %.1f", px(atX), py(atY));
  }

  private double px(double value) {
    return 58 + x.share(value) * 447;
  }

  private double py(double value) {
    return 285 - y.share(value) * 273;
  }

  private static String label(double value) {
    return value >= 0.01 || value == 0
        ? QosReport.number(value).toPlainString()
        : format("%.0e", value).replace("e-0", "e-");
  }

  /** The whole element. */
  String text() {
    return "<svg viewBox=\"0 0 520 330\" role=\"img\">\n" + body + "</svg>";
  }
}
