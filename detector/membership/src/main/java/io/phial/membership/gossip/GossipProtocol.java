package io.phial.membership.gossip;

import static io.phial.common.Bounds.check;

import io.phial.Endpoint;
import io.phial.common.Nanos;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One node's gossip membership, as a deterministic state machine. Not thread-safe.
 *
 * <p>Inputs are frames, probe results, lost connections and ticks, each with a monotonic timestamp.
 * Outputs go to {@link GossipActions}. See {@code docs/how-it-works/membership.md} for the
 * protocol.
 */
public final class GossipProtocol {
  private static final int GREETINGS_MAX = 16;

  /** After a longer time without answers, a peer behind a cut may close a connection as idle. */
  private static final long CLOSE_NANOS_MAX = 15 * Nanos.SECOND;

  private final GossipOptions options;
  private final RandomGenerator random;
  private final GossipActions outbox;
  private final JoinProtocol joining;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final ObserverAssignments assignments;
  private final LocalHealth health;
  private final Pinger pinger;
  private final MajorityTracker majority;
  private final NodeJudge judge;
  private final LossyPeerDetector lossyPeers;
  private final PausingNodeDetector pauses;
  private final RumourHandler news;
  private final HeartbeatExchange heartbeats;
  private final RosterAntiEntropy antiEntropy;
  private boolean running;
  private boolean left;
  private long lastInputNanos;
  private int greetings;

  /** Creates the state machine without starting it. */
  public GossipProtocol(
      GossipOptions options,
      NodeInfo self,
      long incarnation,
      RandomGenerator random,
      GossipActions outbox) {
    check(incarnation >= 0, "incarnation", "0 or more", incarnation);
    this.options = options;
    this.random = random;
    this.outbox = outbox;
    roster = new Roster(options, self, incarnation, outbox);
    assignments = new ObserverAssignments(options, roster, outbox);
    gossipSender = new GossipSender(options, self, incarnation, roster, random, outbox);
    health = new LocalHealth(options, assignments);
    pinger = new Pinger(options, roster, gossipSender, random);
    roster.listen(pinger::ping, pinger::onVerdict);
    majority = new MajorityTracker(options, roster, pinger);
    judge = new NodeJudge(options, roster, gossipSender, health, majority, pinger, outbox);
    lossyPeers = new LossyPeerDetector(options, roster, gossipSender, health, judge);
    pauses = new PausingNodeDetector(options, roster, gossipSender, health);
    news = new RumourHandler(options, roster, gossipSender, judge, lossyPeers, pauses, outbox);
    heartbeats = new HeartbeatExchange(options, roster, assignments, gossipSender, health, pinger);
    antiEntropy = new RosterAntiEntropy(options, roster, gossipSender, random);
    joining = new JoinProtocol(options, roster, gossipSender, random);
  }

  /** Starts joining through the seeds, ignoring this node's own address. */
  public void start(Collection<Endpoint> seeds, long nowNanos) {
    start(seeds, false, nowNanos);
  }

  /**
   * Starts joining through the seeds.
   *
   * @param more true if more addresses will follow through {@link #seeds}, so this node must not
   *     assume it is alone
   */
  public void start(Collection<Endpoint> seeds, boolean more, long nowNanos) {
    seeds(seeds);
    running = true;
    lastInputNanos = nowNanos;
    health.start(joining.seeds().isEmpty() && !more, nowNanos);
    gossipSender.health(health.impairment().code);
    heartbeats.start(nowNanos + random.nextLong(options.intervalNanos()));
    antiEntropy.start(nowNanos);
    pinger.start(nowNanos);
    joining.start(nowNanos);
  }

  /** Replaces the seeds, for example after a DNS change. Ignores this node's own address. */
  public void seeds(Collection<Endpoint> now) {
    List<Endpoint> added = joining.seeds(now);
    if (running) {
      added.forEach(gossipSender::join);
    }
  }

