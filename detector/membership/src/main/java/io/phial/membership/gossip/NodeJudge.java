package io.phial.membership.gossip;

import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accuses silent nodes, counts observers' votes and decides verdicts. The rules, in order:
 *
 * <ol>
 *   <li>An observer's latest vote counts for a few intervals, provided the observer is ALIVE and
 *       healthy and the vote is about the subject's current incarnation.
 *   <li>A vouch for beat q cancels accusations from observers whose last beat is older than q.
 *   <li>Any remaining accusation makes the subject SUSPECT. With none left, it is ALIVE again.
 *   <li>The subject becomes UNREACHABLE when a majority of eligible observers accuses it, and both
 *       the fused phi and the silence reach their thresholds.
 *   <li>It becomes DEAD after being UNREACHABLE for the stability time, if at least two observers
 *       still accuse it. This node must be healthy and reach a majority of the roster.
 *   <li>The stability time is skipped if the subject's port refuses all eligible observers (a
 *       majority if there are more than three). This takes at least two observers, or two refusals
 *       in a two-node cluster. The subject is DEAD immediately if it closed its connection to this
 *       node while still sending beats. Otherwise a firewall may be the cause, so this node must
 *       first reach a majority of the roster.
 *   <li>Its observers may have failed with it. So it is also DEAD if it closed its connection,
 *       answers no ping, and its port refuses. Or its predecessor on the ring, with a majority,
 *       gets no answer to a whole series of pings after the stability time.
 * </ol>
 */
final class NodeJudge {
  private static final int TINY = 3;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final MajorityTracker majority;
  private final Pinger pinger;
  private final GossipActions outbox;

