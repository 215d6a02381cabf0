package io.phial.chaos.benchmark.qos;

/** The statistics of one detector at one threshold. */
final class DetectorStatistics {
  // Detection times are counted in bins of 1/64 octave from about a microsecond: the exponent and
  // first six fraction bits of a double.
  private static final int SHIFT = 52 - 6;
  private static final long FIRST_BIN = Double.doubleToLongBits(1024) >>> SHIFT;

  final double threshold;
  private final int[] bins = new int[53 * 64];
  private long mistakes;
  private double mistakeNanos;
  private long crashes;
  private double detectionNanos;
  private double detectionNanosMax;

  DetectorStatistics(double threshold) {
    this.threshold = threshold;
  }

  void mistake(double durationNanos) {
    mistakes++;
    mistakeNanos += durationNanos;
  }

  /** Counts a simulated crash that was detected after this time. */
  void crash(double nanos) {
    crashes++;
    detectionNanos += nanos;
    detectionNanosMax = Math.max(detectionNanosMax, nanos);
    bins[(int) ((Double.doubleToRawLongBits(Math.max(1024, nanos)) >>> SHIFT) - FIRST_BIN)]++;
  }

  /** Returns the score for this many gaps between beats, which took this long in total. */
  Score score(String trace, String detector, long beats, double nanos) {
    int bin = 0;
    for (long left = (long) Math.ceil(0.99 * crashes); left > 0; bin++) {
      left -= bins[bin];
    }
    return new Score(
        trace,
        detector,
        threshold,
        beats,
        mistakes,
        mistakes / (double) Math.max(1, beats),
        mistakeNanos / Math.max(1, mistakes) / 1e6,
        1 - mistakeNanos / Math.max(1, nanos),
        detectionNanos / Math.max(1, crashes) / 1e6,
        Math.min(detectionNanosMax, Double.longBitsToDouble((FIRST_BIN + bin) << SHIFT)) / 1e6,
        detectionNanosMax / 1e6);
  }
}
