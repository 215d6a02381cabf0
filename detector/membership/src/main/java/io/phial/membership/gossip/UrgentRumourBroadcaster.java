package io.phial.membership.gossip;

import io.phial.common.TokenBucket;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Broadcasts urgent rumours within a bandwidth budget.
 *
 * <p>In a small cluster, the origin sends to every node. In a larger one, each node relays a new
 * rumour to a few random nodes and to its successors on a hash ring. Random pushes reach nearly all
 * nodes in log n steps, and the ring covers the rest. Rumours over the budget wait for a later tick
 * and are batched into one frame. Beats carry them too.
 */
final class UrgentRumourBroadcaster {
  /** With up to this many peers, the origin sends to each directly. */
  static final int DIRECT_MAX = 16;

  private static final int RANDOM = 4;
  private static final int RING = 3;
  private static final int PENDING_MAX = 64;
  private static final double FRAME_BYTES = 100;

  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private final List<Rumour> pending = new ArrayList<>();
  private final TokenBucket allowance;

  UrgentRumourBroadcaster(
      GossipOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
    allowance = new TokenBucket(options.broadcastBytesMax(), options.broadcastBytesPerSecond());
  }

  /** True if a rumour's origin sends it to every node directly. */
  boolean isDirect() {
    return roster.expected() - 1 <= DIRECT_MAX;
  }

  /** Queues a rumour, replacing an older one on the same topic. */
  void add(Rumour rumour) {
    for (int i = 0; i < pending.size(); i++) {
      if (pending.get(i).topic().equals(rumour.topic())) {
        pending.set(i, rumour);
        return;
      }
    }
    if (pending.size() < PENDING_MAX) {
      pending.add(rumour);
    }
  }

  /** Sends pending rumours if the budget allows. */
  void flush(long nowNanos) {
    if (pending.isEmpty() || allowance.left(nowNanos) <= 0) {
      return;
    }
    List<Rumour> told = fitting();
    for (RosterEntry peer : isDirect() ? everybody() : some()) {
      tell(peer, told);
    }
    pending.removeAll(told);
  }

  /** The pending rumours that fit in one datagram, newest first. */
  private List<Rumour> fitting() {
    List<Rumour> told = new ArrayList<>();
    int bytes = FrameCodec.ENVELOPE_BYTES_MAX;
    for (int i = pending.size() - 1; i >= 0; i--) {
      bytes += pending.get(i).bytesMax();
      if (bytes > FrameCodec.DATAGRAM_BYTES_MAX && !told.isEmpty()) {
        break;
      }
      told.add(pending.get(i));
    }
    return told;
  }

  private void tell(RosterEntry peer, List<Rumour> told) {
    List<Rumour> forIt = new ArrayList<>(told.size());
    double bytes = FRAME_BYTES;
    for (Rumour rumour : told) {
      if (!rumour.subject().equals(peer.id())) {
        forIt.add(rumour);
        bytes += rumour.bytesMax();
      }
    }
    if (!forIt.isEmpty()) {
      allowance.spend(bytes);
      gossipSender.tell(peer.node.gossip(), forIt.toArray(Rumour[]::new));
    }
  }

  private List<RosterEntry> everybody() {
    return roster.peers().stream().filter(peer -> !peer.isGone()).toList();
  }

  private List<RosterEntry> some() {
    List<RosterEntry> live = new ArrayList<>(roster.peers());
    live.removeIf(peer -> peer.isGone() || peer.listed == PeerState.UNREACHABLE);
    List<RosterEntry> chosen = successors(live);
    live.removeAll(chosen);
    chosen.addAll(RandomSamples.of(live, RANDOM, random));
    return chosen;
  }

  /** This node's successors on the hash ring. */
  private List<RosterEntry> successors(List<RosterEntry> live) {
    List<RosterEntry> next = new ArrayList<>();
    long self = roster.self().hash;
    for (RosterEntry peer : live) {
      int at = next.size();
      while (at > 0 && Long.compareUnsigned(peer.hash - self, next.get(at - 1).hash - self) < 0) {
        at--;
      }
      if (at < RING) {
        next.add(at, peer);
        if (next.size() > RING) {
          next.remove(RING);
        }
      }
    }
    return next;
  }
}
