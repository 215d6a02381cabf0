package io.phial.client;

import io.phial.core.wire.BeatCodec;
import java.util.function.LongSupplier;

/**
 * A silence that a program announces: said until the cluster knows of it, then kept until its end.
 * Belongs to the loop's thread.
 *
 * <p>Its end is an instant of the wall clock: the other one stands still while a device sleeps.
 */
final class AnnouncedSilence {
  private final long untilEpochMillis;
  private final LongSupplier clock;
  private final Runnable announced;
  private int acknowledged;
  private boolean known;

  /**
   * A silence from now on.
   *
   * @param clock the wall clock in milliseconds
   * @param announced told when the cluster knows of it
   */
  AnnouncedSilence(long untilEpochMillis, LongSupplier clock, Runnable announced) {
    this.untilEpochMillis = untilEpochMillis;
    this.clock = clock;
    this.announced = announced;
  }

  /** What is left of it, 0 when it is over. */
  int millisLeft() {
    long left = untilEpochMillis - clock.getAsLong();
    return (int) Math.max(0, Math.min(BeatCodec.SILENCE_MILLIS_MAX, left));
  }

  boolean isOver() {
    return millisLeft() == 0;
  }

  /** True when nothing needs to be said until its end. */
  boolean isKnown() {
    return known;
  }

  /** An announcement was acknowledged; the cluster knows of it after so many. */
  void acknowledged(int enough) {
    if (++acknowledged >= enough) {
      ended();
    }
  }

  /** There is nothing (more) to announce. */
  void ended() {
    known = true;
    announced.run();
  }
}
