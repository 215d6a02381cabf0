package io.phial.core.member;

import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.ClientFrame;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Envelope;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries frames about clients past broken and lossy links between nodes. A frame that its target
 * does not confirm is sent again, alternately through a third node and directly. Later frames take
 * the route that works. Frames may arrive twice or out of order. Not thread-safe.
 */
public final class ClientFrameRouter {
  /** Frames per peer and timeout that ask for a receipt. Limits both memory and receipts. */
  static final int TRACKED_MAX = 256;

  /** Retries that a peer gets without confirming anything, so a stalled one is not flooded. */
  static final int RETRY_BUDGET = 128;

  static final int RETRIES_PER_FRAME = 3;

  private static final long TIMEOUT_NANOS_MIN = 100_000_000;
  private static final long TIMEOUT_NANOS_MAX = 1_000_000_000;
  private static final long DIRECT_TRIAL_NANOS = 1_000_000_000;

  /** What happened to a frame, apart from ordinary delivery. */
  public enum Outcome {
    /** It was sent again. */
    RETRIED,
    /** This node passed it on between two others. */
    RELAYED,
    /** No receipt came, and it is not sent again. */
    UNCONFIRMED,
    /** It was sent without asking for a receipt, because of the volume of traffic. */
    UNTRACKED,
    /** It was for another node, and this node could not pass it on. */
    UNROUTABLE
  }

  private record Attempt(Envelope envelope, Endpoint route, int retriesLeft, long sentNanos) {}

  private final String selfId;
  private final BiConsumer<Endpoint, Frame> network;
  private final BiConsumer<Endpoint, Frame> receiver;
  private final Consumer<Outcome> counter;
  private final Map<String, Endpoint> addresses = new HashMap<>();
  private Map<Endpoint, Peer> peers = Map.of();
  private long timeoutNanos = TIMEOUT_NANOS_MIN;
  private int number;

  /**
   * Creates a router that knows no peers yet.
   *
   * @param network sends a datagram
   * @param receiver takes the frames for this node, with the address to reply to
   */
  public ClientFrameRouter(
      String selfId,
      BiConsumer<Endpoint, Frame> network,
      BiConsumer<Endpoint, Frame> receiver,
      Consumer<Outcome> counter) {
    this.selfId = selfId;
    this.network = network;
    this.receiver = receiver;
    this.counter = counter;
  }

  /** Updates the peers. Only ALIVE and SUSPECT nodes get retries or serve as relays. */
  public void onMembers(List<Member> members) {
    Map<Endpoint, Peer> next = new LinkedHashMap<>();
    long roundTripNanos = 0;
    addresses.clear();
    for (Member member : members) {
      NodeInfo node = member.node();
      boolean up = member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT;
      if (up && !node.id().equals(selfId)) {
        Peer known = peers.get(node.gossip());
        next.put(node.gossip(), known != null && known.node.equals(node) ? known : new Peer(node));
        addresses.put(node.id(), node.gossip());
        roundTripNanos = Math.max(roundTripNanos, member.roundTripNanos());
      }
    }
    peers = next;
    // A relayed frame and its receipt cross two links each.
    timeoutNanos = Math.min(TIMEOUT_NANOS_MAX, TIMEOUT_NANOS_MIN + 2 * roundTripNanos);
  }

  /** Sends a frame. Unless it is about clients and for a peer, it goes out once and unchanged. */
  public void send(Endpoint to, Frame frame, long nowNanos) {
    Peer peer = peers.get(to);
    if (peer != null && frame instanceof ClientFrame content) {
      peer.send(content, nowNanos);
    } else {
      network.accept(to, frame);
    }
  }

  /** Delivers or relays an envelope. Its receipt returns the way it came. */
  public void onEnvelope(Endpoint from, Envelope envelope) {
    ClientFrame content = envelope.content();
    Endpoint origin = addresses.getOrDefault(content.sender(), from);
    if (!envelope.target().equals(selfId)) {
      relay(envelope);
    } else if (content instanceof Envelope.Receipt receipt) {
      Peer peer = peers.get(origin);
      if (peer != null && peer.node.id().equals(receipt.sender())) {
        peer.onReceipt(receipt, envelope.relayed());
      }
    } else {
      if (envelope.number() != Envelope.NO_RECEIPT) {
        ClientFrame answer = new Envelope.Receipt(selfId, envelope.number());
        network.accept(from, new Envelope(content.sender(), Envelope.NO_RECEIPT, false, answer));
      }
      receiver.accept(origin, content);
    }
  }

