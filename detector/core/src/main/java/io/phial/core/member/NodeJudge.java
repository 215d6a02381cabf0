package io.phial.core.member;

import io.phial.core.wire.AccusationKind;
import io.phial.core.wire.GossipedNodeState;
import io.phial.core.wire.Rumour;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accuses, counts what observers say of a subject, and convicts. The rules, in order:
 *
 * <ol>
 *   <li>The newest statement of an observer counts, for a few intervals, if the observer itself is
 *       ALIVE and healthy and the statement is about the subject's present incarnation.
 *   <li>A vouch with beat q voids accusations by those who heard nothing after an earlier beat.
 *   <li>Any accusation that stands makes SUSPECT; none left makes ALIVE again.
 *   <li>A majority of the eligible observers (both of two, one only if there is but one), with a
 *       fused phi past the threshold and a silence past the minimum, makes UNREACHABLE.
 *   <li>UNREACHABLE for the stability time, still accused by two or more, with a majority of the
 *       roster in reach and this node healthy, makes DEAD.
 *   <li>Refused ports at all eligible observers (a majority if there are more than three) make DEAD
 *       without the stability time; at least two, except in a cluster of two nodes, where one
 *       observer must be refused twice. At once when its connection to this node was closed while
 *       it still beat. Otherwise a firewall between both may be what refuses: then it takes a
 *       majority of the roster in reach, as with silence.
 * </ol>
 */
final class NodeJudge {
  private static final int TINY = 3;

  private final MemberOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final ReachableShare reach;
  private final MembershipActions outbox;

