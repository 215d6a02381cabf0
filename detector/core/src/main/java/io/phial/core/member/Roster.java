package io.phial.core.member;

import io.phial.core.wire.Endpoint;
import io.phial.core.wire.GossipedNodeState;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.RosterSyncEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** All nodes that are known, in the order in which they were met. */
final class Roster {
  private final MemberOptions options;
  private final MembershipActions outbox;
  private final RosterEntry self;
  private final Map<String, RosterEntry> byId = new HashMap<>();
  private final Map<Endpoint, RosterEntry> byAddress = new HashMap<>();

  /** Itself first, then all others. */
  private final List<RosterEntry> all = new ArrayList<>();

  /** Others about which more than the row is kept. */
  private final List<PeerObservation> watches = new ArrayList<>();

  private int expected = 1;
  private int gone;
  private long version;
  private long turnedAway;

  Roster(MemberOptions options, NodeInfo node, long incarnation, MembershipActions outbox) {
    this.options = options;
    this.outbox = outbox;
    self = new RosterEntry(node, incarnation, incarnation, 0);
    all.add(self);
  }

  /** This node's own row: for drawing observers only. */
  RosterEntry self() {
    return self;
  }

  /** Itself first, then all others. */
  List<RosterEntry> all() {
    return all;
  }

  /** All others. */
  List<RosterEntry> peers() {
    return all.subList(1, all.size());
  }

  List<PeerObservation> watches() {
    return watches;
  }

  @Nullable RosterEntry get(String id) {
    return byId.get(id);
  }

  /** Nodes that take part or should, this one included. */
  int expected() {
    return expected;
  }

  int gone() {
    return gone;
  }

  /** Grows whenever somebody comes or goes. */
  long version() {
    return version;
  }

  /** How many nodes were not taken in because the roster was full. */
  long turnedAway() {
    return turnedAway;
  }

  /** A new row; null when the roster is full. */
  @Nullable RosterEntry add(NodeInfo node, long birth, long incarnation, long nowNanos) {
    if (all.size() >= MemberOptions.NODES_MAX) {
      turnedAway++;
      return null;
    }
    RosterEntry peer = new RosterEntry(node, birth, incarnation, nowNanos);
    byId.put(node.id(), peer);
    all.add(peer);
    expected++;
    version++;
    return peer;
  }

  /** A newly met node takes part from now on. */
  void introduce(RosterEntry peer) {
    outbox.event(
        new MemberEvent(peer.node, peer.incarnation, null, MemberState.ALIVE, 0, peer.reason()));
  }

  /** It is not silent: ALIVE, unless it is too hard to reach. */
  void relent(RosterEntry peer, double phi, String reason, long nowNanos) {
    PeerObservation watch = peer.watch;
    if (peer.state == MemberState.UNREACHABLE && watch != null && watch.lossState.agreed) {
      watch.lossState.sole = true;
    } else {
      move(peer, MemberState.ALIVE, phi, reason, nowNanos);
    }
  }

  /** A node was met that is gone already: no news. */
  void bury(RosterEntry peer, MemberState as, String reason) {
    peer.state = as;
    peer.reason = reason;
    expected--;
    gone++;
    version++;
    forgetOldestBut(peer);
  }

  /** All transitions go through here. */
  void move(RosterEntry peer, MemberState to, double phi, String reason, long nowNanos) {
    MemberState from = peer.state;
    if (from == to || (peer.isGone() && to != MemberState.ALIVE)) {
      throw new IllegalStateException("node=" + peer.id() + " from=" + from + " to=" + to);
    }
    boolean wasGone = peer.isGone();
    peer.state = to;
    peer.stateNanos = nowNanos;
    peer.reason = reason;
    peer.fusedPhi = (float) phi;
    if (wasGone != peer.isGone()) {
      peer.acquit();
      expected += wasGone ? 1 : -1;
      gone += wasGone ? -1 : 1;
      version++;
      forgetOldestBut(peer);
    }
    outbox.event(new MemberEvent(peer.node, peer.incarnation, from, to, phi, reason));
  }

