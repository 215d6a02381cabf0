package io.phial.membership.gossip;

import io.phial.membership.wire.Frame;
import io.phial.membership.wire.Rumour;

/**
 * Detects nodes that are alive but lose most of their beats.
 *
 * <p>Judged by silence alone, such a node would flap between UNREACHABLE and ALIVE. Observers
 * therefore report heavy loss to each other. If a majority (at least two) agrees, the node stays
 * UNREACHABLE until most of its beats arrive again. Loss alone never makes a node DEAD. The verdict
 * is a lease that expires unless the observers renew it.
 *
 * <p>A single beat or a refutation does not clear the verdict. Compare Rapid (Suresh et al. 2018,
 * section 4.1), whose observers count the fraction of failed probes.
 */
final class LossyPeerDetector {
  private static final int STATE_BEATS = 4;
  private static final int CONFIRM_BEATS = 16;
  private static final int LEASE_BEATS = 60;
  private static final int CALLERS_MIN = 2;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final NodeJudge judge;

  LossyPeerDetector(
      GossipOptions options,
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

  /** Reports the loss this node sees for a subject, then evaluates all observers' reports. */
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
      // The delay allows for reports that other observers have counted but that are still in
      // flight.
      gossipSender.tellAll(rumour(subject, watch, Math.max(1, eligible), 0));
      end(subject, watch, NodeReasonText.lossyNoMore(percent(lossState)), nowNanos);
    }
  }

  /** The locally measured loss in percent. At least 1, because 0 signals recovery. */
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
    roster.hold(subject, reason, nowNanos);
  }

  private void end(RosterEntry subject, PeerObservation watch, String reason, long nowNanos) {
    watch.lossState.agreed = false;
    roster.release(subject, reason, nowNanos);
  }

  /** Handles another node's loss report about a subject. */
  void onRumour(Frame.SenderId by, Rumour.Lossy rumour, RosterEntry subject, long nowNanos) {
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
    // If loss and recovery are reported for the same beat, recovery wins.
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
