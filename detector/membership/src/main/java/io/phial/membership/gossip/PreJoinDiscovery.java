package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds reachable nodes and checks that this node's id is free before it joins. Polls the seeds and
 * answers other nodes that are starting at the same time. {@link GossipProtocol} takes over
 * afterwards. Not thread-safe.
 */
public final class PreJoinDiscovery {
  /** Time between rounds of inquiries. */
  static final long PAUSE_NANOS = 200_000_000L;

  /** A reply that the id is taken expires after this long unless repeated. */
  static final long TAKEN_NANOS = 5 * PAUSE_NANOS;

  /** Forget a node after this many silent rounds. Unlike time, rounds exclude our own pauses. */
  static final int SILENT_ROUNDS_MAX = 25;

  private static final int FOUND_MAX = 1_024;

  private final NodeInfo self;
  private final Frame.SenderId senderId;
  private final BiConsumer<Endpoint, Frame> send;
  private final Map<Endpoint, Long> heardInRound = new HashMap<>();
  private long round;
  private List<Endpoint> seeds = List.of();
  private boolean asked;
  private long askedNanos;
  private @Nullable NodeInfo holder;
  private long takenNanos;
  private @Nullable NodeInfo incompatible;

  /**
   * Creates the discovery without sending anything.
   *
   * @param self this node
   * @param incarnation the incarnation this node will join with
   * @param send sends a frame as a datagram, which may be lost
   */
  public PreJoinDiscovery(NodeInfo self, long incarnation, BiConsumer<Endpoint, Frame> send) {
    this.self = self;
    this.senderId = new Frame.SenderId(self.id(), incarnation, incarnation);
    this.send = send;
  }

  /** Replaces the seeds, ignoring this node's own address. */
  public void seeds(Collection<Endpoint> now) {
    seeds = now.stream().filter(seed -> !seed.equals(self.gossip())).toList();
  }

  /** True if there is at least one seed. */
  public boolean hasSeeds() {
    return !seeds.isEmpty();
  }

  /** Sends inquiries when due. Call several times a second. */
  public void onTick(long nowNanos) {
    if (asked && nowNanos - askedNanos < PAUSE_NANOS) {
      return;
    }
    asked = true;
    askedNanos = nowNanos;
    round++;
    heardInRound.values().removeIf(heard -> round - heard > SILENT_ROUNDS_MAX);
    seeds.forEach(seed -> send.accept(seed, new Frame.Inquiry(senderId, self)));
  }

  /** Handles a verified frame. Ignores everything except inquiries and their replies. */
  public void onFrame(Endpoint from, Frame frame, long nowNanos) {
    if (frame instanceof Frame.Inquiry inquiry) {
      if (!inquiry.node().gossip().equals(self.gossip())) {
        find(inquiry.node());
        NodeInfo owner = isBefore(inquiry) ? self : null;
        send.accept(from, new Frame.InquiryReply(senderId, self, owner));
      }
    } else if (frame instanceof Frame.InquiryReply reply) {
      find(reply.node());
      if (reply.holder() != null) {
        holder = reply.holder();
        takenNanos = nowNanos;
      }
    }
  }

  private void find(NodeInfo node) {
    if (!node.formats().overlaps(self.formats())) {
      incompatible = node;
    } else if (heardInRound.size() < FOUND_MAX || heardInRound.containsKey(node.gossip())) {
      heardInRound.put(node.gossip(), round);
    }
  }

  /**
   * If two starting nodes share an id, the earlier one keeps it. The lower address breaks a tie.
   */
  private boolean isBefore(Frame.Inquiry other) {
    if (!other.from().id().equals(senderId.id())) {
      return false;
    }
    int order = Long.compare(senderId.birth(), other.from().birth());
    String own = self.gossip().toString();
    return order < 0 || (order == 0 && own.compareTo(other.node().gossip().toString()) < 0);
  }

  /** Gossip addresses of the discovered nodes that still answer. */
  public Set<Endpoint> found() {
    return Set.copyOf(heardInRound.keySet());
  }

  /** A node that was heard and has no format level in common with this one, or null. */
  public @Nullable NodeInfo incompatible() {
    return incompatible;
  }

  /** The live node at another address that has this node's id, or null if none was reported. */
  public @Nullable NodeInfo holder(long nowNanos) {
    return holder != null && nowNanos - takenNanos < TAKEN_NANOS ? holder : null;
  }

  /**
   * Builds a member's reply to an inquiry.
   *
   * @param owner the live node that has the sender's id, or null
   */
  static Frame.InquiryReply answer(
      Frame.SenderId senderId, NodeInfo self, Frame.Inquiry inquiry, @Nullable NodeInfo owner) {
    boolean elsewhere = owner != null && !owner.gossip().equals(inquiry.node().gossip());
    return new Frame.InquiryReply(senderId, self, elsewhere ? owner : null);
  }
}