  /** Handles a verified frame. Ignores frames that are not about membership. */
  public void onFrame(Endpoint from, Frame frame, long nowNanos) {
    if (!running) {
      return;
    }
    advance(nowNanos);
    if (frame instanceof Frame.ShortBeat shortBeat) {
      Frame.Beat beat = heartbeats.expand(shortBeat, nowNanos);
      if (beat == null) {
        greet(from);
      } else {
        onFrameWithSender(from, beat, shortBeat.wanted(), nowNanos);
      }
    } else if (frame instanceof Frame.WithSender withSender) {
      onFrameWithSender(from, withSender, frame instanceof Frame.Beat, nowNanos);
    }
    // The tick waits until the queued frames are read, which can take seconds when many nodes join.
    if (heartbeats.isOverdue(nowNanos)) {
      heartbeats.beat(nowNanos);
    }
    gossipSender.flush(nowNanos);
  }

  private void onFrameWithSender(
      Endpoint from, Frame.WithSender frame, boolean echoWanted, long nowNanos) {
    Frame.SenderId by = frame.from();
    if (frame instanceof Frame.Inquiry inquiry) {
      onInquiry(from, inquiry);
      return;
    }
    if (by.id().equals(gossipSender.self().id())) {
      if (frame instanceof Frame.Join join
          && !join.node().gossip().equals(gossipSender.self().gossip())) {
        outbox.idTaken(gossipSender.self(), join.node());
      }
      return;
    }
    if (frame instanceof Frame.InquiryReply) {
      return;
    }
    if (frame instanceof Frame.Join join) {
      onJoin(from, join, nowNanos);
      return;
    }
    if (frame instanceof Frame.JoinReply reply) {
      onStates(by, reply.states(), nowNanos);
    } else if (frame instanceof Frame.Sync sync) {
      onStates(by, sync.states(), nowNanos);
    } else if (frame instanceof Frame.Ping ping && !ping.answer()) {
      // The sender may know of this node before this one knows of it.
      gossipSender.send(from, new Frame.Ping(gossipSender.senderId(), true));
    }
    RosterEntry peer = recognise(from, by, nowNanos);
    if (peer == null) {
      return;
    }
    if (peer.isHeldSilent() && (!peer.observed || frame instanceof Frame.Ping)) {
      // This node may have missed an update from the peer's observers. Let the peer refute the
      // verdict.
      sendVerdict(peer, from, nowNanos);
    }
    if (frame instanceof Frame.Beat beat) {
      onBeat(peer, from, beat, echoWanted, nowNanos);
    } else {
      onOther(peer, frame, nowNanos);
    }
    if (frame instanceof Frame.WithRumours withRumours && !withRumours.rumours().isEmpty()) {
      for (Rumour rumour : withRumours.rumours()) {
        news.onRumour(by, from, rumour, nowNanos);
      }
      assignments.update(nowNanos);
    }
  }

  /** Answers a starting node's inquiry, and reports whether a live node already has its id. */
  private void onInquiry(Endpoint from, Frame.Inquiry inquiry) {
    NodeInfo owner = null;
    if (inquiry.from().id().equals(gossipSender.self().id())) {
      owner = gossipSender.self();
    } else {
      RosterEntry known = roster.get(inquiry.from().id());
      owner = known != null && holdsItsId(known) ? known.node : null;
    }
    Frame.InquiryReply reply =
        PreJoinDiscovery.answer(gossipSender.senderId(), gossipSender.self(), inquiry, owner);
    if (reply.holder() != null) {
      outbox.idTaken(reply.holder(), inquiry.node());
    }
    gossipSender.send(from, reply);
  }

