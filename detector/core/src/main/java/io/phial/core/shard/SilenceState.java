package io.phial.core.shard;

import io.phial.core.blind.BlindPeriod;
import io.phial.core.blind.BlindPeriods;
import org.jspecify.annotations.Nullable;

/** What a shard knows about one client's present silence, besides its last beat. Few have one. */
final class SilenceState {
  /** When its connection closed. Valid while it has the flag {@link RowFlags#CLOSED}. */
  long closedNanos;

  /** Whether it has lost its connection, even if that does not count against it. */
  boolean isDisconnected;

  /** Whether its close no longer counts, because some node still has another connection of it. */
  boolean isStillConnected;

  /** Whether it has announced this silence. Its last arrival is then the end of that. */
  boolean isQuiet;

  /** When it made that announcement. */
  long announcedNanos;

  /** The blind period of this client alone: its record or its connection was on the move. */
  @Nullable BlindPeriod period;

  /** The time in which it must wait before it may register again. */
  @Nullable BlindPeriod refusal;

  /** The time since its record was saved, in which it has probably beaten at its last owner. */
  long unsavedNanos;

  /** When its last late beat arrived. Not every later beat clears this state. */
  private long lateArrivalNanos;

  private long waitedNanos;

  /** Whether its last owner has excused one interval of this silence. */
  boolean isExcused;

  /** Whether its last owner has suspected it, and so may have waited for a mass failure already. */
  boolean wasSuspect;

  /** Whether it comes from a record, and may still be looking for a node. */
  boolean isReturning;

  /**
   * When it was first heard again. Valid once it has been heard, while it is returning or just
   * back.
   */
  long backNanos;

  /** For how long nobody had watched it by then. 0 until it has been heard. */
  long unwatchedNanos;

  /** Whether its verdict had waited for too long at its last owner. */
  boolean wasPostponed;

  /** Returns whether its first reports after an unwatched time are still arriving. */
  boolean isJustBack(long nowNanos) {
    return unwatchedNanos > 0 && nowNanos - backNanos <= BlindPeriods.LATE_NANOS;
  }

  void onWaited(long arrivalNanos, long nanos) {
    waitedNanos = Math.max(nanos, waitedNanos(arrivalNanos));
    lateArrivalNanos = arrivalNanos;
  }

  /** Returns for how long the beat that arrived at this instant may have waited. */
  long waitedNanos(long arrivalNanos) {
    return arrivalNanos == lateArrivalNanos ? waitedNanos : 0;
  }
}
