package io.phial.membership.gossip;

import io.phial.membership.wire.Rumour;

/**
 * Keeps a node that pauses again and again UNREACHABLE until it has been steady for a while.
 *
 * <p>Only a node itself can tell a pause from lost packets, so it reports itself. A pause counts if
 * the others noticed it, which they do not when all nodes pause together. The report is a lease
 * that the node renews. It reports itself only while the others are a majority without it, because
 * they need one to take its slots and to declare another node DEAD.
 */
final class PausingNodeDetector {
  private static final int PAUSES_MIN = 3;
  private static final int STEADY_BEATS = 40;
  private static final int RENEW_BEATS = 8;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final long steadyNanos;
  private final String reason;
  private long resumedNanos;
  private boolean isUncounted;
  private int pauses;
  private boolean isPausing;
  private long reports;
  private long reportedNanos;
  private long version;

  PausingNodeDetector(
      GossipOptions options, Roster roster, GossipSender gossipSender, LocalHealth health) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.health = health;
    steadyNanos = STEADY_BEATS * options.intervalNanos();
    reason = NodeReasonText.pausing(steadyNanos);
  }

  /** True while this node reports itself. */
  boolean isPausing() {
    return isPausing;
  }

  /** Increases with each report that this node sends or accepts. */
  long version() {
    return version;
  }

  String reason() {
    return reason;
  }

  /** Notes that this node has just resumed after a pause. */
  void onResumed(long nowNanos) {
    resumedNanos = nowNanos;
    isUncounted = true;
  }

  /** Notes that other nodes declared this one UNREACHABLE or DEAD. */
  void onOwnVerdict(long nowNanos) {
    if (isUncounted && nowNanos - resumedNanos <= options.voteNanosMax()) {
      isUncounted = false;
      if (++pauses >= PAUSES_MIN && isSpare()) {
        report(true, nowNanos);
      }
    }
  }

  /** Renews or ends this node's report. */
  void onTick(long nowNanos) {
    boolean isSteady = nowNanos - resumedNanos >= steadyNanos;
    pauses = isSteady ? 0 : pauses;
    if (isPausing && (isSteady || !isSpare())) {
      report(false, nowNanos);
    } else if (isPausing && nowNanos - reportedNanos >= RENEW_BEATS * options.intervalNanos()) {
      report(true, nowNanos);
    }
  }

  private boolean isSpare() {
    long others = roster.peers().stream().filter(RosterEntry::isListedLive).count();
    return 2 * others > roster.expected()
        && others >= options.quorum()
        && health.impairment() != LocalHealth.Impairment.DEAF;
  }

  private void report(boolean pausing, long nowNanos) {
    isPausing = pausing;
    version++;
    reportedNanos = nowNanos;
    String self = gossipSender.self().id();
    gossipSender.tellAll(
        new Rumour.Lossy(self, gossipSender.incarnation(), self, ++reports, 0, pausing ? 100 : 0));
  }

  /** Handles another node's report about itself. */
  void onRumour(Rumour.Lossy report, RosterEntry subject, long nowNanos) {
    if (report.incarnation() >= subject.birth && report.sequence() > subject.pauseReports) {
      subject.pauseReports = report.sequence();
      version++;
      PeerLossState lossState = roster.watch(subject).lossState;
      lossState.pausing = report.lossPercent() > 0;
      lossState.pausingNanos = nowNanos;
      apply(subject, lossState, nowNanos);
      gossipSender.hurryOn(report);
    }
  }

  /** Ends a peer's expired lease, or applies the lease again after its return from the dead. */
  void judge(PeerObservation watch, long nowNanos) {
    PeerLossState lossState = watch.lossState;
    if (lossState.pausing) {
      lossState.pausing = nowNanos - lossState.pausingNanos < steadyNanos;
      apply(watch.peer, lossState, nowNanos);
    }
  }

  private void apply(RosterEntry subject, PeerLossState lossState, long nowNanos) {
    if (lossState.pausing) {
      roster.hold(subject, reason, nowNanos);
    } else {
      roster.release(subject, NodeReasonText.pausingNoMore(), nowNanos);
    }
  }
}