  /**
   * An impaired node makes no accusations, so it may list crashed nodes as alive indefinitely. It
   * then counts only those that it has just heard or met.
   */
  private boolean holdsItsId(RosterEntry known) {
    long knownNanos =
        known.heard ? Nanos.later(known.heardNanos, known.stateNanos) : known.stateNanos;
    return (known.state == PeerState.ALIVE || known.state == PeerState.SUSPECT)
        && !known.isLost
        && known.pings <= Pinger.LOST_PINGS
        && (!isImpaired() || lastInputNanos - knownNanos < options.suspectSilenceNanosMin());
  }

  private void onJoin(Endpoint from, Frame.Join join, long nowNanos) {
    Frame.SenderId by = join.from();
    RosterEntry known = roster.get(by.id());
    boolean stranger = known == null || by.birth() > known.birth;
    RosterEntry peer = news.onJoin(join.node(), by.birth(), by.incarnation(), nowNanos);
    if (peer != null && peer.watch != null) {
      // A join means the peer knows no other nodes, or lacks this node's short name.
      peer.watch.acquainted = false;
      peer.watch.introducedSequence = -1;
    }
    if (stranger || peer == null) {
      gossipSender.reply(peer == null ? from : peer.node.gossip(), by.id(), nowNanos);
    } else {
      // Do not use the stored address: the peer may have moved and had its clock set back.
      gossipSender.replyShort(join.node().gossip(), peer);
    }
    assignments.update(nowNanos);
  }

  private void onStates(Frame.SenderId by, List<RosterSyncEntry> states, long nowNanos) {
    long before = antiEntropy.digest();
    for (RosterSyncEntry state : states) {
      news.onState(by, state, nowNanos);
    }
    antiEntropy.onStates(before, nowNanos);
    assignments.update(nowNanos);
  }

  /**
   * Updates and returns the sender's roster entry, or returns null if the frame must be ignored.
   */
  private @Nullable RosterEntry recognise(Endpoint from, Frame.SenderId by, long nowNanos) {
    RosterEntry peer = roster.get(by.id());
    if (peer == null) {
      greet(from);
      return null;
    }
    if (by.incarnation() < peer.incarnation && by.birth() < peer.birth) {
      // The sender is an earlier process with this id, or its clock was set back.
      gossipSender.tell(from, new Rumour.Alive(peer.node, peer.birth, peer.incarnation));
      return null;
    }
    if (by.birth() > peer.birth) {
      // The sender is a new process with this id. Its reply will carry its addresses.
      greet(from);
      return null;
    }
    news.onAlive(peer.node, by.birth(), by.incarnation(), nowNanos);
    if (peer.isGone()) {
      sendVerdict(peer, from, nowNanos);
      return null;
    }
    peer.heard = true;
    peer.heardNanos = nowNanos;
    pinger.onHeard(peer, nowNanos);
    return peer;
  }

  /** Sends a join to an unknown node, which replies with its roster. */
  private void greet(Endpoint to) {
    if (greetings < GREETINGS_MAX) {
      greetings++;
      gossipSender.join(to);
    }
  }

  /** Sends a peer the verdict against it, so that it can refute it. */
  private void sendVerdict(RosterEntry peer, Endpoint to, long nowNanos) {
    PeerObservation watch = roster.watch(peer);
    if (!watch.told || nowNanos - watch.toldNanos >= options.intervalNanos() / 2) {
      watch.told = true;
      watch.toldNanos = nowNanos;
      gossipSender.tell(to, RumourHandler.gone(peer));
    }
  }

  private void onOther(RosterEntry peer, Frame.WithSender frame, long nowNanos) {
    if (frame instanceof Frame.Echo echo) {
      peer.health = (byte) echo.health();
      heartbeats.onEcho(peer, echo.echoSequence(), echo.echoHoldNanos(), nowNanos);
    } else if (frame instanceof Frame.Gossip gossip) {
      peer.health = (byte) gossip.health();
    } else if (frame instanceof Frame.Ping ping && ping.answer()) {
      news.takeAddress(peer, nowNanos);
      pinger.onRoundTrip(peer, nowNanos, nowNanos);
    } else if (frame instanceof Frame.PingRequest request) {
      pinger.onRequest(peer, request, nowNanos);
    } else if (frame instanceof Frame.Digest digest) {
      antiEntropy.onDigest(peer, digest.digest(), nowNanos);
    } else if (frame instanceof Frame.Sync sync && sync.answer()) {
      gossipSender.sync(peer.node.gossip(), false);
    } else if (frame instanceof Frame.Leave) {
      onLeave(peer, nowNanos);
    }
  }

