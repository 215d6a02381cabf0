package io.phial.client;

import static io.phial.common.Nanos.SECOND;

import io.phial.common.LruMap;
import io.phial.protocol.ClientTraits;
import java.util.Map;

/**
 * Finds how long a connection can be idle before a middlebox (NAT, firewall, load balancer) drops
 * it. The interval grows by one step after several acks and shrinks by one step after a missing
 * ack. Results are cached per network. Not thread-safe.
 */
final class NatTimeoutProbe {
  /** The cache size. The least recently used network is evicted. */
  static final int NETWORKS_MAX = 20;

  private static final int STEPS = 8;
  private static final int ANSWERED_TO_GROW = 3;
  // Middleboxes change, so retest a limit after this many acks.
  private static final int ANSWERED_TO_FORGET = 100;
  // A single early disconnect may be a node failure.
  private static final int ENDED_TO_SHRINK = 2;

  /** The shortest plausible idle timeout. Earlier failures have other causes. */
  private static final long LIMIT_NANOS_MIN = 10 * SECOND;

  /** The results for one network; 0 means unknown. */
  private static final class Result {
    long goodNanos;
    long badNanos;
    int answered;
  }

  /** All networks that clients of this process have seen. */
  static final class Cache {
    private final Map<String, Result> networks = new LruMap<>(NETWORKS_MAX);

    private Result of(String network) {
      return networks.computeIfAbsent(network, unseen -> new Result());
    }
  }

  private final long longestNanos;
  private long shortestNanos;
  private long stepNanos;
  private final Cache cache;
  private Result found;
  // Counted per client, because a node failure disconnects many clients in a process together.
  private int endedSooner;

  /**
   * Starts in an unknown network.
   *
   * @param shortestNanos as {@link #shortest}
   * @param longestNanos the maximum interval, unless the minimum is larger
   */
  NatTimeoutProbe(long shortestNanos, long longestNanos, Cache cache) {
    this.longestNanos = longestNanos;
    this.cache = cache;
    this.found = cache.of("");
    shortest(shortestNanos);
  }

  /** Sets the initial and minimum interval. */
  void shortest(long nanos) {
    shortestNanos = nanos;
    stepNanos = Math.max(1, (longestNanos - nanos) / STEPS);
  }

  /** The connection goes through this network from now on. */
  void network(String name) {
    Result now = cache.of(name);
    endedSooner = now == found ? endedSooner : 0;
    found = now;
  }

  long intervalNanos() {
    return Math.max(shortestNanos, Math.min(longestNanos, found.goodNanos));
  }

  /**
   * Returns the longest safe idle time, capped at {@link ClientTraits#NAT_SECONDS_MAX}, or 0 if no
   * limit is known.
   */
  int limitSeconds() {
    boolean isKnown = found.badNanos > 0 && found.goodNanos >= LIMIT_NANOS_MIN;
    return isKnown ? (int) Math.min(ClientTraits.NAT_SECONDS_MAX, found.goodNanos / SECOND) : 0;
  }

  /** Like {@link #onAnswered} for an interval chosen elsewhere. Updates only the limit. */
  void onKept(long silenceNanos, long intervalNanos) {
    if (silenceNanos >= intervalNanos - intervalNanos / 5) {
      endedSooner = 0;
    }
    // Shorter gaps do not test the limit.
    long nearNanos = Math.max(intervalNanos, found.goodNanos);
    if (silenceNanos >= nearNanos - nearNanos / 5) {
      found.answered++;
      if (found.answered >= ANSWERED_TO_FORGET) {
        found.badNanos = 0;
      }
    }
  }

  /** Like {@link #onUnanswered} for an interval chosen elsewhere. */
  void onCutOff(long silenceNanos, long intervalNanos) {
    long silence = Math.min(silenceNanos, intervalNanos);
    // Ignore a single loss, or a node failure would make all its clients report a limit.
    if (silence > LIMIT_NANOS_MIN && ++endedSooner == ENDED_TO_SHRINK) {
      found.badNanos = silence;
      found.goodNanos = Math.max(LIMIT_NANOS_MIN, silence - silence / 4);
      found.answered = 0;
      endedSooner = 0;
    }
  }

  /** Records an ack for a beat sent after this idle time. */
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
   * Records a missing ack or a lost connection after this idle time. Proxies close idle connections
   * cleanly, so this can happen before the next beat is due.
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