  /**
   * Whoever is reached where this one is now.
   *
   * @return who held the address before and still does by what is known here, or null
   */
  @Nullable RosterEntry settle(RosterEntry peer) {
    RosterEntry before = byAddress.put(peer.node.gossip(), peer);
    boolean same = before == peer || before == null;
    return same || !before.node.gossip().equals(peer.node.gossip()) ? null : before;
  }

  /** A node is reached elsewhere now. */
  void moveTo(RosterEntry peer, NodeInfo node) {
    if (byAddress.get(peer.node.gossip()) == peer) {
      byAddress.remove(peer.node.gossip());
    }
    peer.node = node;
    version++;
  }

  /** More than the row is kept about this one from now on. */
  PeerObservation watch(RosterEntry peer) {
    PeerObservation current = peer.watch;
    if (current == null) {
      current = new PeerObservation(peer);
      peer.watch = current;
      watches.add(current);
    }
    return current;
  }

  /** The observers of a node; computed again only when the roster has changed. */
  List<RosterEntry> observersOf(RosterEntry subject) {
    PeerObservation watch = subject == self ? selfWatch() : watch(subject);
    if (watch.observersVersion != version) {
      watch.observersVersion = version;
      watch.observers = ObserverSelection.of(subject, all, options.observers());
    }
    return watch.observers;
  }

  private PeerObservation selfWatch() {
    PeerObservation own = self.watch;
    if (own == null) {
      own = new PeerObservation(self);
      self.watch = own;
    }
    return own;
  }

  /** Drops what is no longer of use. */
  void tidy() {
    watches.removeIf(
        watch -> {
          boolean idle = watch.isIdle();
          if (idle) {
            watch.peer.watch = null;
          }
          return idle;
        });
  }

  /** What is told of a node. */
  static RosterSyncEntry state(RosterEntry peer) {
    GossipedNodeState standing =
        switch (peer.state) {
          case ALIVE, SUSPECT -> GossipedNodeState.ALIVE;
          case UNREACHABLE -> GossipedNodeState.UNREACHABLE;
          case DEAD -> GossipedNodeState.DEAD;
          case LEFT -> GossipedNodeState.LEFT;
        };
    return new RosterSyncEntry(peer.node, peer.birth, peer.incarnation, standing, peer.evidence);
  }

  /** A digest of who takes part, the same for the same roster whatever its order. */
  long digest(long ownIncarnation) {
    long sum = mix(self.hash, ownIncarnation);
    for (int i = 1; i < all.size(); i++) {
      RosterEntry peer = all.get(i);
      if (!peer.isGone()) {
        sum += mix(peer.hash, peer.incarnation);
      }
    }
    return sum;
  }

  private static long mix(long hash, long incarnation) {
    return ObserverSelection.draw(hash, incarnation);
  }

  /** Forgets nodes that are gone for too long. */
  void forget(long nowNanos) {
    for (RosterEntry peer : List.copyOf(peers())) {
      long keep =
          peer.state == MemberState.DEAD
              ? MemberOptions.deadNanosMax()
              : MemberOptions.leftNanosMax();
      if (peer.isGone() && nowNanos - peer.stateNanos > keep) {
        remove(peer);
      }
    }
  }

  /** Makes room when too many are gone; the latest is still spoken of. */
  private void forgetOldestBut(RosterEntry latest) {
    if (gone <= MemberOptions.GONE_MAX) {
      return;
    }
    RosterEntry oldest = null;
    for (int i = 1; i < all.size(); i++) {
      RosterEntry peer = all.get(i);
      boolean older = oldest == null || peer.stateNanos - oldest.stateNanos < 0;
      oldest = peer.isGone() && peer != latest && older ? peer : oldest;
    }
    if (oldest == null) {
      throw new IllegalStateException("gone=" + gone + " but no row is");
    }
    remove(oldest);
  }

  private void remove(RosterEntry peer) {
    byId.remove(peer.id());
    all.remove(peer);
    byAddress.remove(peer.node.gossip(), peer);
    PeerObservation watch = peer.watch;
    if (watch != null) {
      watches.remove(watch);
      peer.watch = null;
    }
    gone--;
    version++;
  }
}
