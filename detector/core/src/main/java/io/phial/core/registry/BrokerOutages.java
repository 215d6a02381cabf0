package io.phial.core.registry;

import java.util.ArrayList;
import java.util.List;

/**
 * The periods in which a shard may have missed messages at the MQTT broker, and how much silence
 * they excuse. All times use the shard's {@link PauseAwareClock}.
 */
final class BrokerOutages {
  private static final int OUTAGES_MAX = 1024;

  /** Closer outages are one, because devices wait up to this long between attempts to connect. */
  private static final long APART_NANOS_MIN = 120_000_000_000L;

  private record Outage(long fromNanos, long toNanos) {}

  /**
   * Oldest first. Nothing is known about the time before the first one, so all of it is excused.
   */
  private final List<Outage> outages = new ArrayList<>();

  private final long reconnectNanos;

  /** Takes the time that devices need to reconnect after an outage. */
  BrokerOutages(long reconnectNanos) {
    this.reconnectNanos = reconnectNanos;
  }

  void add(long fromNanos, long toNanos) {
    long from = fromNanos;
    if (isAnyAfter(fromNanos - APART_NANOS_MIN)) {
      from = outages.remove(outages.size() - 1).fromNanos();
    } else if (outages.size() == OUTAGES_MAX) {
      outages.remove(0);
    }
    outages.add(new Outage(from, toNanos));
  }

  boolean isAnyAfter(long nanos) {
    return firstAfter(nanos) < outages.size();
  }

  private int firstAfter(long nanos) {
    int first = outages.size();
    while (first > 0 && outages.get(first - 1).toNanos() - nanos > 0) {
      first--;
    }
    return first;
  }

  /** Returns how much of the time since a message fell into outages. */
  long missedNanos(long lastNanos) {
    long missed = 0;
    for (int i = firstAfter(lastNanos); i < outages.size(); i++) {
      Outage outage = outages.get(i);
      missed += outage.toNanos() - lastNanos - Math.max(0, outage.fromNanos() - lastNanos);
    }
    return missed;
  }

  /**
   * Returns a client's deadline, moved by the outages since its last message.
   *
   * <p>A device may publish early, so any outage restarts the silence until the next message is
   * overdue. A later outage excuses only its own length, or the scheduled messages in it.
   *
   * @param graceNanos 0 if phi judges the client
   */
  long postponed(long dueNanos, long lastNanos, long intervalNanos, long graceNanos) {
    long tolerance = (long) (BrokerClients.TOLERANCE * intervalNanos);
    long overdue = intervalNanos + (graceNanos > 0 ? graceNanos : tolerance);
    long drift = intervalNanos / 1000;
    long excused = 0;
    long to = 0;
    for (int i = firstAfter(lastNanos); i < outages.size(); i++) {
      long from = outages.get(i).fromNanos() - lastNanos;
      to = outages.get(i).toNanos() - lastNanos + reconnectNanos;
      long scheduled = (to + drift) / intervalNanos - (from - drift) / intervalNanos;
      // Phi allows for several lost messages, but a grace may allow for none.
      boolean risky = graceNanos > 0 && to - from > tolerance;
      long hidden = Math.max(to - from, (scheduled == 0 && risky ? 1 : scheduled) * intervalNanos);
      excused = i == 0 || from <= overdue ? to : Math.min(to, excused + hidden);
    }
    return to == 0 ? dueNanos : lastNanos + Math.max(to, dueNanos - lastNanos + excused);
  }
}
