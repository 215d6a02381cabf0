package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import io.phial.membership.wire.Rumour;
import org.jspecify.annotations.Nullable;

/** Applies incoming rumours: joins, refutations, verdicts, accusations and vouches. */
final class RumourHandler {
  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final NodeJudge judge;
  private final LossyPeerDetector lossyPeers;
  private final PausingNodeDetector pauses;
  private final GossipActions outbox;
  private long deadIncarnation = -1;
  private long twinsRefuted;

  RumourHandler(
      GossipOptions options,
      Roster roster,
      GossipSender gossipSender,
      NodeJudge judge,
      LossyPeerDetector lossyPeers,
      PausingNodeDetector pauses,
      GossipActions outbox) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.judge = judge;
    this.lossyPeers = lossyPeers;
    this.pauses = pauses;
    this.outbox = outbox;
  }

  void onRumour(Frame.SenderId by, Endpoint from, Rumour rumour, long nowNanos) {
    if (rumour instanceof Rumour.Alive alive) {
      onAlive(alive.node(), alive.birth(), alive.incarnation(), nowNanos);
    } else if (rumour.subject().equals(gossipSender.self().id())) {
      onOwn(rumour, from);
      if (rumour instanceof Rumour.Verdict) {
        pauses.onOwnVerdict(nowNanos);
      }
    } else {
      RosterEntry subject = roster.get(rumour.subject());
      if (subject != null) {
        onOther(by, from, rumour, subject, nowNanos);
      }
    }
  }

  /** Merges an entry from another node's roster. */
  void onState(Frame.SenderId by, RosterSyncEntry state, long nowNanos) {
    boolean gone =
        state.standing() == GossipedNodeState.DEAD || state.standing() == GossipedNodeState.LEFT;
    String id = state.node().id();
    if (id.equals(gossipSender.self().id())) {
      onOwnState(state, gone);
    } else if (!gone && roster.get(id) == null) {
      // Other nodes already have these entries, and a rumour for each would fill every beat.
      meet(state.node(), state.birth(), state.incarnation(), false, nowNanos);
    } else if (!gone) {
      RosterEntry peer = onAlive(state.node(), state.birth(), state.incarnation(), nowNanos);
      if (peer != null && state.standing() == GossipedNodeState.UNREACHABLE) {
        roster.doubt(peer, nowNanos);
      }
    } else if (roster.get(id) == null) {
      rememberGone(by, state, nowNanos);
    } else {
      Rumour.Verdict verdict =
          new Rumour.Verdict(id, state.incarnation(), state.standing(), 0, 0, state.evidence(), 0);
      onRumour(by, state.node().gossip(), verdict, nowNanos);
    }
  }

  /**
   * Records an unknown node that is already gone, so that it can be retried. Publishes no event.
   */
  private void rememberGone(Frame.SenderId by, RosterSyncEntry state, long nowNanos) {
    if (roster.gone() >= GossipOptions.GONE_MAX) {
      // Second-hand entries must not evict first-hand ones.
      return;
    }
    RosterEntry peer = roster.add(state.node(), state.birth(), state.incarnation(), nowNanos);
    if (peer != null) {
      PeerState as = state.standing() == GossipedNodeState.DEAD ? PeerState.DEAD : PeerState.LEFT;
      roster.markGone(peer, as, state.evidence(), NodeReasonText.held(by.id(), state.evidence()));
      peer.hearsay = true;
    }
  }

  private void onOwnState(RosterSyncEntry state, boolean gone) {
    boolean isOtherProcess = state.birth() != gossipSender.birth();
    boolean newer = state.incarnation() > gossipSender.incarnation();
    if (newer || (state.incarnation() == gossipSender.incarnation() && (gone || isOtherProcess))) {
      boolean isElsewhere = !state.node().gossip().equals(gossipSender.self().gossip());
      // An earlier process with this id is refuted once. Only a running one comes back.
      if (isOtherProcess && isElsewhere && ++twinsRefuted > 2) {
        outbox.idTaken(gossipSender.self(), state.node());
      }
      returned(state.incarnation(), isOtherProcess, gone);
    }
  }

  /** Handles a rumour about this node. */
  private void onOwn(Rumour rumour, Endpoint from) {
    boolean concernsOthers =
        rumour instanceof Rumour.Vouch
            || rumour instanceof Rumour.ProbeRequest
            || rumour instanceof Rumour.Lossy;
    if (concernsOthers) {
      return;
    }
    boolean gone =
        rumour instanceof Rumour.Verdict verdict
            && verdict.standing() != GossipedNodeState.UNREACHABLE;
    if (rumour.incarnation() < gossipSender.incarnation()) {
      if (gone && rumour.incarnation() >= gossipSender.birth()) {
        // This node already refuted a milder rumour, but its clients were still taken over.
        learnOwnDeath(rumour.incarnation());
      }
      gossipSender.tell(from, gossipSender.alive());
      return;
    }
    if (rumour instanceof Rumour.Accusation) {
      gossipSender.refute(rumour.incarnation(), false);
      gossipSender.tellObservers(gossipSender.alive());
    } else {
      returned(rumour.incarnation(), false, gone);
    }
    gossipSender.tell(from, gossipSender.alive());
  }

  private void returned(long told, boolean isOtherProcess, boolean gone) {
    boolean earlier = isOtherProcess && told >= gossipSender.incarnation();
    gossipSender.refute(told, isOtherProcess);
    gossipSender.tellAll(gossipSender.alive());
    if (gone && !earlier) {
      learnOwnDeath(told);
    }
  }

  /** Publishes one event for each incarnation of this node that others declared dead. */
  private void learnOwnDeath(long incarnation) {
    if (incarnation > deadIncarnation) {
      deadIncarnation = incarnation;
      outbox.event(
          new PeerEvent(
              gossipSender.self(),
              gossipSender.incarnation(),
              PeerState.DEAD,
              PeerState.ALIVE,
              0,
              "was declared dead by other nodes, "
                  + NodeReasonText.returned(gossipSender.incarnation())));
    }
  }

  /** Handles a join, and broadcasts it if the node is new. */
  @Nullable RosterEntry onJoin(NodeInfo node, long birth, long incarnation, long nowNanos) {
    boolean known = roster.get(node.id()) != null;
    RosterEntry peer = onAlive(node, birth, incarnation, nowNanos);
    if (!known && peer != null) {
      gossipSender.tellAll(new Rumour.Alive(node, birth, incarnation));
    }
    return peer;
  }

  /**
   * Handles a node's announcement, refutation or return. Returns null for this node or if the
   * roster is full.
   */
  @Nullable RosterEntry onAlive(NodeInfo node, long birth, long incarnation, long nowNanos) {
    if (node.id().equals(gossipSender.self().id())) {
      onOwnState(
          new RosterSyncEntry(
              node, birth, incarnation, GossipedNodeState.ALIVE, AccusationKind.SILENCE),
          false);
      return null;
    }
    RosterEntry peer = roster.get(node.id());
    if (peer == null) {
      return meet(node, birth, incarnation, true, nowNanos);
    }
    if (incarnation > peer.incarnation) {
      renew(peer, node, birth, incarnation, nowNanos);
    }
    if (birth == peer.birth && !peer.isGone()) {
      revise(peer, node.announcement());
    }
    return peer;
  }

  /** Takes a peer's announcement if it is newer, and passes it on. */
  private void revise(RosterEntry peer, Announcement said) {
    if (said.revision() > peer.node.announcement().revision()) {
      peer.node = peer.node.with(said);
      if (peer.listed != null) {
        outbox.event(
            new PeerEvent(
                peer.node,
                peer.incarnation,
                peer.listed,
                peer.listed,
                peer.fusedPhi,
                peer.reason()));
      }
      // The rumour would displace a verdict that is still on its way.
      if (peer.state != PeerState.UNREACHABLE) {
        gossipSender.hurryOn(new Rumour.Alive(peer.node, peer.birth, peer.incarnation));
      }
    }
  }

  private @Nullable RosterEntry meet(
      NodeInfo node, long birth, long incarnation, boolean news, long nowNanos) {
    RosterEntry peer = roster.add(node, birth, incarnation, nowNanos);
    if (peer != null) {
      roster.doubt(peer, nowNanos);
      roster.claim(peer);
      if (news) {
        gossipSender.passOn(new Rumour.Alive(node, birth, incarnation));
      }
    }
    return peer;
  }

  /** Moves a peer to a higher incarnation, which cancels earlier accusations and verdicts. */
  private void renew(RosterEntry peer, NodeInfo node, long birth, long incarnation, long nowNanos) {
    boolean reborn = birth != peer.birth;
    if (peer.isGone() && !reborn) {
      // The peer may not know that it was declared dead, so notify it.
      PeerObservation watch = roster.watch(peer);
      watch.deathNotice = gone(peer);
      watch.deathNoticesLeft = PeerObservation.DEATH_NOTICES;
    }
    if (reborn && !peer.isGone()) {
      roster.move(
          peer, PeerState.DEAD, peer.fusedPhi, NodeReasonText.replaced(incarnation), nowNanos);
    }
    // Within one process, only the revision says which announcement is newer.
    NodeInfo next = reborn ? node : node.with(peer.node.announcement());
    if (!next.equals(peer.node)) {
      roster.moveTo(peer, next);
    }
    peer.birth = birth;
    peer.incarnation = incarnation;
    peer.evidence = AccusationKind.SILENCE;
    peer.hearsay = false;
    if (reborn) {
      peer.health = 0;
      peer.pauseReports = 0;
    }
    PeerObservation watch = peer.watch;
    if (watch != null) {
      watch.clearAccusations();
      watch.defended = !reborn;
      watch.defendedNanos = nowNanos;
      if (reborn) {
        watch.reborn();
        watch.observe(options, nowNanos);
      }
    }
    boolean wasHeldSilent = peer.isGone() || peer.isHeldSilent();
    if (peer.state != PeerState.ALIVE) {
      roster.clearSuspicion(peer, 0, NodeReasonText.returned(incarnation), nowNanos);
    }
    roster.claim(peer);
    Rumour alive = new Rumour.Alive(node, birth, incarnation);
    if (wasHeldSilent || reborn) {
      gossipSender.hurryOn(alive);
    } else {
      gossipSender.mention(alive);
    }
    sendDeathNotice(peer);
  }

  /**
   * Notifies a returning node that it was declared dead. Repeats, because its socket buffers are
   * full after a pause.
   */
  void sendDeathNotice(RosterEntry peer) {
    PeerObservation watch = peer.watch;
    Rumour deathNotice = watch == null ? null : watch.deathNotice;
    if (watch != null && deathNotice != null && watch.deathNoticesLeft > 0) {
      watch.deathNoticesLeft--;
      gossipSender.tell(peer.node.gossip(), deathNotice);
    }
  }

  /**
   * Declares the previous holder of a reused address DEAD. Call it once the new one has answered
   * there, because a node can also advertise another's address by mistake.
   */
  void takeAddress(RosterEntry owner, long nowNanos) {
    RosterEntry before = roster.settle(owner);
    if (before == null || before.isGone()) {
      return;
    }
    if (before.birth <= owner.birth) {
      String reason = NodeReasonText.evicted(owner.id());
      roster.move(before, PeerState.DEAD, before.fusedPhi, reason, nowNanos);
    } else {
      roster.settle(before);
    }
  }

  private void onOther(
      Frame.SenderId by, Endpoint from, Rumour rumour, RosterEntry subject, long nowNanos) {
    if (rumour instanceof Rumour.Lossy report && report.isAboutPauses()) {
      pauses.onRumour(report, subject, nowNanos);
    } else if (rumour instanceof Rumour.Lossy lossy) {
      lossyPeers.onRumour(by, lossy, subject, nowNanos);
    } else if (rumour.incarnation() < subject.incarnation) {
      correct(from, rumour, subject);
    } else if (rumour instanceof Rumour.Verdict verdict) {
      onVerdict(by, from, verdict, subject, nowNanos);
    } else if (rumour instanceof Rumour.Accusation accusation) {
      onAccusation(by, from, accusation, subject, nowNanos);
    } else if (rumour instanceof Rumour.Vouch vouch && vouch.observer().equals(by.id())) {
      ObserverVote vote =
          new ObserverVote(null, vouch.incarnation(), 0, vouch.sequence(), nowNanos);
      roster.watch(subject).vote(by.id(), vote, options.votesMax());
      judge.judge(subject, nowNanos);
    } else if (rumour instanceof Rumour.ProbeRequest && !subject.isGone()) {
      judge.probe(subject, nowNanos);
    }
  }

  /** Answers an accusation against an outdated incarnation with the current one. */
  private void correct(Endpoint from, Rumour rumour, RosterEntry subject) {
    if (rumour instanceof Rumour.Accusation && !subject.isGone()) {
      gossipSender.tell(from, new Rumour.Alive(subject.node, subject.birth, subject.incarnation));
    }
  }

  private void onVerdict(
      Frame.SenderId by,
      Endpoint from,
      Rumour.Verdict verdict,
      RosterEntry subject,
      long nowNanos) {
    PeerState to =
        switch (verdict.standing()) {
          case LEFT -> PeerState.LEFT;
          case DEAD -> PeerState.DEAD;
          default -> PeerState.UNREACHABLE;
        };
    if (subject.isGone() || subject.state == to) {
      return;
    }
    if (to != PeerState.LEFT && isHeard(subject, nowNanos)) {
      contradict(from, verdict, subject);
      return;
    }
    if (to == PeerState.DEAD
        && verdict.kind() == AccusationKind.SILENCE
        && subject.isListedLive()) {
      // It may come from the other side of a partition. The next copy counts if a ping has failed.
      gossipSender.tell(subject.node.gossip(), verdict);
      if (subject.state != PeerState.UNREACHABLE) {
        roster.move(
            subject,
            PeerState.UNREACHABLE,
            verdict.phi(),
            NodeReasonText.told(verdict, by.id()),
            nowNanos);
      }
      return;
    }
    subject.incarnation = verdict.incarnation();
    subject.evidence = verdict.kind();
    String reason =
        to == PeerState.LEFT ? NodeReasonText.goodbye() : NodeReasonText.told(verdict, by.id());
    roster.move(subject, to, verdict.phi(), reason, nowNanos);
    gossipSender.hurryOn(verdict);
  }

  /**
   * Vouches for a subject that this node still hears, and forwards the verdict for it to refute.
   */
  private void contradict(Endpoint from, Rumour.Verdict verdict, RosterEntry subject) {
    gossipSender.tell(subject.node.gossip(), verdict);
    gossipSender.tell(
        from,
        new Rumour.Vouch(
            subject.id(), verdict.incarnation(), gossipSender.self().id(), heardUpTo(subject)));
  }

  private static long heardUpTo(RosterEntry subject) {
    PeerObservation watch = subject.watch;
    return watch == null ? 0 : Math.max(0, watch.sequence);
  }

  /** True if this node receives the subject's beats and has not had a probe refused since. */
  private boolean isHeard(RosterEntry subject, long nowNanos) {
    PeerObservation watch = subject.watch;
    if (watch == null) {
      return false;
    }
    ObserverVote own = watch.votes.get(gossipSender.self().id());
    boolean refused = own != null && own.isRefused();
    return !refused
        && !subject.isLost
        && subject.observed
        && watch.beats > 0
        && subject.phi(nowNanos) < options.suspectPhi()
        && subject.silenceNanos(nowNanos) < options.suspectSilenceNanosMin();
  }

  private void onAccusation(
      Frame.SenderId by,
      Endpoint from,
      Rumour.Accusation accusation,
      RosterEntry subject,
      long nowNanos) {
    if (!accusation.observer().equals(by.id())) {
      return;
    }
    if (subject.isGone()) {
      gossipSender.tell(from, gone(subject));
      return;
    }
    if (isHeard(subject, nowNanos) && heardUpTo(subject) > accusation.lastSequence()) {
      gossipSender.tell(
          from,
          new Rumour.Vouch(
              subject.id(), subject.incarnation, gossipSender.self().id(), heardUpTo(subject)));
    }
    ObserverVote vote =
        new ObserverVote(
            accusation.kind(),
            accusation.incarnation(),
            accusation.phi(),
            accusation.lastSequence(),
            nowNanos);
    roster.watch(subject).vote(by.id(), vote, options.votesMax());
    if (accusation.kind() == AccusationKind.REFUSED) {
      judge.probe(subject, nowNanos);
    }
    judge.judge(subject, nowNanos);
  }

  /** Builds a verdict rumour from the peer's current state. */
  static Rumour gone(RosterEntry peer) {
    GossipedNodeState standing =
        switch (peer.state) {
          case LEFT -> GossipedNodeState.LEFT;
          case UNREACHABLE -> GossipedNodeState.UNREACHABLE;
          default -> GossipedNodeState.DEAD;
        };
    return new Rumour.Verdict(
        peer.id(), peer.incarnation, standing, peer.fusedPhi, 0, peer.evidence, 0);
  }
}
