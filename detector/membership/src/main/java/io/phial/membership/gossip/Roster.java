package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** All known nodes, in order of discovery. */
final class Roster {
  private final GossipOptions options;
  private final GossipActions outbox;
  private final RosterEntry self;
  private final Map<String, RosterEntry> byId = new HashMap<>();
  private final Map<Endpoint, RosterEntry> byAddress = new HashMap<>();

  /** All entries, starting with this node's. */
  private final List<RosterEntry> all = new ArrayList<>();

  /** Observation state for the peers that need it. */
  private final List<PeerObservation> watches = new ArrayList<>();

  /** Gets each peer whose listing waits for a ping. */
  private ObjLongConsumer<RosterEntry> onDoubt = (peer, nowNanos) -> {};

  /** Gets the time whenever a verdict takes a peer off the live ones, or a failed one returns. */
  private LongConsumer onVerdict = nowNanos -> {};

  private int expected = 1;
  private int gone;
  private long version;
  private long transitions;
  private long turnedAway;

  Roster(GossipOptions options, NodeInfo node, long incarnation, GossipActions outbox) {
    this.options = options;
    this.outbox = outbox;
    self = new RosterEntry(node, incarnation, incarnation, 0);
    all.add(self);
  }

  /** This node's entry, used only for observer selection. */
  RosterEntry self() {
    return self;
  }

  /** All entries, starting with this node's. */
  List<RosterEntry> all() {
    return all;
  }

  /** All entries except this node's. */
  List<RosterEntry> peers() {
    return all.subList(1, all.size());
  }

  List<PeerObservation> watches() {
    return watches;
  }

  @Nullable RosterEntry get(String id) {
    return byId.get(id);
  }

  /**
   * Takes one pass over the roster. An index would cost more memory than the rare calls are worth.
   */
  List<RosterEntry> withHashes(List<Long> hashes) {
    long[] sorted = hashes.stream().mapToLong(Long::longValue).sorted().toArray();
    return peers().stream().filter(peer -> Arrays.binarySearch(sorted, peer.hash) >= 0).toList();
  }

  /** Whether no other node has taken the address of a peer. */
  boolean holdsAddress(RosterEntry peer) {
    return byAddress.get(peer.node.gossip()) == peer;
  }

  /** Increases whenever a peer's decided or listed state changes. */
  long transitions() {
    return transitions;
  }

  void listen(ObjLongConsumer<RosterEntry> doubts, LongConsumer verdicts) {
    onDoubt = doubts;
    onVerdict = verdicts;
  }

  /** Number of nodes that are neither DEAD nor LEFT, including this one. */
  int expected() {
    return expected;
  }

  int gone() {
    return gone;
  }

  /** Increases whenever a node joins, departs or changes address. */
  long version() {
    return version;
  }

  /** Number of nodes rejected because the roster was full. */
  long turnedAway() {
    return turnedAway;
  }

