package io.phial.chaos.qos;

import java.util.Arrays;
import java.util.function.IntToLongFunction;

/** One detector's statistics per threshold, for one part of a trace. */
final class Tally {
  // Detection times are counted in bins of 1/64 octave from about a microsecond: the exponent and
  // first six fraction bits of a double.
  private static final int SHIFT = 52 - 6;
  private static final long FIRST_BIN = Double.doubleToLongBits(1024) >>> SHIFT;

  /** The statistics of one threshold. */
  private static final class Sums {
    long mistakes;
    double mistakeNanos;
    double detectionNanos;
    double detectionNanosMax;
    final int[] bins = new int[53 * 64];
  }

  private final Sums[] sums;
  private long beats;
  private long crashes;
  private double nanos;

  Tally(int thresholds) {
    sums = new Sums[thresholds];
    Arrays.setAll(sums, i -> new Sums());
  }

  /** Counts a gap between two beats of a living sender. Returns the number of gaps so far. */
  long beat(long gapNanos) {
    nanos += (double) gapNanos;
    return ++beats;
  }

  void mistake(int threshold, long durationNanos) {
    sums[threshold].mistakes++;
    sums[threshold].mistakeNanos += (double) durationNanos;
  }

  /** Counts a simulated crash with its detection time at each threshold. */
  void crash(IntToLongFunction detectionNanos) {
    crashes++;
    for (int i = 0; i < sums.length; i++) {
      double took = (double) detectionNanos.applyAsLong(i);
      sums[i].detectionNanos += took;
      sums[i].detectionNanosMax = Math.max(sums[i].detectionNanosMax, took);
      long bin = Double.doubleToRawLongBits(Math.max(1024, took)) >>> SHIFT;
      sums[i].bins[(int) (bin - FIRST_BIN)]++;
    }
  }

  void addAll(Tally other) {
    beats += other.beats;
    crashes += other.crashes;
    nanos += other.nanos;
    for (int i = 0; i < sums.length; i++) {
      Sums to = sums[i];
      Sums from = other.sums[i];
      to.mistakes += from.mistakes;
      to.mistakeNanos += from.mistakeNanos;
      to.detectionNanos += from.detectionNanos;
      to.detectionNanosMax = Math.max(to.detectionNanosMax, from.detectionNanosMax);
      Arrays.setAll(to.bins, bin -> to.bins[bin] + from.bins[bin]);
    }
  }

  Score score(String trace, String detector, double threshold, int i) {
    Sums of = sums[i];
    int bins = 0;
    for (long left = (long) Math.ceil(0.99 * crashes); left > 0; bins++) {
      left -= of.bins[bins];
    }
    double p99 = Double.longBitsToDouble((FIRST_BIN + bins) << SHIFT);
    return new Score(
        trace,
        detector,
        threshold,
        beats,
        of.mistakes,
        of.mistakes / (double) Math.max(1, beats),
        of.mistakeNanos / Math.max(1, of.mistakes) / Score.MILLI,
        1 - of.mistakeNanos / Math.max(1, nanos),
        of.detectionNanos / Math.max(1, crashes) / Score.MILLI,
        Math.min(of.detectionNanosMax, p99) / Score.MILLI,
        of.detectionNanosMax / Score.MILLI);
  }
}
