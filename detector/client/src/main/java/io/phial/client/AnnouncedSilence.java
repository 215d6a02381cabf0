package io.phial.client;

import io.phial.core.wire.BeatCodec;
import java.util.function.LongSupplier;

/**
 * A silence announced by the program. The client repeats the announcement until the cluster
 * acknowledges it. Confined to the loop thread.
 *
 * <p>The end is a wall-clock time, because the monotonic clock stops while a device sleeps.
 */
final class AnnouncedSilence {
  private final long untilEpochMillis;
  private final LongSupplier clock;
  private final Runnable announced;
  private int acknowledged;
  private boolean known;
  private volatile boolean refused;

  /**
   * Starts a silence.
   *
   * @param clock the wall clock in milliseconds
   * @param announced runs when the cluster has acknowledged or refused the silence
   */
  AnnouncedSilence(long untilEpochMillis, LongSupplier clock, Runnable announced) {
    this.untilEpochMillis = untilEpochMillis;
    this.clock = clock;
    this.announced = announced;
  }

  /** Returns the remaining time, or 0 when the silence is over. */
  int millisLeft() {
    long left = refused ? 0 : untilEpochMillis - clock.getAsLong();
    return (int) Math.max(0, Math.min(BeatCodec.SILENCE_MILLIS_MAX, left));
  }

  boolean isOver() {
    return millisLeft() == 0;
  }

  /** True when no further announcement is needed. */
  boolean isKnown() {
    return known;
  }

  /** Counts an acknowledgement. The announcement is complete after {@code enough} of them. */
  void acknowledged(int enough) {
    if (++acknowledged >= enough) {
      ended();
    }
  }

  /** Ends the silence at once, because the cluster would not wait for that long. */
  void refuse() {
    refused = true;
    ended();
  }

  /** Thread-safe. */
  boolean isRefused() {
    return refused;
  }

  /** Marks the announcement as complete. */
  void ended() {
    known = true;
    announced.run();
  }
}
