package io.phial.membership.gossip;

import io.phial.membership.MemberState;
import io.phial.membership.wire.Frame;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Checks which nodes are reachable before a silent node is declared DEAD.
 *
 * <p>An observer hears only a few nodes. Without this check, the minority side of a partition would
 * assume the rest were reachable and consider itself the majority. The check calls all other nodes
 * (a sample in large clusters) three times, one interval apart. A node that does not answer counts
 * as unreachable until it is heard again.
 */
final class ReachabilityCheck {
  /** Larger clusters are sampled. */
  static final int CALLED_MAX = 64;

  /** Size of the second sample if the first is inconclusive, as in a nearly even split. */
  private static final int CALLED_MORE_MAX = 512;

  /** At most one sample in 50,000 lands this far on the wrong side of one half. */
  private static final double CLEAR = 0.25;

  private static final int ROUNDS = 3;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private List<RosterEntry> called = List.of();
  private int round;
  private boolean running;
  private boolean wanted;
  private boolean ever;
  private boolean extended;

  /**
   * The last check found no majority, or missed nodes thought to be reachable. Retry with backoff.
   */
  private boolean doubtful;

  private long startNanos;

  /** Start time of the last completed check. */
  private long begunNanos;

  private long endNanos;
  private long nextNanos;
  private long pauseNanos;
  private double answered = 1;
  private double answeredEarly = 1;

  ReachabilityCheck(
      GossipOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
    pauseNanos = options.stabilityNanos();
  }

  /** Requests a check unless a recent one, started since {@code sinceNanos}, found a majority. */
  void want(long sinceNanos, long nowNanos) {
    wanted |= !isMajoritySince(sinceNanos, nowNanos);
  }

  /**
   * True if a recent check started at or after {@code nanos} and more than half answered.
   *
   * <p>An earlier check does not count, because its answers may predate the partition. Other
   * traffic does not count either: when a partition heals, some nodes are heard first, and that is
   * no evidence against the rest.
   */
  boolean isMajoritySince(long nanos, long nowNanos) {
    boolean fresh = nowNanos - endNanos <= 2 * options.stabilityNanos();
    return ever && fresh && begunNanos - nanos >= 0 && answered > 0.5;
  }

  /** Fraction of called nodes that answered the last check; 1 before the first. */
  double answered() {
    return answered;
  }

  /** True if the cluster is too large to call every node. */
  boolean isSample() {
    return roster.expected() - 1 > CALLED_MAX;
  }

  /** Handles a peer's call, or its answer to this node's call. */
  void onCall(RosterEntry peer, boolean answer, long nowNanos) {
    if (answer) {
      peer.answered = true;
      peer.answeredNanos = nowNanos;
    } else {
      gossipSender.send(peer.node.gossip(), new Frame.Call(gossipSender.speaker(), true));
    }
  }

  void onTick(long nowNanos) {
    if (running) {
      if (nowNanos - nextNanos >= 0) {
        advance(nowNanos);
      }
    } else {
      boolean due = !ever || nowNanos - nextNanos >= 0;
      // Skip the backoff for a new request if the last check found a majority.
      if ((wanted && (due || answered > 0.5)) || (doubtful && due)) {
        begin(nowNanos);
      }
    }
    wanted = false;
  }

  private void begin(long nowNanos) {
    running = true;
    round = 0;
    startNanos = nowNanos;
    extended = false;
    called = choose(CALLED_MAX);
    advance(nowNanos);
  }

  private List<RosterEntry> choose(int max) {
    List<RosterEntry> all = new ArrayList<>();
    for (RosterEntry peer : roster.peers()) {
      if (!peer.isGone()) {
        all.add(peer);
      }
    }
    int count = Math.min(all.size(), max);
    for (int i = 0; i < count && all.size() > max; i++) {
      Collections.swap(all, i, i + random.nextInt(all.size() - i));
    }
    return List.copyOf(all.subList(0, count));
  }

  private void advance(long nowNanos) {
    if (round == ROUNDS) {
      if (extended || !isSample() || Math.abs(share() - 0.5) > CLEAR) {
        finish(nowNanos);
        return;
      }
      extended = true;
      called = choose(CALLED_MORE_MAX);
      round = 0;
    }
    round++;
    if (round == ROUNDS) {
      // The majority must be reachable before the final round. If a partition heals mid-check, this
      // gives the slower nodes one more chance to answer.
      answeredEarly = share();
    }
    nextNanos = nowNanos + options.intervalNanos();
    for (RosterEntry peer : called) {
      if (!hasAnswered(peer) && !peer.isGone()) {
        gossipSender.send(peer.node.gossip(), new Frame.Call(gossipSender.speaker(), false));
      }
    }
  }

  private boolean hasAnswered(RosterEntry peer) {
    // Only an answer proves that both directions work. Over a one-way link, the minority still
    // receives the majority's verdicts.
    return peer.answered && peer.answeredNanos - startNanos >= 0;
  }

  private void finish(long nowNanos) {
    running = false;
    doubtful = false;
    for (RosterEntry peer : called) {
      peer.missedCall = !hasAnswered(peer);
      doubtful |= peer.missedCall && !peer.isGone() && peer.state != MemberState.UNREACHABLE;
    }
    double last = share();
    answered = Math.min(last, answeredEarly);
    ever = true;
    begunNanos = startNanos;
    endNanos = nowNanos;
    doubtful |= answered <= 0.5;
    if (!doubtful || (last > 0.5 && answeredEarly <= 0.5)) {
      nextNanos = nowNanos;
      pauseNanos = options.stabilityNanos();
    } else {
      // Back off during a long partition.
      nextNanos = nowNanos + pauseNanos;
      pauseNanos = Math.min(2 * pauseNanos, options.reprobeNanos());
    }
  }

  /** Fraction of called nodes that have answered, counting this node; 1 if none were called. */
  private double share() {
    int count = 0;
    for (RosterEntry peer : called) {
      count += hasAnswered(peer) ? 1 : 0;
    }
    return called.isEmpty() ? 1 : (count + 1.0) / (called.size() + 1.0);
  }
}