  private void onBeat(
      RosterEntry peer, Endpoint from, Frame.Beat beat, boolean echoWanted, long nowNanos) {
    peer.health = (byte) beat.health();
    PeerObservation watch = roster.watch(peer);
    heartbeats.onEcho(peer, beat.echoSequence(), beat.echoHoldNanos(), nowNanos);
    heartbeats.learn(peer, beat.from());
    if (beat.sequence() <= watch.sequence) {
      return;
    }
    assignments.lookAtOnce(peer, nowNanos);
    long silence = peer.silenceNanos(nowNanos);
    // A pause at either end says nothing about the network. Learning it would hide the next one.
    boolean paused =
        health.isDraining(nowNanos) || beat.health() == LocalHealth.Impairment.RECOVERING.code;
    // Neither does an outage, such as a partition that has healed.
    boolean wasAway = peer.phi(nowNanos) >= options.outagePhi();
    watch.onBeat(beat.sequence(), nowNanos, paused || wasAway);
    heartbeats.echo(peer, echoWanted);
    news.sendDeathNotice(peer);
    if (!peer.observed) {
      return;
    }
    judge.withdraw(peer);
    if (peer.isHeldSilent()) {
      // This prompts the peer to announce its return to all nodes, not only its observers.
      gossipSender.tell(from, RumourHandler.gone(peer));
    }
    if (peer.state != PeerState.ALIVE) {
      roster.clearSuspicion(peer, peer.phi(nowNanos), NodeReasonText.beatsAgain(silence), nowNanos);
    }
  }

  private void onLeave(RosterEntry peer, long nowNanos) {
    roster.move(peer, PeerState.LEFT, 0, NodeReasonText.goodbye(), nowNanos);
    gossipSender.passOn(RumourHandler.gone(peer));
    assignments.update(nowNanos);
  }

  /** Handles the result of a probe. */
  public void onProbe(String nodeId, ConnectResult result, long nowNanos) {
    if (!running) {
      return;
    }
    advance(nowNanos);
    RosterEntry peer = roster.get(nodeId);
    if (peer == null || peer.isGone()) {
      return;
    }
    peer.isRefused |=
        (peer.hasClosed || peer.pings > Pinger.LOST_PINGS) && result == ConnectResult.REFUSED;
    roster.publish(peer, nowNanos);
    boolean isLastProof = peer.hasClosed && peer.pings > Pinger.OVERDUE_PINGS;
    if (isLastProof && result == ConnectResult.REFUSED) {
      judge.declareDead(peer, AccusationKind.REFUSED, NodeReasonText.crashed(), nowNanos);
    } else if (isLastProof) {
      peer.hasClosed = result != ConnectResult.ACCEPTED && !peer.isLost;
    } else if (!peer.observed) {
      return;
    } else if (result == ConnectResult.ACCEPTED) {
      onAccepted(peer, nowNanos);
    } else if (result == ConnectResult.REFUSED && mayAccuseOfRefusal()) {
      judge.onRefused(peer, nowNanos);
      assignments.update(nowNanos);
    }
    gossipSender.flush(nowNanos);
  }

  private boolean mayAccuseOfRefusal() {
    // A refused connection is reliable evidence even if this node is deaf or lossy, but not after a
    // stall.
    LocalHealth.Impairment impairment = health.impairment();
    return impairment != LocalHealth.Impairment.STARTING
        && impairment != LocalHealth.Impairment.RECOVERING;
  }

