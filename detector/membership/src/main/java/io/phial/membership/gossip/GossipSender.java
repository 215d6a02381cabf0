package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.common.TokenBucket;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Holds this node's identity and pending rumours, and sends them to other nodes. */
final class GossipSender {
  private static final int PIGGYBACK_BYTES_MAX = 400;

  /** Roster entries per TCP frame. Stays well below the size limit even with the longest names. */
  private static final int STREAM_ROWS_MAX = 600;

  /**
   * Burst limit for rosters sent to joining nodes over TCP. Without it, hundreds of nodes starting
   * together would each get hundreds of entries. Anti-entropy soon fills the gaps.
   */
  private static final int JOINED_BYTES_MAX = 32_768;

  private static final int JOINED_BYTES_PER_SECOND = 4_096;

  private final Roster roster;
  private final GossipActions outbox;
  private final RumourQueue rumours = new RumourQueue();
  private final UrgentRumourBroadcaster broadcast;
  private final TokenBucket joined = new TokenBucket(JOINED_BYTES_MAX, JOINED_BYTES_PER_SECOND);
  private NodeInfo self;
  private long birth;
  private long incarnation;
  private int health;

  GossipSender(
      GossipOptions options,
      NodeInfo self,
      long incarnation,
      Roster roster,
      RandomGenerator random,
      GossipActions outbox) {
    this.self = self;
    this.birth = incarnation;
    this.incarnation = incarnation;
    this.roster = roster;
    this.outbox = outbox;
    broadcast = new UrgentRumourBroadcaster(options, roster, this, random);
  }

  NodeInfo self() {
    return self;
  }

  long birth() {
    return birth;
  }

  long incarnation() {
    return incarnation;
  }

  void health(int value) {
    health = value;
  }

  int health() {
    return health;
  }

  Frame.SenderId senderId() {
    return new Frame.SenderId(self.id(), birth, incarnation);
  }

  Rumour.Alive alive() {
    return new Rumour.Alive(self, birth, incarnation);
  }

  /** Changes what this node says about itself, and tells all nodes. */
  void announce(Announcement next) {
    self = self.with(next);
    roster.self().node = self;
    tellAll(alive());
  }

  /** Refutes a rumour about this node by moving to a higher incarnation. */
  void refute(long told, boolean ofAnotherProcess) {
    incarnation = Math.max(incarnation + 1, told + 1);
    if (ofAnotherProcess) {
      birth = incarnation;
    }
    // Peers do not know the new incarnation's short name yet.
    for (PeerObservation watch : roster.watches()) {
      watch.acquainted = false;
      watch.introducedSequence = -1;
    }
  }

  /** Sends a rumour directly to this node's observers. Other nodes get it with later beats. */
  void tellObservers(Rumour rumour) {
    rumours.add(rumour, roster.expected(), GossipOptions.MENTION_FACTOR);
    for (RosterEntry observer : roster.observersOf(roster.self())) {
      tell(observer.node.gossip(), rumour);
    }
  }

  /** Queues a rumour that concerns few nodes, to piggyback on beats. */
  void mention(Rumour rumour) {
    rumours.add(rumour, roster.expected(), GossipOptions.MENTION_FACTOR);
  }

  void send(Endpoint to, Frame frame) {
    outbox.datagram(to, frame);
  }

  void tell(Endpoint to, Rumour... what) {
    send(to, new Frame.Gossip(senderId(), health, List.of(what)));
  }

  /** Broadcasts a rumour. In large clusters, the first recipients relay it. */
  void tellAll(Rumour rumour) {
    rumours.add(rumour, roster.expected());
    broadcast.add(rumour);
  }

  /** Queues a received rumour to piggyback on beats. */
  void passOn(Rumour rumour) {
    rumours.add(rumour, roster.expected());
  }

  /**
   * Relays an urgent rumour. Small clusters skip the broadcast, because the origin has already sent
   * it to every node.
   */
  void hurryOn(Rumour rumour) {
    rumours.add(rumour, roster.expected());
    if (!broadcast.isDirect()) {
      broadcast.add(rumour);
    }
  }

