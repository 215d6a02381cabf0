package io.phial.core.registry;

/**
 * Tracks whether a shard can hear the clients behind the MQTT broker. Their silence counts only
 * while the connection is known to work. All times use the shard's {@link PauseAwareClock}.
 */
final class BrokerVisibility {
  /** Confirmations come four times a second. A longer gap than this means that something hung. */
  private static final long GAP_NANOS_MAX = 1_000_000_000L;

  /** Time for the messages that queued up during a hang to arrive. */
  private static final long SETTLE_NANOS = 500_000_000L;

  /** Long enough for another node to take over the connection. */
  private static final long UNCONFIRMED_NANOS_MAX = 15_000_000_000L;

  private final BrokerOutages outages;
  private boolean enabled;
  private boolean away;
  private long confirmedNanos;
  private long confirmedBeforeNanos;
  private long settledNanos;

  BrokerVisibility(long reconnectNanos) {
    outages = new BrokerOutages(reconnectNanos);
  }

  BrokerOutages outages() {
    return outages;
  }

  void enable(long localNanos) {
    enabled = true;
    confirmedNanos = localNanos;
    confirmedBeforeNanos = localNanos;
    resume(localNanos);
  }

  boolean isEnabled() {
    return enabled;
  }

  /** Records that messages arrive again, after some may have been missed. */
  void resume(long localNanos) {
    away = false;
    outages.add(confirmedBeforeNanos, localNanos);
    settledNanos = localNanos + SETTLE_NANOS;
  }

  void confirm(long localNanos) {
    if (localNanos - confirmedNanos > GAP_NANOS_MAX) {
      settledNanos = localNanos + SETTLE_NANOS;
    }
    confirmedBeforeNanos = confirmedNanos;
    confirmedNanos = localNanos;
  }

  void lose() {
    away = true;
  }

  boolean isAway() {
    return away;
  }

  boolean isOverdue(long localNanos) {
    return enabled && localNanos - confirmedNanos > UNCONFIRMED_NANOS_MAX;
  }

  /** True if messages currently arrive without delay. */
  boolean isSteady(long localNanos) {
    return !away
        && confirmedNanos - settledNanos >= 0
        && localNanos - confirmedNanos < GAP_NANOS_MAX;
  }

  /** Needs two confirmations, because the first may have been under way at the given time. */
  boolean workedAt(long localNanos) {
    return confirmedBeforeNanos - localNanos >= 0;
  }

  /** Moves a deadline. A client that {@code mayBeDaily} gets the time of the slowest device. */
  long dueNanos(long usual, long last, long interval, long grace, boolean mayBeDaily) {
    long due = outages.postponed(usual, last, interval, grace);
    if (!mayBeDaily) {
      return due;
    }
    long day = BrokerClients.LEARNED_NANOS_MAX;
    long awaited = BrokerClients.AWAITED_NANOS;
    return due + Math.max(0, outages.postponed(last + awaited, last, day, awaited - day) - due);
  }
}
