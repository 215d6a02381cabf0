package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.random.RandomGenerator;

/** Delays, drops and duplicates packets between hosts. */
final class Network {
  /** The delay of a packet or connection that does not get through. */
  static final long LOST = -1;

  private static final long BURST_SLOT_NANOS = 200 * MILLI;
  private static final double BURST_LOSS = 0.8;
  private static final long BACKLOG_NANOS_MAX = 200 * MILLI;
  private static final long RETRANSMIT_NANOS = 200 * MILLI;
  private static final int RETRANSMITS_MAX = 15;

  /** A sender and receiver of packets. */
  static class Host {
    final int index;
    private long sendingUntilNanos;

    Host(int index) {
      this.index = index;
    }
  }

  /**
   * The conditions without injected faults.
   *
   * @param jitterMillis the mean of an exponential delay that is added to the minimum
   * @param tailShare share of packets with ten times the jitter, which reorders them
   * @param burstShare share of a link's 200 ms slots in which four of five packets are lost
   * @param bytesPerSecond what a host can send; a backlog of more than 200 ms is dropped
   */
  record Profile(
      String name,
      double delayMillisMin,
      double jitterMillis,
      double tailShare,
      double loss,
      double burstShare,
      double duplicateShare,
      double bytesPerSecond) {
    static final Profile LAN = lan(0);

    static Profile lan(double loss) {
      return new Profile("lan", 0.1, 0.15, 0.001, loss, 0, 0, 1e8);
    }
  }

  /**
   * A fault of some links.
   *
   * @param links selects them by sender and receiver
   * @param rejects true if connections are refused, as by a firewall with REJECT
   */
  record Rule(BiPredicate<Host, Host> links, double loss, long delayNanos, boolean rejects) {
    static Rule loss(double share, BiPredicate<Host, Host> links) {
      return new Rule(links, share, 0, false);
    }

    static Rule cut(BiPredicate<Host, Host> links) {
      return loss(1, links);
    }

    Rule rejecting() {
      return new Rule(links, loss, delayNanos, true);
    }
  }

  /** The active faults. */
  final List<Rule> rules = new ArrayList<>();

  private final Profile profile;
  private final Scheduler time;
  private final RandomGenerator random;
  private final long burstSeed;

  Network(Profile profile, Scheduler time, RandomGenerator random) {
    this.profile = profile;
    this.time = time;
    this.random = random;
    this.burstSeed = random.nextLong();
  }

  /** Returns a rule that cuts and restores links in turn, each time for this long. */
  Rule flipFlop(double seconds, BiPredicate<Host, Host> links) {
    return Rule.cut(links.and((from, to) -> time.now() / Scheduler.nanos(seconds) % 2 == 0));
  }

  /** Sends one copy of a datagram. */
  void datagram(Host from, Host to, int bytes, Runnable arrival) {
    long queued = queuedNanos(from, bytes);
    if (queued <= BACKLOG_NANOS_MAX && !isLost(from, to)) {
      time.later(queued + delayNanos(from, to), arrival);
    }
  }

  /** Draws whether a datagram is sent twice. */
  boolean isDuplicated() {
    return profile.duplicateShare > 0 && random.nextDouble() < profile.duplicateShare;
  }

  /** Connects and sends a frame. Lost segments are retransmitted. */
  void stream(Host from, Host to, int bytes, Runnable arrival) {
    if (isCut(from, to) || isCut(to, from)) {
      return;
    }
    long nanos = queuedNanos(from, bytes) + 3 * delayNanos(from, to);
    for (int retransmits = 0; retransmits <= RETRANSMITS_MAX; retransmits++) {
      if (!isLost(from, to) && !isLost(to, from)) {
        time.later(nanos, arrival);
        return;
      }
      nanos += RETRANSMIT_NANOS << Math.min(retransmits, 3);
    }
  }

  /** Returns the time until a TCP segment arrives, with retransmissions. Ignores cuts. */
  long segmentNanos(Host from, Host to) {
    long nanos = delayNanos(from, to);
    for (int lost = 0; lost < RETRANSMITS_MAX && !isCut(from, to) && isLost(from, to); lost++) {
      nanos += retransmitNanos(lost);
    }
    return nanos;
  }

  /** Returns the wait for TCP's next retransmission after this many. */
  static long retransmitNanos(int retransmits) {
    return RETRANSMIT_NANOS << Math.min(retransmits, 6);
  }

  /** Whether TCP stands still, which needs both directions. */
  boolean isBlocked(Host one, Host other) {
    return !rules.isEmpty() && (isCut(one, other) || isCut(other, one));
  }

  /** Returns the time of a round trip, or {@link #LOST}. */
  long roundTripNanos(Host from, Host to) {
    boolean lost = isLost(from, to) || isLost(to, from);
    return lost ? LOST : delayNanos(from, to) + delayNanos(to, from);
  }

  boolean isRejected(Host from, Host to) {
    return rules.stream().anyMatch(rule -> rule.rejects && rule.links.test(from, to));
  }

  boolean isCut(Host from, Host to) {
    return rules.stream().anyMatch(rule -> rule.loss >= 1 && rule.links.test(from, to));
  }

  private long queuedNanos(Host from, int bytes) {
    long backlog = Math.max(0, from.sendingUntilNanos - time.now());
    if (backlog <= BACKLOG_NANOS_MAX) {
      backlog += Scheduler.nanos(bytes / profile.bytesPerSecond);
      from.sendingUntilNanos = time.now() + backlog;
    }
    return backlog;
  }

  private boolean isLost(Host from, Host to) {
    double passes = 1 - profile.loss;
    if (profile.burstShare > 0 && isBurst(from.index, to.index)) {
      passes *= 1 - BURST_LOSS;
    }
    for (Rule rule : rules) {
      passes *= rule.links.test(from, to) ? 1 - rule.loss : 1;
    }
    return passes < 1 && random.nextDouble() >= passes;
  }

  /** Hashes the link and the time, so that bursts need no state. */
  private boolean isBurst(long from, long to) {
    long slot = time.now() / BURST_SLOT_NANOS;
    long hash = burstSeed ^ (slot * 0x9E3779B97F4A7C15L) ^ (from << 40) ^ (to << 20);
    hash = (hash ^ (hash >>> 30)) * 0xBF58476D1CE4E5B9L;
    hash = (hash ^ (hash >>> 27)) * 0x94D049BB133111EBL;
    return ((hash ^ (hash >>> 31)) >>> 11) * 0x1.0p-53 < profile.burstShare;
  }

  private long delayNanos(Host from, Host to) {
    long nanos = (long) (profile.delayMillisMin * MILLI);
    for (Rule rule : rules) {
      nanos += rule.delayNanos > 0 && rule.links.test(from, to) ? rule.delayNanos : 0;
    }
    double jitter = -Math.log(1 - random.nextDouble()) * (profile.jitterMillis * MILLI);
    return nanos + (long) (random.nextDouble() < profile.tailShare ? 10 * jitter : jitter);
  }
}
