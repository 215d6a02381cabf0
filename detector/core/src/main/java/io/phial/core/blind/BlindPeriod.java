package io.phial.core.blind;

import io.phial.common.Nanos;

/**
 * A time in which a shard may not have heard some clients. Instants are on the monotonic clock.
 *
 * @param cause why
 * @param scope which clients
 * @param fromNanos the start, which is never in the future
 * @param causeEndNanos when the cause ended, or was last seen to go on
 * @param untilNanos the end, which includes the time that clients need to come back
 */
public record BlindPeriod(
    BlindCause cause, Scope scope, long fromNanos, long causeEndNanos, long untilNanos) {

  /** The clients that a period applies to. */
  public enum Scope {
    /** Services and jobs. */
    ALL,
    /** All jobs. */
    JOBS,
    /** All services. */
    SERVICES,
    /** The services that have not been heard since the period began. */
    SILENT_SINCE_START,
    /** Jobs, and the services that have not been heard since the cause ended. */
    SILENT_SINCE_CAUSE,
    /** The services that have lost their connection or their node. */
    RECONNECTING,
    /**
     * The services from stored records that have not settled at a node yet. A long deadline has
     * room for their search, so such a period adds only what the deadline lacks to reach its end.
     */
    RETURNING,
    /** The services from stored records that have not been heard since. */
    RESTORED,
    /** The services and jobs that were taken over in the period, and have not been heard since. */
    TAKEN_OVER,
    /** The devices behind the MQTT broker that have not been heard since the cause ended. */
    BEHIND_BROKER,
    /** The services that beat with datagrams. */
    DATAGRAMS,
    /** The services that beat on a connection. */
    CONNECTIONS,
    /** The services that do neither. */
    OTHER_INPUTS,
    /** The datagram clients that have only registered. They may have missed the answer. */
    WITHOUT_FIRST_BEAT,
    /** The clients whose records are not read yet. None of them is registered. */
    UNLISTED
  }

  /** Returns a period for one client's silence, whose cause ends now. */
  public static BlindPeriod ofOne(
      BlindCause cause, long fromNanos, long nowNanos, long returnNanos) {
    return new BlindPeriod(cause, Scope.ALL, fromNanos, nowNanos, nowNanos + returnNanos);
  }

  /** Returns this period, cut off at an instant after the end of its cause. */
  BlindPeriod until(long nanos) {
    return new BlindPeriod(
        cause, scope, fromNanos, causeEndNanos, Nanos.earlier(untilNanos, nanos));
  }

  /** Returns whether any of this period lies after an instant. */
  public boolean endsAfter(long nanos) {
    return untilNanos - nanos > 0;
  }

  /** Returns the part of this period from an instant on. */
  public BlindPeriod from(long nanos) {
    return fromNanos - nanos >= 0
        ? this
        : new BlindPeriod(cause, scope, nanos, causeEndNanos, untilNanos);
  }

  /** Returns the same time with another cause. */
  public BlindPeriod withCause(BlindCause other) {
    return new BlindPeriod(other, scope, fromNanos, causeEndNanos, untilNanos);
  }
}
