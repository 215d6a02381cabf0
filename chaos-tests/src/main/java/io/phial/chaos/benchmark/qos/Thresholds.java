package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.detectors.DetectorKind.PHIAL;
import static io.phial.chaos.benchmark.qos.Curves.PROMISES;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The thresholds of the sweep: steps so small that curves need no interpolation. */
final class Thresholds {
  /** Silences of many intervals, which fast beats and long outages need. */
  private static final double[] FAR = ratios(41, 2_000, 1.06);

  private Thresholds() {}

  /**
   * Ascending thresholds of a detector; phi detectors have 2, 3 and 4 among them. Those in seconds
   * grow with the interval. Steps are small against the time they stand for: most near one
   * interval, where quiet networks tell detectors apart.
   */
  static double[] of(DetectorKind kind, double intervalSeconds) {
    return switch (kind) {
      case PHIAL -> all(1, steps(0.5, 2, 0.25), steps(2, 4.5, 0.1), steps(4.5, 8.25, 0.5));
      case NORMAL_PHI -> all(1, ratios(0.3, 300, 1.04), PROMISES);
      case EXPONENTIAL_PHI ->
          all(
              1,
              ratios(0.4, 0.46, 1.002),
              ratios(0.46, 30, 1.025),
              ratios(30, 1_000, 1.06),
              PROMISES);
      case CHEN, TWO_WINDOW ->
          all(intervalSeconds, ratios(0.001, 0.3, 1.08), ratios(0.3, 40, 1.03), FAR);
      case BERTIER -> all(1, ratios(0.1, 3, 1.06), ratios(3, 2_000, 1.04), new double[] {1});
      case FIXED ->
          all(
              intervalSeconds,
              ratios(0.9, 1, 1.02),
              ratios(1, 1.06, 1.002),
              ratios(1.06, 1.5, 1.01),
              ratios(1.5, 40, 1.02),
              FAR);
    };
  }

  private static double[] steps(double from, double below, double step) {
    int count = (int) Math.round((below - from) / step);
    return IntStream.range(0, count).mapToDouble(i -> from + i * step).toArray();
  }

  private static double[] ratios(double from, double to, double ratio) {
    return DoubleStream.iterate(from, t -> t <= to, t -> t * ratio).toArray();
  }

  /** Four significant digits, which people can read and type. */
  private static double rounded(double value) {
    return new BigDecimal(value).round(new MathContext(4)).doubleValue();
  }

  private static double[] all(double factor, double[]... ranges) {
    DoubleStream values =
        Stream.of(ranges).flatMapToDouble(DoubleStream::of).map(Thresholds::rounded);
    return values.sorted().distinct().map(t -> rounded(t * factor)).toArray();
  }
}
