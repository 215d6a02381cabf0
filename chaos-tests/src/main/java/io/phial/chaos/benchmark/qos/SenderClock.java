package io.phial.chaos.benchmark.qos;

import java.util.random.RandomGenerator;

/** The clock of one sender. Each method is a way to compute its next send time; use only one. */
final class SenderClock {
  /** Nanoseconds in a second. */
  static final long SECOND = 1_000_000_000L;

  private static final NetworkModel PAUSE = NetworkModel.lognormal(0, 1_000, 1);

  /** The interval that holds from the last beat on. */
  long intervalNanos;

  final RandomGenerator random;
  private final long startNanos;
  private long dueNanos;
  private double driftingNanos;
  private double wandered;
  private long pausedUntilNanos;
  private boolean isErratic;
  private int beatsToChange = -1;

  SenderClock(long intervalNanos, RandomGenerator random) {
    this.intervalNanos = intervalNanos;
    this.startNanos = SECOND + random.nextLong(intervalNanos);
    this.random = random;
    this.dueNanos = startNanos - intervalNanos;
    this.driftingNanos = (double) startNanos;
  }

  /** A clock that is exact. */
  long regular() {
    return drifting(0, 0);
  }

  /** A clock that is off by up to 500 ppm, derived from the random start time, and wanders. */
  long drifting() {
    return drifting(500e-6 * (2 * ((startNanos - SECOND) / (double) SECOND) - 1), 1e-6);
  }

  private long drifting(double share, double wander) {
    long now = (long) driftingNanos;
    wandered = 0.999 * wandered + wander * random.nextGaussian();
    driftingNanos += intervalNanos * (1 + share + wandered);
    return now;
  }

  /**
   * One beat in 500 begins a pause (garbage collection, a busy processor) with a mean of 1 s. Beats
   * that fall due meanwhile go out together at the end.
   */
  long pausing() {
    stretched(0);
    if (random.nextInt(500) == 0) {
      pausedUntilNanos = Math.max(pausedUntilNanos, dueNanos + PAUSE.delayNanos(random));
    }
    return Math.max(dueNanos, pausedUntilNanos);
  }

  /** Freezes for 1 to 3 s before one beat in 1,000. All later beats are shifted. */
  long freezing() {
    return stretched(random.nextInt(1_000) == 0 ? random.nextLong(SECOND, 3 * SECOND) : 0);
  }

  /**
   * About every 1,000 beats begins an unannounced spell, 50 beats on average, in which each gap
   * lasts one to three intervals.
   */
  long erratic() {
    isErratic ^= random.nextInt(isErratic ? 50 : 1_000) == 0;
    return stretched(isErratic ? random.nextLong(2 * intervalNanos) : 0);
  }

  /** Switches between 1 s and 5 s every 200 to 400 beats, and announces each switch. */
  long changing() {
    long now = stretched(0);
    if (beatsToChange == 0) {
      intervalNanos = intervalNanos == SECOND ? 5 * SECOND : SECOND;
    }
    if (beatsToChange <= 0) {
      beatsToChange = 200 + random.nextInt(200);
    }
    beatsToChange--;
    return now;
  }

  private long stretched(long extraNanos) {
    dueNanos += intervalNanos + extraNanos;
    return dueNanos;
  }
}