  /** Sends pending urgent rumours. Call after handling each input. */
  void flush(long nowNanos) {
    broadcast.flush(nowNanos);
  }

  List<Rumour> piggyback() {
    return rumours.take(PIGGYBACK_BYTES_MAX);
  }

  int rumours() {
    return rumours.size();
  }

  private RosterSyncEntry ownState() {
    return new RosterSyncEntry(
        self, birth, incarnation, GossipedNodeState.ALIVE, AccusationKind.SILENCE);
  }

  void join(Endpoint to) {
    send(to, new Frame.Join(senderId(), self));
  }

  /** Makes a node exchange rosters with this one, if they differ. */
  void compareRosters(Endpoint to) {
    send(to, new Frame.Digest(senderId(), roster.digest(incarnation)));
  }

  /** Answers a known node's join with only its entry, this node's, and those of its observers. */
  void replyShort(Endpoint to, RosterEntry joiner) {
    nameObservers(to, ownState(), Roster.state(joiner));
  }

  /** Tells a node who gets this node's beats, after some other entries, in few datagrams. */
  void nameObservers(Endpoint to, RosterSyncEntry... first) {
    List<RosterSyncEntry> states = new ArrayList<>(List.of(first));
    for (RosterEntry observer : roster.observersOf(roster.self())) {
      if (!observer.node.gossip().equals(to)) {
        RosterSyncEntry state = Roster.state(observer);
        int bytes = FrameCodec.bytesMax(states) + state.bytesMax();
        if (bytes > FrameCodec.DATAGRAM_BYTES_MAX && !states.isEmpty()) {
          send(to, new Frame.JoinReply(senderId(), states));
          states = new ArrayList<>();
        }
        states.add(state);
      }
    }
    send(to, new Frame.JoinReply(senderId(), states));
  }

  /**
   * Answers a join. Entries that do not fit in the datagram follow over TCP if the budget allows.
   */
  void reply(Endpoint to, String joiner, long nowNanos) {
    List<RosterSyncEntry> first = new ArrayList<>();
    first.add(ownState());
    int bytes = FrameCodec.ENVELOPE_BYTES_MAX + first.get(0).bytesMax();
    RosterEntry known = roster.get(joiner);
    if (known != null) {
      first.add(Roster.state(known));
      bytes += first.get(1).bytesMax();
    }
    List<RosterEntry> peers = roster.peers();
    int next = 0;
    for (; next < peers.size(); next++) {
      if (peers.get(next) != known && !peers.get(next).hearsay) {
        RosterSyncEntry state = Roster.state(peers.get(next));
        bytes += state.bytesMax();
        if (bytes > FrameCodec.DATAGRAM_BYTES_MAX) {
          break;
        }
        first.add(state);
      }
    }
    send(to, new Frame.JoinReply(senderId(), first));
    if (next < peers.size() && joined.left(nowNanos) > 0) {
      joined.spend((double) (peers.size() - next) * RosterAntiEntropy.ROW_BYTES);
      sync(to, false, next);
    }
  }

  /** Sends the whole roster, starting with this node. Splits a large roster into several frames. */
  void sync(Endpoint to, boolean answer) {
    sync(to, answer, 0);
  }

  // Skip nodes that were already gone when this node learned of them. Each node starts its own
  // retention timer, so those entries would otherwise circulate forever.
  private void sync(Endpoint to, boolean answer, int firstRow) {
    List<RosterSyncEntry> states = new ArrayList<>();
    states.add(ownState());
    List<RosterEntry> peers = roster.peers();
    for (int i = firstRow; i < peers.size(); i++) {
      if (peers.get(i).hearsay) {
        continue;
      }
      if (states.size() == STREAM_ROWS_MAX) {
        outbox.stream(to, new Frame.Sync(senderId(), false, states));
        states = new ArrayList<>();
      }
      states.add(Roster.state(peers.get(i)));
    }
    outbox.stream(to, new Frame.Sync(senderId(), answer, states));
  }
}