  private void onAccepted(RosterEntry peer, long nowNanos) {
    PeerObservation watch = roster.watch(peer);
    watch.accepted = true;
    watch.acceptedNanos = nowNanos;
    ObserverVote own = watch.votes.get(gossipSender.self().id());
    if (own != null && own.isRefused()) {
      judge.withdraw(peer);
      judge.judge(peer, nowNanos);
    }
  }

  /**
   * Handles the loss of the connection to a node. This is a hint, not proof of failure.
   *
   * @param closed true for a clean close, as on process exit; false for a reset or error, which a
   *     firewall can also cause
   */
  public void onConnectionLost(String nodeId, boolean closed, long nowNanos) {
    if (!running) {
      return;
    }
    advance(nowNanos);
    RosterEntry peer = roster.get(nodeId);
    if (peer == null || peer.isGone()) {
      return;
    }
    if (closed && peer.watch != null) {
      // Only a probe that follows the close can disprove it.
      peer.watch.probed = false;
    }
    if (closed && wasInReach(peer, nowNanos)) {
      pinger.onClosed(peer, nowNanos);
      judge.probe(peer, nowNanos);
    }
    if (!peer.observed) {
      return;
    }
    PeerObservation watch = roster.watch(peer);
    // If the peer was already silent, this may only be an idle timeout during a partition.
    watch.closed = closed && watch.silenceNanos(nowNanos) < options.suspectSilenceNanosMin();
    watch.closedNanos = nowNanos;
    judge.probe(peer, nowNanos);
    judge.toOtherObservers(
        peer, new Rumour.ProbeRequest(peer.id(), peer.incarnation, gossipSender.self().id()));
  }

  /** The port of a process that hangs still accepts probes. */
  private static boolean wasInReach(RosterEntry peer, long nowNanos) {
    PeerObservation watch = peer.watch;
    return peer.pings == 0
        || nowNanos - peer.firstPingNanos < CLOSE_NANOS_MAX
        || (watch != null && watch.accepted && nowNanos - watch.acceptedNanos < CLOSE_NANOS_MAX);
  }

  /** Runs periodic work. Call every {@link GossipOptions#tickNanos}. */
  public void onTick(long nowNanos) {
    if (!running) {
      return;
    }
    advance(nowNanos);
    greetings = 0;
    assignments.update(nowNanos);
    boolean wasImpaired = health.isImpaired();
    health.update(heartbeats.nextSequence(), nowNanos);
    gossipSender.health(health.impairment().code);
    if (wasImpaired && !health.isImpaired()) {
      antiEntropy.hurry(nowNanos);
    }
    // Iterate by index: a verdict may append to the list.
    for (int i = 0; i < roster.watches().size(); i++) {
      RosterEntry peer = roster.watches().get(i).peer;
      judge.judge(peer, nowNanos);
      lossyPeers.judge(peer, nowNanos);
      pauses.judge(roster.watch(peer), nowNanos);
    }
    pauses.onTick(nowNanos);
    pinger.onTick(nowNanos);
    judge.judgeUnanswered(nowNanos);
    assignments.update(nowNanos);
    heartbeats.beat(nowNanos);
    joining.onTick(nowNanos);
    antiEntropy.onTick(nowNanos);
    gossipSender.flush(nowNanos);
  }

  /** Detects whether this node has stalled since its last input. */
  private void advance(long nowNanos) {
    long gap = nowNanos - lastInputNanos;
    lastInputNanos = nowNanos;
    if (gap > options.stallNanos()) {
      health.recover(heartbeats.nextSequence(), nowNanos);
      pauses.onResumed(nowNanos);
      pinger.onStall(nowNanos);
      gossipSender.health(health.impairment().code);
      for (RosterEntry peer : roster.peers()) {
        peer.shift(gap - options.tickNanos());
        if (peer.watch != null) {
          peer.watch.votes.clear();
          peer.watch.accused = false;
        }
      }
    } else if (gap > options.intervalNanos()) {
      health.onStall(nowNanos);
    }
  }