  NodeJudge(
      MemberOptions options,
      Roster roster,
      GossipSender gossipSender,
      LocalHealth health,
      ReachableShare reach,
      MembershipActions outbox) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.health = health;
    this.reach = reach;
    this.outbox = outbox;
  }

  /** Says what this node itself thinks of a subject, then decides on what all say. */
  void judge(RosterEntry subject, long nowNanos) {
    PeerObservation watch = subject.watch;
    if (watch == null || subject.isGone() || isCalm(subject, watch, nowNanos)) {
      return;
    }
    if (subject.observed) {
      state(subject, watch, nowNanos);
    }
    decide(subject, watch, nowNanos);
  }

  /** The usual case, at every tick: it beats and nobody says anything. */
  private boolean isCalm(RosterEntry subject, PeerObservation watch, long nowNanos) {
    if (!watch.votes.isEmpty() || subject.state == MemberState.SUSPECT) {
      return false;
    }
    return !subject.observed
        || (subject.state == MemberState.ALIVE
            && watch.silenceNanos(nowNanos) < options.suspectSilenceNanosMin());
  }

  private void state(RosterEntry subject, PeerObservation watch, long nowNanos) {
    String self = gossipSender.self().id();
    ObserverVote own = watch.votes.get(self);
    if (own != null && own.isRefused() && nowNanos - own.atNanos() <= options.voteNanosMax()) {
      doubt(subject, watch, nowNanos);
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
      doubt(subject, watch, nowNanos);
      accuse(subject, watch, AccusationKind.SILENCE, phi, nowNanos);
    } else if (own != null) {
      withdraw(subject);
    }
  }

  /** This node has nothing against the subject any more. */
  void withdraw(RosterEntry subject) {
    PeerObservation watch = roster.watch(subject);
    watch.votes.remove(gossipSender.self().id());
    watch.accused = false;
    watch.accusations = 0;
    watch.refusals = 0;
  }

  /** A silence that nobody explains: find out who is in reach at all. */
  private void doubt(RosterEntry subject, PeerObservation watch, long nowNanos) {
    long patience = options.unreachableSilenceNanosMin() + 2 * options.intervalNanos();
    boolean late = watch.silenceNanos(nowNanos) >= patience;
    boolean held = subject.state == MemberState.UNREACHABLE && !watch.lossState.sole;
    if (held || (late && !watch.isVouchedFor())) {
      reach.want(subject.stateNanos, nowNanos);
    }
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
    // The accused is told first, so that it can defend itself; if others hear it, no need.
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

  /** Tries the subject's port, not more often than once per interval. */
  void probe(RosterEntry subject, long nowNanos) {
    PeerObservation watch = roster.watch(subject);
    if (watch.probed && nowNanos - watch.probedNanos < options.intervalNanos()) {
      return;
    }
    watch.probed = true;
    watch.probedNanos = nowNanos;
    outbox.probe(subject.id(), subject.node.gossip());
  }

  /** Nobody listens there, says the host or a firewall: a vote that needs no patience. */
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
    // A new kind of evidence is told at once.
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
        // Its own word is withdrawn because this node is ill, not because the subject is well.
        return;
      }
      if (subject.state == MemberState.SUSPECT
          || (subject.state == MemberState.UNREACHABLE && tally.voucher != null)) {
        String reason =
            NodeReasonText.acquitted(subject, tally.voucher, gossipSender.self().id(), nowNanos);
        roster.relent(subject, tally.phi, reason, nowNanos);
      }
      return;
    }
    subject.fusedPhi = (float) tally.phi;
    if (isGoneForSure(subject, watch, tally, nowNanos)) {
      convict(subject, MemberState.DEAD, tally, nowNanos);
    } else if (subject.state == MemberState.UNREACHABLE) {
      if (watch.lossState.sole) {
        if (isUnreachable(subject, tally, nowNanos)) {
          // Hard to reach, and now silent too: from here on it may die of it.
          watch.lossState.sole = false;
          subject.stateNanos = nowNanos;
        }
      } else if (isOverdue(subject, tally, nowNanos)) {
        convict(subject, MemberState.DEAD, tally, nowNanos);
      }
    } else if (isUnreachable(subject, tally, nowNanos)) {
      convict(subject, MemberState.UNREACHABLE, tally, nowNanos);
    } else if (subject.state == MemberState.ALIVE) {
      String reason = NodeReasonText.accused(options, subject, tally, nowNanos);
      roster.move(subject, MemberState.SUSPECT, tally.phi, reason, nowNanos);
    }
  }

  private boolean isGoneForSure(
      RosterEntry subject, PeerObservation watch, Tally tally, long nowNanos) {
    boolean enough = tally.refused >= 2 || (roster.expected() == 2 && watch.refusals >= 2);
    if (!enough || tally.refused < tally.neededRefused()) {
      return false;
    }
    boolean ended = watch.closed && nowNanos - watch.closedNanos <= options.voteNanosMax();
    boolean heldSilent = subject.state == MemberState.UNREACHABLE && !watch.lossState.sole;
    return ended || (heldSilent && reach.isMajoritySince(subject.stateNanos, nowNanos));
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
        && nowNanos - subject.stateNanos >= options.stabilityNanos()
        && subject.silenceNanos(nowNanos) >= options.deadSilenceNanosMin()
        && !health.isImpaired()
        && reach.isMajoritySince(subject.stateNanos, nowNanos);
  }

  private void convict(RosterEntry subject, MemberState to, Tally tally, long nowNanos) {
    String reason = NodeReasonText.convicted(options, subject, tally, nowNanos);
    Rumour verdict =
        new Rumour.Verdict(
            subject.id(),
            subject.incarnation,
            to == MemberState.DEAD ? GossipedNodeState.DEAD : GossipedNodeState.UNREACHABLE,
            tally.phi,
            tally.names.size(),
            tally.kind(),
            Math.max(0, subject.silenceNanos(nowNanos)) / 1_000_000);
    subject.evidence = tally.kind();
    gossipSender.tell(subject.node.gossip(), verdict);
    gossipSender.tellAll(verdict);
    roster.move(subject, to, tally.phi, reason, nowNanos);
  }

  /** What stands against a subject. */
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

  /** The newest beat that anyone who does not accuse has heard; -1 for none. */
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
      // Sequences go on through incarnations of one birth, so a vouch outlives a refutation.
      boolean better = vote.isVouch() && vote.sequence() > best;
      RosterEntry observer = better ? roster.get(entry.getKey()) : null;
      if (observer != null && isEligible(observer, vote)) {
        best = vote.sequence();
        tally.voucher = entry.getKey();
      }
    }
    return best;
  }

  /** How many of so many observers must agree. */
  static int needed(int eligible) {
    return eligible <= 2 ? Math.max(1, eligible) : eligible / 2 + 1;
  }

  /** True when the word of this observer counts. */
  boolean isEligible(RosterEntry observer) {
    return isEligible(observer, null);
  }

  private boolean isEligible(RosterEntry observer, @Nullable ObserverVote vote) {
    if (observer == roster.self()) {
      return !health.isImpaired() || (vote != null && vote.isRefused());
    }
    return observer.state == MemberState.ALIVE && observer.health == 0 && !observer.missedCall;
  }
}
