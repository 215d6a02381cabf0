package io.phial.membership.gossip;

import io.phial.common.Nanos;
import java.util.List;

/** Decides from recent round trips whether this node reaches a majority. */
final class MajorityTracker {
  /** When a partition heals, some nodes answer first. The others get this long to follow. */
  private static final int SETTLE_BEATS = 3;

  private static final int DEAD_COUNTS_BEATS = 60;

  private final GossipOptions options;
  private final Roster roster;
  private final Pinger pinger;

  MajorityTracker(GossipOptions options, Roster roster, Pinger pinger) {
    this.options = options;
    this.roster = roster;
    this.pinger = pinger;
  }

  /**
   * True if this node and the peers in its reach are the fixed quorum. Without one, they must be
   * more than half of the listed nodes that are neither DEAD nor LEFT.
   */
  boolean isHeld(long nowNanos) {
    int reached = 1;
    int expected = 1;
    List<RosterEntry> all = roster.all();
    for (int i = 1; i < all.size(); i++) {
      RosterEntry peer = all.get(i);
      reached += isInReach(peer, nowNanos) ? 1 : 0;
      expected += peer.isListedLive() || peer.listed == PeerState.UNREACHABLE ? 1 : 0;
    }
    return isEnough(reached, expected);
  }

  private boolean isEnough(long reached, int expected) {
    return options.quorum() > 0 ? reached >= options.quorum() : 2 * reached > expected;
  }

  private boolean isInReach(RosterEntry peer, long nowNanos) {
    if (!peer.isListedLive() || peer.hasMissed(Pinger.OVERDUE_PINGS, options, nowNanos)) {
      return false;
    }
    // If its beats are missing too, one ping without an answer is enough.
    return peer.pings <= 1
        || peer.silenceNanos(nowNanos) <= options.unreachableSilenceNanosMin()
        || roster.watch(peer).isVouchedFor();
  }

  /**
   * True if a majority has answered since a subject was listed as UNREACHABLE, and it has not.
   * Earlier answers may be from before a partition. Call it on every tick; it asks for the answers.
   */
  boolean isProvenWithout(RosterEntry subject, long nowNanos) {
    PeerObservation watch = roster.watch(subject);
    boolean mayBe = subject.listed == PeerState.UNREACHABLE && subject.isPinged && isHeld(nowNanos);
    long sinceNanos = Nanos.later(subject.listedNanos, nowNanos - options.voteNanosMax());
    long answers =
        mayBe
            ? 1
                + roster.peers().stream()
                    .filter(peer -> !peer.isGone() && peer.hasAnsweredSince(sinceNanos))
                    .count()
            : 0;
    boolean isProven =
        answers > 1 && isEnough(answers, roster.expected() + latelyDead(subject, nowNanos));
    if (!isProven
        || !watch.hasMajority
        || nowNanos - watch.countedNanos > options.intervalNanos()) {
      watch.majorityNanos = nowNanos;
    }
    watch.hasMajority = isProven;
    watch.countedNanos = nowNanos;
    if (mayBe && !isProven) {
      pinger.pingAllUnlessBusy(nowNanos);
    }
    return nowNanos - watch.majorityNanos >= SETTLE_BEATS * options.intervalNanos();
  }

  /**
   * DEAD nodes still count for a while, or a cut that moves would halve the majority. That delays
   * no verdict for longer than the same time.
   */
  private int latelyDead(RosterEntry subject, long nowNanos) {
    long sinceNanos = nowNanos - DEAD_COUNTS_BEATS * options.intervalNanos();
    return subject.listedNanos - sinceNanos < 0
        ? 0
        : (int)
            roster.peers().stream()
                .filter(peer -> peer.state == PeerState.DEAD && peer.stateNanos - sinceNanos > 0)
                .filter(roster::holdsAddress)
                .count();
  }
}
