package io.phial.core.member;

import io.phial.core.wire.Frame;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Finds out who is in reach, when it matters: before a silent node is given up.
 *
 * <p>An observer hears a handful of nodes, which says little about the rest: in a partition the
 * smaller side would take everybody it does not observe for reachable, and believe itself to be the
 * majority. So it calls all others (a sample in large clusters), three times one interval apart,
 * and whoever does not answer has missed the call until it is heard again.
 */
final class ReachabilityCheck {
  /** Larger clusters are sampled. */
  static final int CALLED_MAX = 64;

  /** So many when the sample does not tell, as in a partition close to even. */
  private static final int CALLED_MORE_MAX = 512;

  /** At most one sample in 50,000 is as far from a half as this on the wrong side. */
  private static final double CLEAR = 0.25;

  private static final int ROUNDS = 3;

  private final MemberOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private List<RosterEntry> called = List.of();
  private int round;
  private boolean running;
  private boolean wanted;
  private boolean ever;
  private boolean extended;

  /** Some did not answer though nobody holds them silent: ask again, ever less often. */
  private boolean doubtful;

  private long startNanos;

  /** When the last call that ended had begun. */
  private long begunNanos;

  private long endNanos;
  private long nextNanos;
  private long pauseNanos;
  private double answered = 1;
  private double answeredEarly = 1;

  ReachabilityCheck(
      MemberOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
    pauseNanos = options.stabilityNanos();
  }

  /** Somebody's fate depends on it, whose state is as old as this. */
  void want(long sinceNanos, long nowNanos) {
    wanted |= !isMajoritySince(sinceNanos, nowNanos);
  }

  /**
   * True when a call has begun at this time or later and come to its end not too long ago, and more
   * than half answered it. One that was under way does not count: its answers may be older than the
   * cut that raises the question. Being spoken to since does not count either: when a partition
   * heals, some are heard before others, and those are no reason to convict these.
   */
  boolean isMajoritySince(long nanos, long nowNanos) {
    boolean fresh = nowNanos - endNanos <= 2 * options.stabilityNanos();
    return ever && fresh && begunNanos - nanos >= 0 && answered > 0.5;
  }

  /** The share of those called that answered the last call; 1 before any. */
  double answered() {
    return answered;
  }

  /** True when the cluster is too large to call everybody. */
  boolean isSample() {
    return roster.expected() - 1 > CALLED_MAX;
  }

  /** A call of somebody, or the answer to one of this node's. */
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
      // With a majority at the last call a new question is worth a new call at once.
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
      // Who is still silent gets a last question while a majority is in reach, or the call says
      // nothing: when a partition heals during a call, some are heard before others.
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
    // To be spoken to is not enough: with a link that works in one direction only, the larger side
    // still
    // tells the smaller one what it holds of it.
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
      // In a long partition ever less often.
      nextNanos = nowNanos + pauseNanos;
      pauseNanos = Math.min(2 * pauseNanos, options.reprobeNanos());
    }
  }

  /** The share of those called that have answered, this node counted in; 1 when nobody was. */
  private double share() {
    int count = 0;
    for (RosterEntry peer : called) {
      count += hasAnswered(peer) ? 1 : 0;
    }
    return called.isEmpty() ? 1 : (count + 1.0) / (called.size() + 1.0);
  }
}
