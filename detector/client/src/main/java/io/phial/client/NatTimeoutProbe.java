package io.phial.client;

import io.phial.core.wire.ClientTraits;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Finds out for how long a connection may be silent before a box on its way (NAT, firewall, load
 * balancer) forgets it: the interval grows by a step after some beats that were answered, and goes
 * back by one after a beat that was not. What was found is remembered for each network. Not
 * thread-safe.
 */
final class NatTimeoutProbe {
  /** Networks that are remembered; the one used longest ago makes room. */
  static final int NETWORKS_MAX = 20;

  private static final long SECOND = 1_000_000_000L;
  private static final int STEPS = 8;
  private static final int ANSWERED_TO_GROW = 3;
  // Boxes change: after so many answered beats a limit is tried once more.
  private static final int ANSWERED_TO_FORGET = 100;
  // A connection that ends sooner may have ended with its node.
  private static final int ENDED_TO_SHRINK = 2;

  /** No box forgets sooner; what ends then ends for another reason, or beats get lost. */
  private static final long LIMIT_NANOS_MIN = 10 * SECOND;

  /** What is known of a network; nanoseconds, 0 for nothing. */
  private static final class Found {
    long goodNanos;
    long badNanos;
    int answered;
  }

  /** All networks that clients of this process have seen. */
  static final class Memory {
    private final Map<String, Found> networks = new LinkedHashMap<>(16, 0.75f, true);

    private Found of(String network) {
      Found known = networks.computeIfAbsent(network, unseen -> new Found());
      if (networks.size() > NETWORKS_MAX) {
        networks.remove(networks.keySet().iterator().next());
      }
      return known;
    }
  }

  private final long longestNanos;
  private long shortestNanos;
  private long stepNanos;
  private final Memory memory;
  private Found found;
  // Of this client alone: clients of a process lose their connections together when a node ends.
  private int endedSooner;

  /**
   * Begins in an unknown network.
   *
   * @param shortestNanos as {@link #shortest}
   * @param longestNanos never more, unless the shortest is
   */
  NatTimeoutProbe(long shortestNanos, long longestNanos, Memory memory) {
    this.longestNanos = longestNanos;
    this.memory = memory;
    this.found = memory.of("");
    shortest(shortestNanos);
  }

  /** The interval to begin with; never less from now on. */
  void shortest(long nanos) {
    shortestNanos = nanos;
    stepNanos = Math.max(1, (longestNanos - nanos) / STEPS);
  }

  /** The connection goes through this network from now on. */
  void network(String name) {
    Found now = memory.of(name);
    endedSooner = now == found ? endedSooner : 0;
    found = now;
  }

  /** The interval to keep. */
  long intervalNanos() {
    return Math.max(shortestNanos, Math.min(longestNanos, found.goodNanos));
  }

  /**
   * The longest silence that was answered, where a longer one was not; at most {@link
   * ClientTraits#NAT_SECONDS_MAX}, or 0 when no limit is known.
   */
  int limitSeconds() {
    boolean isKnown = found.badNanos > 0 && found.goodNanos >= LIMIT_NANOS_MIN;
    return isKnown ? (int) Math.min(ClientTraits.NAT_SECONDS_MAX, found.goodNanos / SECOND) : 0;
  }

  /** As {@link #onAnswered}, at an interval that others have chosen: only limits are learned. */
  void onKept(long silenceNanos, long intervalNanos) {
    if (silenceNanos >= intervalNanos - intervalNanos / 5) {
      endedSooner = 0;
    }
    // Beats that are closer together say nothing of the limit.
    long nearNanos = Math.max(intervalNanos, found.goodNanos);
    if (silenceNanos >= nearNanos - nearNanos / 5) {
      found.answered++;
      if (found.answered >= ANSWERED_TO_FORGET) {
        found.badNanos = 0;
      }
    }
  }

  /** As {@link #onUnanswered}, at an interval that others have chosen. */
  void onCutOff(long silenceNanos, long intervalNanos) {
    long silence = Math.min(silenceNanos, intervalNanos);
    // Nor does one beat that was lost, with its node perhaps, whose clients all would say so.
    if (silence > LIMIT_NANOS_MIN && ++endedSooner == ENDED_TO_SHRINK) {
      found.badNanos = silence;
      found.goodNanos = Math.max(LIMIT_NANOS_MIN, silence - silence / 4);
      found.answered = 0;
      endedSooner = 0;
    }
  }

  /** A beat after so much silence was answered. */
  void onAnswered(long silenceNanos) {
    long interval = intervalNanos();
    if (silenceNanos < interval - interval / 10) {
      return;
    }
    found.answered++;
    endedSooner = 0;
    if (found.answered >= ANSWERED_TO_FORGET) {
      found.badNanos = 0;
    }
    long next = Math.min(longestNanos, interval + stepNanos);
    if (found.answered >= ANSWERED_TO_GROW && (found.badNanos == 0 || next < found.badNanos)) {
      found.goodNanos = next;
      found.answered = 0;
    }
  }

  /**
   * A beat after so much silence was not, or the connection was gone. Proxies end idle connections
   * in good order, which shows before the next beat is due.
   */
  void onUnanswered(long silenceNanos) {
    long interval = intervalNanos();
    if (silenceNanos < shortestNanos || interval <= shortestNanos) {
      return;
    }
    boolean whole = silenceNanos >= interval - interval / 10;
    if (whole || ++endedSooner == ENDED_TO_SHRINK) {
      found.badNanos = whole ? interval : silenceNanos;
      found.goodNanos = Math.max(shortestNanos, found.badNanos - stepNanos);
      found.answered = 0;
      endedSooner = 0;
    }
  }
}
