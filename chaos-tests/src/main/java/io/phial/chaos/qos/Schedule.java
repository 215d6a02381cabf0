package io.phial.chaos.qos;

import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/** The send times of one sender. */
interface Schedule {
  /** Nanoseconds in a second. */
  long SECOND = 1_000_000_000L;

  /** When the next beat is sent, not before the last one. */
  long nextNanos(RandomGenerator random);

  /** The interval that holds from the last beat on. */
  long intervalNanos();

  /** A clock that is exact. */
  static Schedule regular(long intervalNanos, long startNanos) {
    return drifting(intervalNanos, startNanos, 0, 0);
  }

  /**
   * A clock with a constant rate error plus random drift.
   *
   * @param wander standard deviation of the rate change per interval
   */
  static Schedule drifting(long intervalNanos, long startNanos, double share, double wander) {
    return new Schedule() {
      private double nextNanos = startNanos;
      private double wandered;

      @Override
      public long nextNanos(RandomGenerator random) {
        double now = nextNanos;
        wandered = 0.999 * wandered + wander * random.nextGaussian();
        nextNanos += intervalNanos * (1 + share + wandered);
        return (long) now;
      }

      @Override
      public long intervalNanos() {
        return intervalNanos;
      }
    };
  }

  /**
   * A sender that pauses now and then (garbage collection, a busy processor): beats that fall due
   * meanwhile go out together at the end. One beat in 500 begins a pause, lognormal with a mean of
   * 1 s and a coefficient of variation of 1.
   */
  static Schedule pausing(long intervalNanos, long startNanos) {
    Network pause = Network.lognormal(0, 1_000, 1);
    return new Schedule() {
      private long dueNanos = startNanos - intervalNanos;
      private long pausedUntilNanos = startNanos;

      @Override
      public long nextNanos(RandomGenerator random) {
        dueNanos += intervalNanos;
        if (random.nextInt(500) == 0) {
          pausedUntilNanos = Math.max(pausedUntilNanos, dueNanos + pause.delayNanos(random));
        }
        return Math.max(dueNanos, pausedUntilNanos);
      }

      @Override
      public long intervalNanos() {
        return intervalNanos;
      }
    };
  }

  /**
   * A sender that freezes for 1 to 3 s before one beat in 1,000. Its timer stands still meanwhile,
   * so it sends no burst, and all later beats are shifted.
   */
  static Schedule freezing(long intervalNanos, long startNanos) {
    return stretched(
        intervalNanos,
        startNanos,
        random -> random.nextInt(1_000) == 0 ? random.nextLong(SECOND, 3 * SECOND) : 0);
  }

  /**
   * A sender that changes its rhythm without announcing it. About every 1,000 beats it begins a
   * spell, 50 beats on average, in which each gap lasts one to three intervals.
   */
  static Schedule erratic(long intervalNanos, long startNanos) {
    boolean[] isErratic = new boolean[1];
    return stretched(
        intervalNanos,
        startNanos,
        random -> {
          isErratic[0] ^= random.nextInt(isErratic[0] ? 50 : 1_000) == 0;
          return isErratic[0] ? random.nextLong(2 * intervalNanos) : 0;
        });
  }

  private static Schedule stretched(
      long intervalNanos, long startNanos, ToLongFunction<RandomGenerator> extraNanos) {
    return new Schedule() {
      private long sentNanos = startNanos - intervalNanos;

      @Override
      public long nextNanos(RandomGenerator random) {
        sentNanos += intervalNanos + extraNanos.applyAsLong(random);
        return sentNanos;
      }

      @Override
      public long intervalNanos() {
        return intervalNanos;
      }
    };
  }

  /**
   * A sender that switches between two intervals every 200 to 400 beats and announces each switch.
   */
  static Schedule changing(long oneNanos, long otherNanos, long startNanos) {
    return new Schedule() {
      private long interval = oneNanos;
      private long nextNanos = startNanos;
      private int left = -1;

      @Override
      public long nextNanos(RandomGenerator random) {
        if (left == 0) {
          interval = interval == oneNanos ? otherNanos : oneNanos;
        }
        if (left <= 0) {
          left = 200 + random.nextInt(200);
        }
        left--;
        long now = nextNanos;
        nextNanos += interval;
        return now;
      }

      @Override
      public long intervalNanos() {
        return interval;
      }
    };
  }
}