  /** Adds an entry, or returns null if the roster is full. */
  @Nullable RosterEntry add(NodeInfo node, long birth, long incarnation, long nowNanos) {
    if (all.size() >= GossipOptions.NODES_MAX) {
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

  /** Checks what others say about a peer with a ping. */
  void doubt(RosterEntry peer, long nowNanos) {
    onDoubt.accept(peer, nowNanos);
  }

  /**
   * Lists a peer in the state that gossip has decided, as far as this node's own pings agree. It
   * becomes live only by answering one, and a verdict of silence counts only if it misses one.
   */
  void publish(RosterEntry peer, long nowNanos) {
    boolean isAccused = peer.state == PeerState.UNREACHABLE;
    boolean isLate = peer.isLate(options, nowNanos);
    if (peer.isGone() || (isAccused && (isLate || peer.isLossyOnly()))) {
      boolean isRefusing = peer.evidence == AccusationKind.REFUSED;
      list(peer, peer.state, isRefusing, peer.reason, nowNanos);
    } else if (peer.isRefused && (isLate || peer.relay == null)) {
      list(peer, PeerState.UNREACHABLE, true, NodeReasonText.refusing(), nowNanos);
    } else if (peer.isLost) {
      list(peer, PeerState.UNREACHABLE, false, NodeReasonText.unanswered(), nowNanos);
    } else if (peer.isConfirmed && !isAccused && !peer.isRefused) {
      boolean isBack =
          peer.listed == PeerState.UNREACHABLE && peer.stateNanos - peer.listedNanos < 0;
      list(peer, peer.state, false, isBack ? NodeReasonText.answersAgain() : peer.reason, nowNanos);
    }
  }

  private void list(
      RosterEntry peer, PeerState to, boolean isRefusing, @Nullable String reason, long nowNanos) {
    PeerState from = peer.listed;
    if (from == to) {
      return;
    }
    boolean wasLive = peer.isListedLive();
    transitions++;
    peer.listed = to;
    peer.listedNanos = nowNanos;
    peer.listedReason = reason;
    peer.isListedAsRefusing = isRefusing;
    outbox.event(
        new PeerEvent(peer.node, peer.incarnation, from, to, peer.fusedPhi, peer.reason()));
    boolean hasFailed = wasLive && !peer.isListedLive() && to != PeerState.LEFT;
    boolean isBack =
        peer.isListedLive() && (from == PeerState.UNREACHABLE || from == PeerState.DEAD);
    if (isBack || (hasFailed && peer.pings <= Pinger.OVERDUE_PINGS)) {
      onVerdict.accept(nowNanos);
    }
  }

  /** Marks a peer that is no longer silent as ALIVE, unless it is lossy or keeps pausing. */
  void clearSuspicion(RosterEntry peer, double phi, String reason, long nowNanos) {
    PeerObservation watch = peer.watch;
    if (peer.state == PeerState.UNREACHABLE && watch != null && watch.lossState.isHeld()) {
      watch.lossState.sole = true;
    } else {
      move(peer, PeerState.ALIVE, phi, reason, nowNanos);
    }
  }

  /** Makes a peer UNREACHABLE although it is not silent. */
  void hold(RosterEntry peer, String reason, long nowNanos) {
    if (peer.state == PeerState.ALIVE || peer.state == PeerState.SUSPECT) {
      watch(peer).lossState.sole = true;
      move(peer, PeerState.UNREACHABLE, 0, reason, nowNanos);
    }
  }

  /** Makes a held peer ALIVE, unless it is silent or another report still holds it. */
  void release(RosterEntry peer, String reason, long nowNanos) {
    PeerLossState lossState = watch(peer).lossState;
    if (lossState.sole && !lossState.isHeld()) {
      lossState.sole = false;
      move(peer, PeerState.ALIVE, 0, reason, nowNanos);
    }
  }

  /** Marks a newly discovered node as already gone, without publishing an event. */
  void markGone(RosterEntry peer, PeerState as, AccusationKind evidence, String reason) {
    peer.state = as;
    peer.listed = as;
    peer.listedReason = reason;
    peer.evidence = evidence;
    peer.isListedAsRefusing = evidence == AccusationKind.REFUSED;
    expected--;
    gone++;
    version++;
    forgetOldestBut(peer);
  }

  /** All transitions go through here. */
  void move(RosterEntry peer, PeerState to, double phi, String reason, long nowNanos) {
    PeerState from = peer.state;
    if (from == to || (peer.isGone() && to != PeerState.ALIVE)) {
      throw new IllegalStateException("node=" + peer.id() + " from=" + from + " to=" + to);
    }
    boolean wasGone = peer.isGone();
    transitions++;
    peer.state = to;
    peer.stateNanos = nowNanos;
    peer.reason = reason;
    peer.evidence = to == PeerState.ALIVE ? AccusationKind.SILENCE : peer.evidence;
    peer.fusedPhi = (float) phi;
    if (wasGone != peer.isGone()) {
      peer.clearAccusations();
      peer.endPings();
      peer.relay = null;
      expected += wasGone ? 1 : -1;
      gone += wasGone ? -1 : 1;
      version++;
      forgetOldestBut(peer);
    }
    peer.isConfirmed &= peer.isListedLive();
    if (to == PeerState.UNREACHABLE || !peer.isConfirmed) {
      doubt(peer, nowNanos);
    }
    publish(peer, nowNanos);
  }

  /**
   * Records the peer as the holder of its gossip address.
   *
   * @return another entry that still has the same address, or null
   */
  @Nullable RosterEntry settle(RosterEntry peer) {
    RosterEntry before = byAddress.put(peer.node.gossip(), peer);
    boolean same = before == peer || before == null;
    return same || !before.node.gossip().equals(peer.node.gossip()) ? null : before;
  }

  /** Records the peer as the holder of its gossip address, unless a running node has that. */
  void claim(RosterEntry peer) {
    byAddress.merge(peer.node.gossip(), peer, (holder, next) -> holder.isGone() ? next : holder);
  }

  /** Updates a peer's addresses. */
  void moveTo(RosterEntry peer, NodeInfo node) {
    if (byAddress.get(peer.node.gossip()) == peer) {
      byAddress.remove(peer.node.gossip());
    }
    peer.node = node;
    version++;
  }

  /** Returns the peer's observation state, creating it if needed. */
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

  /** Discards idle observation state. */
  void tidy() {
    watches.removeIf(watch -> {
      boolean idle = watch.isIdle();
      if (idle) {
        watch.peer.watch = null;
      }
      return idle;
    });
  }

  /** Converts an entry to the form sent to other nodes. */
  static RosterSyncEntry state(RosterEntry peer) {
    GossipedNodeState standing =
        switch (peer.state) {
          case ALIVE, SUSPECT ->
              peer.isLost ? GossipedNodeState.UNREACHABLE : GossipedNodeState.ALIVE;
          case UNREACHABLE -> GossipedNodeState.UNREACHABLE;
          case DEAD -> GossipedNodeState.DEAD;
          case LEFT -> GossipedNodeState.LEFT;
        };
    return new RosterSyncEntry(peer.node, peer.birth, peer.incarnation, standing, peer.evidence);
  }

  /**
   * An order-independent digest of the active nodes, their incarnations, announcements and reach.
   */
  long digest(long ownIncarnation) {
    long sum = mix(self, ownIncarnation);
    for (int i = 1; i < all.size(); i++) {
      RosterEntry peer = all.get(i);
      if (!peer.isGone()) {
        sum +=
            mix(peer, peer.listed == PeerState.UNREACHABLE ? ~peer.incarnation : peer.incarnation);
      }
    }
    return sum;
  }

  private static long mix(RosterEntry entry, long incarnation) {
    return ObserverSelection.draw(entry.hash + entry.node.announcement().revision(), incarnation);
  }

  /** Removes DEAD and LEFT nodes after their retention time. */
  void forget(long nowNanos) {
    for (RosterEntry peer : List.copyOf(peers())) {
      long keep =
          peer.state == PeerState.DEAD
              ? GossipOptions.deadNanosMax()
              : GossipOptions.leftNanosMax();
      if (peer.isGone() && nowNanos - peer.stateNanos > keep) {
        remove(peer);
      }
    }
  }

  /**
   * Evicts the oldest DEAD or LEFT entry when over the limit. Keeps {@code latest}, which is still
   * in use.
   */
  private void forgetOldestBut(RosterEntry latest) {
    if (gone <= GossipOptions.GONE_MAX) {
      return;
    }
    RosterEntry oldest = null;
    for (int i = 1; i < all.size(); i++) {
      RosterEntry peer = all.get(i);
      boolean older = oldest == null || peer.stateNanos - oldest.stateNanos < 0;
      oldest = peer.isGone() && peer != latest && older ? peer : oldest;
    }
    if (oldest == null) {
      throw new IllegalStateException("gone=" + gone + " but no entry is DEAD or LEFT");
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
