package io.phial.chaos.benchmark.detectors;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Properties that hold for every detector and any sequence of gaps. */
class DetectorPropertyTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long DAY = 86_400 * SECOND;

  /** Gaps of every sort: regular, none, random, many intervals, a day. */
  enum Gaps {
    CONSTANT,
    ZERO,
    RANDOM,
    OUTAGES,
    DAYS;

    long next(SplittableRandom random, long interval) {
      return switch (this) {
        case CONSTANT -> interval;
        case ZERO -> 0;
        case RANDOM -> (long) (interval * (0.5 + random.nextDouble()));
        case OUTAGES -> random.nextInt(20) == 0 ? 600 * interval : interval;
        case DAYS -> DAY;
      };
    }
  }

  /** Feeds a history and returns the time of its last beat. */
  private static long feed(Detector detector, Gaps gaps, int beats, long interval, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    long now = seed;
    long sequence = seed;
    for (int n = 0; n < beats; n++) {
      now += gaps.next(random, interval);
      sequence += random.nextInt(10) == 0 ? 1 + random.nextInt(5) : 1;
      detector.onBeat(sequence, now);
    }
    return now;
  }

  @Property(tries = 500)
  void shouldNeverReachAHigherThresholdSooner(
      @ForAll DetectorKind kind,
      @ForAll Gaps gaps,
      @ForAll @IntRange(max = 60) int beats,
      @ForAll @LongRange(min = 1_000_000, max = 86_400_000_000_000L) long interval,
      @ForAll @LongRange(min = -1L << 61, max = 1L << 61) long seed) {
    Detector detector = kind.fleet().detector(interval, seed);
    long last = feed(detector, gaps, beats, interval, seed);
    long before = 0;
    for (double threshold = 0.2; threshold <= 40; threshold *= 1.3) {
      long silence = detector.deadlineNanos(threshold) - last;
      assertThat(silence).isGreaterThanOrEqualTo(before);
      before = silence;
    }
  }

  @Property(tries = 200)
  void shouldIgnoreStaleBeats(
      @ForAll DetectorKind kind,
      @ForAll Gaps gaps,
      @ForAll @IntRange(min = 1, max = 60) int beats) {
    Detector detector = kind.fleet().detector(SECOND, 7);
    long last = feed(detector, gaps, beats, SECOND, 7);
    long deadline = detector.deadlineNanos(3);
    detector.onBeat(7, last + SECOND / 2);
    assertThat(detector.deadlineNanos(3)).isEqualTo(deadline);
  }

  @ParameterizedTest
  @EnumSource(DetectorKind.class)
  void shouldSurviveTheGapsThatMadeOthersDivideByZero(DetectorKind kind) {
    // 68 constant gaps between 50 minutes and a day make the naive variance negative.
    for (int n = 0; n < 68; n++) {
      long gap = 3_000 * SECOND + n * (DAY - 3_000 * SECOND) / 67 + n;
      Detector detector = kind.fleet().detector(gap, 0);
      long now = 0;
      for (int beat = 1; beat <= 2_500; beat++) {
        now += gap;
        detector.onBeat(beat, now);
        assertThat(detector.deadlineNanos(1) - now).isBetween(1L, 1_000 * gap);
      }
    }
  }
}