  NodeJudge(
      GossipOptions options,
      Roster roster,
      GossipSender gossipSender,
      LocalHealth health,
      MajorityTracker majority,
      Pinger pinger,
      GossipActions outbox) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.health = health;
    this.majority = majority;
    this.pinger = pinger;
    this.outbox = outbox;
  }

  /** Casts this node's vote on a subject, then evaluates all votes. */
  void judge(RosterEntry subject, long nowNanos) {
    PeerObservation watch = subject.watch;
    if (watch == null || subject.isGone() || isCalm(subject, watch, nowNanos)) {
      return;
    }
    if (subject.observed) {
      long sinceNanos = nowNanos - options.suspectSilenceNanosMin();
      if (watch.silenceNanos(sinceNanos) >= 0
          && subject.confirmedNanos - sinceNanos <= 0
          && !watch.isVouchedFor()) {
        pinger.ping(subject, nowNanos);
      }
      state(subject, watch, nowNanos);
    }
    decide(subject, watch, nowNanos);
  }

  /** Looks for proof that the peers which answer no ping are DEAD. */
  void judgeUnanswered(long nowNanos) {
    for (RosterEntry peer : pinger.pinged()) {
      // A tolerated pause must not hide a crash.
      if (peer.hasClosed || (peer.pings > Pinger.LOST_PINGS && peer.isListedLive())) {
        probe(peer, nowNanos);
      }
      boolean wasOnTrial = peer.isOnTrial;
      peer.isOnTrial =
          peer.isPinged
              && peer.listed == PeerState.UNREACHABLE
              && pinger.isBeforeSuccessor(peer)
              && nowNanos - peer.listedNanos >= options.stabilityNanos()
              && !isLossy(peer, nowNanos)
              && !health.isImpaired()
              && majority.isHeld(nowNanos);
      if (peer.isOnTrial && !wasOnTrial) {
        peer.pings = 0;
      } else if (peer.isOnTrial
          && peer.pings > Pinger.LOST_PINGS
          && majority.isProvenWithout(peer, nowNanos)) {
        declareDead(
            peer,
            AccusationKind.SILENCE,
            NodeReasonText.givenUp(nowNanos - peer.listedNanos),
            nowNanos);
      }
    }
  }

  /** Loss alone never makes a node DEAD. */
  private boolean isLossy(RosterEntry peer, long nowNanos) {
    return peer.isLossyOnly()
        || (peer.health == LocalHealth.Impairment.LOSSY.code
            && nowNanos - peer.heardNanos < options.voteNanosMax());
  }

  /** Declares a peer DEAD without its observers, and tells all nodes. */
  void declareDead(RosterEntry peer, AccusationKind evidence, String reason, long nowNanos) {
    peer.evidence = evidence;
    roster.move(peer, PeerState.DEAD, peer.fusedPhi, reason, nowNanos);
    gossipSender.tellAll(RumourHandler.gone(peer));
  }

  /** Fast path for each tick: beats are arriving and there are no votes. */
  private boolean isCalm(RosterEntry subject, PeerObservation watch, long nowNanos) {
    if (!watch.votes.isEmpty() || subject.state == PeerState.SUSPECT) {
      return false;
    }
    return !subject.observed
        || (subject.state == PeerState.ALIVE
            && watch.silenceNanos(nowNanos) < options.suspectSilenceNanosMin());
  }

  private void state(RosterEntry subject, PeerObservation watch, long nowNanos) {
    String self = gossipSender.self().id();
    ObserverVote own = watch.votes.get(self);
    if (own != null && own.isRefused() && nowNanos - own.atNanos() <= options.voteNanosMax()) {
      accuse(
          subject,
          watch,
          AccusationKind.REFUSED,
          Math.max(own.phi(), subject.phi(nowNanos)),
          nowNanos);
      return;
    }
    // A beat that is only late must not count as missing.
    long due = nowNanos - options.latenessNanosMax();
    double phi = subject.phi(due);
    boolean silent =
        phi >= options.suspectPhi()
            && subject.silenceNanos(due) >= options.suspectSilenceNanosMin();
    if (silent && health.mayAccuse(subject, nowNanos)) {
      watch.votes.put(
          self,
          new ObserverVote(
              AccusationKind.SILENCE, subject.incarnation, phi, watch.sequence, nowNanos));
      accuse(subject, watch, AccusationKind.SILENCE, phi, nowNanos);
    } else if (own != null) {
      withdraw(subject);
    }
  }

  /** Withdraws this node's accusation. */
  void withdraw(RosterEntry subject) {
    PeerObservation watch = roster.watch(subject);
    watch.votes.remove(gossipSender.self().id());
    watch.accused = false;
    watch.accusations = 0;
    watch.refusals = 0;
  }

  private void accuse(
      RosterEntry subject, PeerObservation watch, AccusationKind kind, double phi, long nowNanos) {
    boolean vouched = watch.isVouchedFor();
    if (!isDue(watch, phi, vouched, nowNanos)) {
      return;
    }
    watch.accused = true;
    watch.accusedNanos = nowNanos;
    watch.accusedPhi = phi;
    watch.accusations++;
    Rumour accusation =
        new Rumour.Accusation(
            subject.id(),
            subject.incarnation,
            gossipSender.self().id(),
            kind,
            phi,
            watch.sequence,
            Math.max(0, subject.silenceNanos(nowNanos)) / 1_000_000);
    // Notify the subject first so that it can refute, unless another observer vouches for it.
    if (!vouched) {
      gossipSender.tell(subject.node.gossip(), accusation);
    }
    toOtherObservers(subject, accusation);
    if (!vouched) {
      probe(subject, nowNanos);
    }
  }

  private boolean isDue(PeerObservation watch, double phi, boolean vouched, long nowNanos) {
    if (!watch.accused) {
      return true;
    }
    if (phi >= watch.accusedPhi + 1 && watch.accusedPhi < options.observerPhiMax()) {
      return true;
    }
    int pause = vouched ? 5 : watch.accusations == 1 ? 1 : 2;
    return nowNanos - watch.accusedNanos >= pause * options.intervalNanos();
  }

  void toOtherObservers(RosterEntry subject, Rumour rumour) {
    for (RosterEntry observer : roster.observersOf(subject)) {
      if (observer != roster.self()) {
        gossipSender.tell(observer.node.gossip(), rumour);
      }
    }
  }

  /** Probes the subject's port, at most once per interval. */
  void probe(RosterEntry subject, long nowNanos) {
    PeerObservation watch = roster.watch(subject);
    if (watch.probed && nowNanos - watch.probedNanos < options.intervalNanos()) {
      return;
    }
    watch.probed = true;
    watch.probedNanos = nowNanos;
    outbox.probe(subject.id(), subject.node.gossip());
  }

  /** Votes against the subject immediately, because its host or a firewall refused a probe. */
  void onRefused(RosterEntry subject, long nowNanos) {
    PeerObservation watch = roster.watch(subject);
    watch.refusals++;
    watch.votes.put(
        gossipSender.self().id(),
        new ObserverVote(
            AccusationKind.REFUSED,
            subject.incarnation,
            options.unreachablePhi(),
            watch.sequence,
            nowNanos));
    // The first refusal is new evidence, so report it immediately.
    watch.accused = watch.accused && watch.refusals > 1;
    if (roster.expected() == 2 && watch.refusals == 1) {
      outbox.probe(subject.id(), subject.node.gossip());
    }
    judge(subject, nowNanos);
  }

  private void decide(RosterEntry subject, PeerObservation watch, long nowNanos) {
    Tally tally = tally(subject, watch, nowNanos);
    if (tally.names.isEmpty()) {
      if (tally.voucher == null && health.isImpaired()) {
        // The accusation was withdrawn because this node is impaired, not because the subject
        // recovered.
        return;
      }
      if (subject.state == PeerState.SUSPECT
          || (subject.state == PeerState.UNREACHABLE && tally.voucher != null)) {
        String reason =
            NodeReasonText.acquitted(subject, tally.voucher, gossipSender.self().id(), nowNanos);
        roster.clearSuspicion(subject, tally.phi, reason, nowNanos);
      }
      return;
    }
    subject.fusedPhi = (float) tally.phi;
    if (isGoneForSure(subject, watch, tally, nowNanos)) {
      convict(subject, PeerState.DEAD, tally, nowNanos);
    } else if (subject.state == PeerState.UNREACHABLE) {
      if (watch.lossState.sole) {
        if (isUnreachable(subject, tally, nowNanos)) {
          // The lossy subject is now silent too, so the stability time before DEAD starts here.
          watch.lossState.sole = false;
          subject.stateNanos = nowNanos;
        }
      } else if (isOverdue(subject, tally, nowNanos)) {
        convict(subject, PeerState.DEAD, tally, nowNanos);
      }
    } else if (isUnreachable(subject, tally, nowNanos)) {
      convict(subject, PeerState.UNREACHABLE, tally, nowNanos);
    } else if (subject.state == PeerState.ALIVE) {
      String reason = NodeReasonText.accused(options, subject, tally, nowNanos);
      roster.move(subject, PeerState.SUSPECT, tally.phi, reason, nowNanos);
    }
  }

  private boolean isGoneForSure(
      RosterEntry subject, PeerObservation watch, Tally tally, long nowNanos) {
    boolean enough = tally.refused >= 2 || (roster.expected() == 2 && watch.refusals >= 2);
    if (!enough || tally.refused < tally.neededRefused()) {
      return false;
    }
    // Only an accepted probe and an answer together disprove the close. The port of a dying process
    // may accept one more probe, and its last answer may arrive after the close.
    boolean isDisproved =
        watch.accepted && watch.acceptedNanos - watch.closedNanos >= 0 && !subject.hasClosed;
    boolean ended =
        watch.closed && !isDisproved && nowNanos - watch.closedNanos <= options.voteNanosMax();
    boolean heldSilent = subject.state == PeerState.UNREACHABLE && !watch.lossState.sole;
    return ended || (heldSilent && majority.isProvenWithout(subject, nowNanos));
  }

  private boolean isUnreachable(RosterEntry subject, Tally tally, long nowNanos) {
    return tally.names.size() >= tally.needed()
        && tally.phi >= options.unreachablePhi()
        && subject.observed
        && (tally.refused == tally.names.size()
            || subject.silenceNanos(nowNanos) >= options.unreachableSilenceNanosMin());
  }

  private boolean isOverdue(RosterEntry subject, Tally tally, long nowNanos) {
    return tally.names.size() >= Math.max(2, tally.needed())
        && tally.phi >= options.unreachablePhi()
        && subject.observed
        && !health.isImpaired()
        && majority.isProvenWithout(subject, nowNanos)
        && nowNanos - subject.stateNanos >= options.stabilityNanos()
        && subject.silenceNanos(nowNanos) >= options.deadSilenceNanosMin();
  }

  private void convict(RosterEntry subject, PeerState to, Tally tally, long nowNanos) {
    String reason = NodeReasonText.convicted(options, subject, tally, nowNanos);
    Rumour verdict =
        new Rumour.Verdict(
            subject.id(),
            subject.incarnation,
            to == PeerState.DEAD ? GossipedNodeState.DEAD : GossipedNodeState.UNREACHABLE,
            tally.phi,
            tally.names.size(),
            tally.kind(),
            Math.max(0, subject.silenceNanos(nowNanos)) / 1_000_000);
    subject.evidence = tally.kind();
    gossipSender.tell(subject.node.gossip(), verdict);
    gossipSender.tellAll(verdict);
    roster.move(subject, to, tally.phi, reason, nowNanos);
  }

  /** The counted votes against a subject. */
  static final class Tally {
    final List<String> names = new ArrayList<>();
    int eligible;
    int refused;
    double phi;
    @Nullable String voucher;

    int needed() {
      return NodeJudge.needed(eligible);
    }

    int neededRefused() {
      return eligible <= TINY ? Math.max(1, eligible) : eligible / 2 + 1;
    }

    AccusationKind kind() {
      return refused > 0 ? AccusationKind.REFUSED : AccusationKind.SILENCE;
    }
  }

  private Tally tally(RosterEntry subject, PeerObservation watch, long nowNanos) {
    watch.votes.values().removeIf(v -> nowNanos - v.atNanos() > options.voteNanosMax());
    Tally tally = new Tally();
    long vouched = vouched(subject, watch, tally, nowNanos);
    List<ObserverVote> standing = new ArrayList<>();
    for (RosterEntry observer : roster.observersOf(subject)) {
      String id = observer.id();
      ObserverVote vote = watch.votes.get(id);
      if (!isEligible(observer, vote)) {
        continue;
      }
      tally.eligible++;
      boolean stands = vote != null && !vote.isVouch() && vote.sequence() >= vouched;
      if (stands && vote != null && vote.incarnation() >= subject.incarnation) {
        tally.names.add(id);
        standing.add(vote);
      }
    }
    for (ObserverVote vote : standing) {
      tally.refused += vote.isRefused() ? 1 : 0;
      tally.phi += weight(vote, tally.eligible);
    }
    return tally;
  }

  private double weight(ObserverVote vote, int eligible) {
    if (vote.isRefused()) {
      return options.unreachablePhi();
    }
    return eligible >= 2 ? Math.min(vote.phi(), options.observerPhiMax()) : vote.phi();
  }

  /** The highest sequence number that an observer vouches for, or -1 if none. */
  private long vouched(RosterEntry subject, PeerObservation watch, Tally tally, long nowNanos) {
    String self = gossipSender.self().id();
    long best = -1;
    boolean hears = subject.observed && watch.beats > 0 && !watch.votes.containsKey(self);
    if (hears && subject.phi(nowNanos) < options.suspectPhi()) {
      best = watch.sequence;
      tally.voucher = self;
    }
    for (var entry : watch.votes.entrySet()) {
      ObserverVote vote = entry.getValue();
      // Sequence numbers continue across a process's incarnations, so a vouch survives a
      // refutation.
      boolean better = vote.isVouch() && vote.sequence() > best;
      RosterEntry observer = better ? roster.get(entry.getKey()) : null;
      if (observer != null && isEligible(observer, vote)) {
        best = vote.sequence();
        tally.voucher = entry.getKey();
      }
    }
    return best;
  }

  /** Returns the quorum for this number of eligible observers. */
  static int needed(int eligible) {
    return eligible <= 2 ? Math.max(1, eligible) : eligible / 2 + 1;
  }

  /** True if this observer's vote counts. */
  boolean isEligible(RosterEntry observer) {
    return isEligible(observer, null);
  }

  private boolean isEligible(RosterEntry observer, @Nullable ObserverVote vote) {
    if (observer == roster.self()) {
      return !health.isImpaired() || (vote != null && vote.isRefused());
    }
    return observer.state == PeerState.ALIVE
        && observer.health == 0
        && !observer.isLost
        && observer.pings <= Pinger.OVERDUE_PINGS;
  }
}