  /**
   * Declares a node DEAD on an operator's word, which needs no majority, and tells the others. If
   * it returns after all, it learns of that like any other node.
   *
   * @return false if the node is unknown, or still answers
   */
  public boolean declareGone(String nodeId, String reason, long nowNanos) {
    RosterEntry peer = roster.get(nodeId);
    if (!running || peer == null || (peer.isListedLive() && peer.pings <= Pinger.OVERDUE_PINGS)) {
      return false;
    }
    if (!peer.isGone()) {
      judge.declareDead(peer, AccusationKind.SILENCE, reason, nowNanos);
      gossipSender.flush(nowNanos);
    }
    return true;
  }

  /** Returns what this node says about itself. */
  public Announcement announcement() {
    return gossipSender.self().announcement();
  }

  /** Replaces that with a later revision. The next tick sends it. */
  public void announce(Announcement next) {
    check(next.revision() > announcement().revision(), "revision", "higher", next.revision());
    gossipSender.announce(next);
  }

  /** Sends a goodbye to all peers and stops. */
  public void leave() {
    if (!running) {
      return;
    }
    for (RosterEntry peer : roster.peers()) {
      if (!peer.isGone()) {
        gossipSender.send(peer.node.gossip(), new Frame.Leave(gossipSender.senderId()));
      }
    }
    if (roster.peers().isEmpty()) {
      // The seeds may list this node, although none of their answers has reached it.
      joining
          .seeds()
          .forEach(seed -> gossipSender.send(seed, new Frame.Leave(gossipSender.senderId())));
    }
    running = false;
    left = true;
  }

  /** All known nodes, including this one, sorted by id. */
  public List<PeerStatus> members(long nowNanos) {
    List<PeerStatus> members = new ArrayList<>();
    boolean pausing = !left && pauses.isPausing();
    PeerState state = pausing ? PeerState.UNREACHABLE : PeerState.ALIVE;
    members.add(
        new PeerStatus(
            gossipSender.self(),
            gossipSender.incarnation(),
            left ? PeerState.LEFT : state,
            0,
            0,
            0,
            false,
            !left,
            pausing,
            false,
            pausing && !isImpaired() ? pauses.reason() : health.impairment().reason));
    for (RosterEntry peer : roster.peers()) {
      if (peer.listed != null) {
        members.add(peer.toMember(options.intervalNanos(), pauses.reason(), nowNanos));
      }
    }
    members.sort(Comparator.comparing(member -> member.node().id()));
    return members;
  }

  /** This node's incarnation, which increases with each refutation. */
  public long incarnation() {
    return gossipSender.incarnation();
  }

  /** True while this node must not accuse others, for example during startup or after a stall. */
  public boolean isImpaired() {
    return health.isImpaired();
  }

  /** Increases when {@link PeerStatus#pausing} may have changed without a {@link PeerEvent}. */
  public long pausingVersion() {
    return pauses.version();
  }

  /**
   * True if this node reaches the quorum, or without one most nodes that are neither DEAD nor LEFT.
   */
  public boolean hasMajority() {
    return majority.isHeld(lastInputNanos);
  }

  /** Number of nodes rejected because the roster was full. */
  public long turnedAway() {
    return roster.turnedAway();
  }

  /** Returns the current table sizes. */
  public MembershipTableSizes tables() {
    int votes = 0;
    for (int i = 0; i < roster.watches().size(); i++) {
      votes = Math.max(votes, roster.watches().get(i).votes.size());
    }
    return new MembershipTableSizes(
        roster.peers().size(),
        roster.gone(),
        gossipSender.rumours(),
        roster.watches().size(),
        votes);
  }
}
