package io.phial.core.member;

import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a node finds out before it takes part: which other nodes of its cluster it can talk to, and
 * whether its id is free. It asks its seeds again and again, and answers others that start at the
 * same time. {@link Membership} takes over from it. Not thread-safe.
 */
public final class PreJoinDiscovery {
  /** Time between two rounds of questions. */
  static final long PAUSE_NANOS = 200_000_000L;

  /** An answer that the id is taken counts for this long, so that it has to be repeated. */
  static final long TAKEN_NANOS = 5 * PAUSE_NANOS;

  private static final int FOUND_MAX = 1_024;

  private final NodeInfo self;
  private final Frame.Speaker speaker;
  private final BiConsumer<Endpoint, Frame> send;
  private final Set<Endpoint> found = new LinkedHashSet<>();
  private List<Endpoint> seeds = List.of();
  private boolean asked;
  private long askedNanos;
  private @Nullable NodeInfo holder;
  private long takenNanos;

  /**
   * Creates it; sends nothing.
   *
   * @param self this node
   * @param incarnation the one that it will join with
   * @param send sends a frame as a datagram, which may be lost
   */
  public PreJoinDiscovery(NodeInfo self, long incarnation, BiConsumer<Endpoint, Frame> send) {
    this.self = self;
    this.speaker = new Frame.Speaker(self.id(), incarnation, incarnation);
    this.send = send;
  }

  /** Whom to ask from now on; this node's own address among them is ignored. */
  public void seeds(Collection<Endpoint> now) {
    seeds = now.stream().filter(seed -> !seed.equals(self.gossip())).toList();
  }

  /** True when there is somebody to ask. */
  public boolean hasSeeds() {
    return !seeds.isEmpty();
  }

  /** Asks when it is time; call several times a second. */
  public void onTick(long nowNanos) {
    if (asked && nowNanos - askedNanos < PAUSE_NANOS) {
      return;
    }
    asked = true;
    askedNanos = nowNanos;
    seeds.forEach(seed -> send.accept(seed, new Frame.Inquiry(speaker, self)));
  }

  /** Takes a frame that passed the seal; all but questions and their answers are ignored. */
  public void onFrame(Endpoint from, Frame frame, long nowNanos) {
    if (frame instanceof Frame.Inquiry inquiry) {
      if (!inquiry.node().gossip().equals(self.gossip())) {
        find(inquiry.node());
        NodeInfo owner = isBefore(inquiry) ? self : null;
        send.accept(from, new Frame.InquiryReply(speaker, self, owner));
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
    if (found.size() < FOUND_MAX) {
      found.add(node.gossip());
    }
  }

  /** Of two that start at once under one id the first keeps it, or else the lower address. */
  private boolean isBefore(Frame.Inquiry other) {
    if (!other.from().id().equals(speaker.id())) {
      return false;
    }
    int order = Long.compare(speaker.birth(), other.from().birth());
    String own = self.gossip().toString();
    return order < 0 || (order == 0 && own.compareTo(other.node().gossip().toString()) < 0);
  }

  /** Gossip addresses of the nodes of this cluster that were heard. */
  public Set<Endpoint> found() {
    return Set.copyOf(found);
  }

  /** The living node elsewhere that has this node's id; null when nobody says so. */
  public @Nullable NodeInfo holder(long nowNanos) {
    return holder != null && nowNanos - takenNanos < TAKEN_NANOS ? holder : null;
  }

  /**
   * Answers a question in the name of a node that takes part.
   *
   * @param owner the living node that has the asker's id, or null
   */
  static Frame.InquiryReply answer(
      Frame.Speaker speaker, NodeInfo self, Frame.Inquiry inquiry, @Nullable NodeInfo owner) {
    boolean elsewhere = owner != null && !owner.gossip().equals(inquiry.node().gossip());
    return new Frame.InquiryReply(speaker, self, elsewhere ? owner : null);
  }
}