  private void relay(Envelope envelope) {
    Endpoint to = addresses.get(envelope.target());
    if (to == null || envelope.relayed()) {
      counter.accept(Outcome.UNROUTABLE);
      return;
    }
    counter.accept(Outcome.RELAYED);
    network.accept(
        to, new Envelope(envelope.target(), envelope.number(), true, envelope.content()));
  }

  /** Retries the frames whose receipts are overdue. */
  public void onTick(long nowNanos) {
    for (Peer peer : peers.values()) {
      peer.onTick(nowNanos);
    }
  }

  private final class Peer {
    private final NodeInfo node;
    private final ArrayDeque<Attempt> recent = new ArrayDeque<>();
    private final Set<Integer> unconfirmed = new HashSet<>();
    private @Nullable Endpoint relay;
    private int relaysTried;
    private long directNanos;
    private int budget = RETRY_BUDGET;

    Peer(NodeInfo node) {
      this.node = node;
    }

    void send(ClientFrame content, long nowNanos) {
      if (recent.size() >= TRACKED_MAX) {
        counter.accept(Outcome.UNTRACKED);
        network.accept(route(), new Envelope(node.id(), Envelope.NO_RECEIPT, false, content));
        return;
      }
      number = number % Integer.MAX_VALUE + 1;
      Envelope envelope = new Envelope(node.id(), number, false, content);
      // The broker connector repeats its own reports. A late copy would break their order.
      attempt(envelope, content instanceof BrokerReport ? 0 : RETRIES_PER_FRAME, nowNanos);
      if (relay != null && nowNanos - directNanos >= DIRECT_TRIAL_NANOS) {
        directNanos = nowNanos;
        network.accept(node.gossip(), envelope);
      }
    }

    private void attempt(Envelope envelope, int retriesLeft, long nowNanos) {
      recent.add(new Attempt(envelope, route(), retriesLeft, nowNanos));
      unconfirmed.add(envelope.number());
      network.accept(route(), envelope);
    }

    private Endpoint route() {
      return relay != null && peers.containsKey(relay) ? relay : node.gossip();
    }

    void onReceipt(Envelope.Receipt receipt, boolean relayed) {
      unconfirmed.remove(receipt.number());
      budget = Math.min(RETRY_BUDGET, budget + RETRIES_PER_FRAME);
      if (!relayed) {
        relay = null;
      }
    }

    void onTick(long nowNanos) {
      while (!recent.isEmpty() && nowNanos - recent.element().sentNanos() >= timeoutNanos) {
        Attempt oldest = recent.remove();
        if (unconfirmed.remove(oldest.envelope().number())) {
          onTimeout(oldest, nowNanos);
        }
      }
    }

    private void onTimeout(Attempt failed, long nowNanos) {
      if (failed.route().equals(route())) {
        relay = route().equals(node.gossip()) ? nextRelay() : null;
        directNanos = nowNanos;
      }
      // After a stall of this node, old beats no longer show that their clients are alive.
      boolean stale = nowNanos - failed.sentNanos() > 2 * TIMEOUT_NANOS_MAX;
      if (failed.retriesLeft() == 0 || budget == 0 || stale) {
        counter.accept(Outcome.UNCONFIRMED);
        return;
      }
      budget--;
      counter.accept(Outcome.RETRIED);
      attempt(failed.envelope(), failed.retriesLeft() - 1, nowNanos);
    }

    private @Nullable Endpoint nextRelay() {
      List<Endpoint> others =
          peers.keySet().stream().filter(address -> !address.equals(node.gossip())).toList();
      return others.isEmpty() ? null : others.get(Math.floorMod(relaysTried++, others.size()));
    }
  }
}
