package io.phial.core.member;

import io.phial.core.wire.Frame;
import io.phial.core.wire.Rumour;

/**
 * Finds nodes that live but are hard to reach. A node that loses four beats of five is silent for
 * seconds and then heard again, so silence alone would call it UNREACHABLE and ALIVE in turn.
 * Observers therefore tell each other when most of its beats get lost, and a majority of them, two
 * at least, makes it UNREACHABLE until most of its beats arrive again. Never DEAD: that takes
 * silence. What they agree on is said again while it lasts, and forgotten when nobody says it.
 *
 * <p>A single beat or a refutation does not end it (compare Rapid, Suresh et al. 2018, section 4.1,
 * whose observers count a share of failed probes).
 */
final class LossyPeerDetector {
  private static final int STATE_BEATS = 4;
  private static final int CONFIRM_BEATS = 16;
  private static final int LEASE_BEATS = 60;
  private static final int CALLERS_MIN = 2;

  private final MemberOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final NodeJudge judge;

  LossyPeerDetector(
      MemberOptions options,
      Roster roster,
      GossipSender gossipSender,
      LocalHealth health,
      NodeJudge judge) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.health = health;
    this.judge = judge;
  }

  /** Says what this node itself thinks of a subject's losses, then decides on what all say. */
  void judge(RosterEntry subject, long nowNanos) {
    PeerObservation watch = subject.watch;
    if (watch == null || subject.isGone() || watch.lossState.isQuiet()) {
      return;
    }
    PeerLossState lossState = watch.lossState;
    if (subject.observed && !health.isImpaired()) {
      state(subject, watch, nowNanos);
      decide(subject, watch, nowNanos);
    }
    boolean forgotten = nowNanos - lossState.confirmedNanos > LEASE_BEATS * options.intervalNanos();
    if (lossState.agreed && forgotten) {
      end(subject, watch, NodeReasonText.lossyForgotten(), nowNanos);
    }
  }

  private void state(RosterEntry subject, PeerObservation watch, long nowNanos) {
    PeerLossState lossState = watch.lossState;
    String self = gossipSender.self().id();
    lossState.callers.values().removeIf(at -> nowNanos - at > options.voteNanosMax());
    if (lossState.lossy) {
      lossState.callers.put(self, nowNanos);
      if (!lossState.told
          || nowNanos - lossState.toldNanos >= STATE_BEATS * options.intervalNanos()) {
        lossState.told = true;
        lossState.toldNanos = nowNanos;
        judge.toOtherObservers(subject, rumour(subject, watch, 0, percent(lossState)));
      }
    } else if (lossState.told) {
      lossState.told = false;
      lossState.callers.remove(self);
      judge.toOtherObservers(subject, rumour(subject, watch, 0, 0));
    }
  }

  private void decide(RosterEntry subject, PeerObservation watch, long nowNanos) {
    PeerLossState lossState = watch.lossState;
    int eligible = 0;
    int callers = 0;
    for (RosterEntry observer : roster.observersOf(subject)) {
      if (judge.isEligible(observer)) {
        eligible++;
        callers += lossState.callers.containsKey(observer.id()) ? 1 : 0;
      }
    }
    boolean enough = callers >= Math.max(CALLERS_MIN, NodeJudge.needed(eligible));
    long sinceNanos = nowNanos - lossState.confirmedNanos;
    if (enough && (!lossState.agreed || sinceNanos >= CONFIRM_BEATS * options.intervalNanos())) {
      Rumour agreed = rumour(subject, watch, callers, percent(lossState));
      begin(subject, watch, NodeReasonText.lossy(percent(lossState), callers, eligible), nowNanos);
      gossipSender.tellAll(agreed);
    } else if (!enough && lossState.agreed && sinceNanos >= STATE_BEATS * options.intervalNanos()) {
      // Not at once: others may have counted words that are still on their way to here.
      gossipSender.tellAll(rumour(subject, watch, Math.max(1, eligible), 0));
      end(subject, watch, NodeReasonText.lossyNoMore(percent(lossState)), nowNanos);
    }
  }

  /** The share lost here; at least 1, as 0 means that it is over. */
  private static int percent(PeerLossState lossState) {
    return Math.max(1, (int) Math.round(100 * lossState.loss));
  }

  private Rumour.Lossy rumour(
      RosterEntry subject, PeerObservation watch, int observers, int lossPercent) {
    watch.lossState.sequence = Math.max(watch.lossState.sequence, watch.sequence);
    return new Rumour.Lossy(
        subject.id(),
        subject.incarnation,
        gossipSender.self().id(),
        Math.max(0, watch.lossState.sequence),
        observers,
        lossPercent);
  }

  private void begin(RosterEntry subject, PeerObservation watch, String reason, long nowNanos) {
    PeerLossState lossState = watch.lossState;
    lossState.agreed = true;
    lossState.confirmedNanos = nowNanos;
    if (subject.state == MemberState.ALIVE || subject.state == MemberState.SUSPECT) {
      lossState.sole = true;
      roster.move(subject, MemberState.UNREACHABLE, 0, reason, nowNanos);
    }
  }

  private void end(RosterEntry subject, PeerObservation watch, String reason, long nowNanos) {
    PeerLossState lossState = watch.lossState;
    lossState.agreed = false;
    if (lossState.sole) {
      lossState.sole = false;
      roster.move(subject, MemberState.ALIVE, 0, reason, nowNanos);
    }
  }

  /** Takes what somebody says of a subject's losses. */
  void onRumour(Frame.Speaker by, Rumour.Lossy rumour, RosterEntry subject, long nowNanos) {
    if (subject.isGone() || rumour.incarnation() < subject.birth) {
      return;
    }
    PeerObservation watch = roster.watch(subject);
    PeerLossState lossState = watch.lossState;
    if (rumour.observers() == 0) {
      if (rumour.observer().equals(by.id())) {
        onCall(rumour, lossState, nowNanos);
      }
      return;
    }
    boolean over = rumour.lossPercent() == 0;
    // Of the same beat both may be said; then it is over.
    boolean newer =
        rumour.sequence() > lossState.sequence
            || (rumour.sequence() == lossState.sequence && over && lossState.agreed);
    if (!newer) {
      return;
    }
    lossState.sequence = rumour.sequence();
    if (over) {
      end(subject, watch, NodeReasonText.lossyNoMore(by.id()), nowNanos);
    } else {
      begin(subject, watch, NodeReasonText.lossy(rumour, by.id()), nowNanos);
    }
    gossipSender.hurryOn(rumour);
  }

  private void onCall(Rumour.Lossy rumour, PeerLossState lossState, long nowNanos) {
    if (rumour.lossPercent() == 0) {
      lossState.callers.remove(rumour.observer());
    } else if (lossState.callers.size() < options.votesMax()) {
      lossState.callers.put(rumour.observer(), nowNanos);
    }
  }
}
