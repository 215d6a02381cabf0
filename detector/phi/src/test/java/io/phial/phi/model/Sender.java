package io.phial.phi.model;

import java.util.random.RandomGenerator;

/** One sender's history, on a clock that wraps soon after the start. */
final class Sender {
  static final int AT = 2;

  final long[] state = new long[AT + PhiModel.WORDS];
  long now = Long.MAX_VALUE - 3_000_000_000L;

  /** Starts a sender and gives it the first beat, which only sets its phase. */
  Sender(long intervalNanos) {
    PhiModel.start(state, AT, intervalNanos, now);
    beat(intervalNanos, 0);
  }

  void beat(long gapNanos, int beats) {
    now += gapNanos;
    PhiModel.onArrival(state, AT, now, beats);
  }

  void beats(int count, long gapNanos, int beats) {
    for (int n = 0; n < count; n++) {
      beat(gapNanos, beats);
    }
  }

  /** Returns how many beats are sent until one arrives. */
  static int sentUntilOneArrives(RandomGenerator random, double loss) {
    int sent = 1;
    while (random.nextDouble() < loss) {
      sent++;
    }
    return sent;
  }

  long intervalNanos() {
    return PhiModel.intervalNanos(state, AT);
  }

  long silenceNanos(double phi) {
    return PhiModel.deadlineNanos(state, AT, phi) - now;
  }

  /** Returns the silence before DEAD with the default threshold, floor and ceiling. */
  long deadNanos() {
    long nanos = Math.max(silenceNanos(8), SilenceLimits.floorNanos(intervalNanos()));
    return Math.min(nanos, SilenceLimits.ceilingNanos(intervalNanos()));
  }
}
