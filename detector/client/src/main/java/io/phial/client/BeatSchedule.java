package io.phial.client;

import java.util.random.RandomGenerator;

/** Schedules beats at a fixed rate, without a catch-up burst after a stall. */
final class BeatSchedule {
  private long intervalNanos;
  private long nextNanos;

  BeatSchedule(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  void start(long firstNanos) {
    nextNanos = firstNanos;
  }

  long intervalNanos() {
    return intervalNanos;
  }

  long nextNanos() {
    return nextNanos;
  }

  /** Changes the interval. The next beat may move earlier, but never later. */
  void interval(long nanos, long nowNanos) {
    intervalNanos = nanos;
    if (nextNanos - nowNanos > nanos) {
      nextNanos = nowNanos + nanos;
    }
  }

  /** Advances to the next future beat, skipping any missed during a stall. */
  void advance(long nowNanos) {
    long missed = Math.max(0, nowNanos - nextNanos) / intervalNanos;
    nextNanos += (missed + 1) * intervalNanos;
  }

  /** Picks a random phase to spread out clients that start or change interval together. */
  void startAtRandom(RandomGenerator random, long nowNanos) {
    start(nowNanos + 1 + random.nextLong(intervalNanos()));
  }
}
