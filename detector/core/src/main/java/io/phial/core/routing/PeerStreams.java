package io.phial.core.routing;

import static io.phial.common.Nanos.SECOND;

import io.phial.core.blind.BlindPeriods;
import io.phial.core.report.Message;
import io.phial.membership.wire.StreamPacket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The streams of one node to the others. Opens them on demand, and relays. Not thread-safe. */
final class PeerStreams implements PeerStream.Host {
  /** Clients are sent away after this long, if no third node can relay or the stream is new. */
  private static final long CUT_OFF_NANOS = 2 * SECOND;

  private final String selfId;
  private final int queueBytesMax;
  private final Router router;
  private final Router.Actions actions;
  private final Map<String, PeerStream> streams = new TreeMap<>();

  /** The nodes that may be running, and those of them that gossip can reach. */
  private Set<String> peers = Set.of();

  private List<String> reachable = List.of();
  private long lastIncarnation;
  private int relaysTried;
  private long toldEpoch;
  private long behindSinceNanos;
  private boolean isBehind;

  PeerStreams(
      String selfId,
      long firstIncarnation,
      int queueBytesMax,
      Router router,
      Router.Actions actions) {
    this.selfId = selfId;
    this.lastIncarnation = firstIncarnation;
    this.queueBytesMax = queueBytesMax;
    this.router = router;
    this.actions = actions;
  }

  void onPeers(Set<String> running, List<String> reached, long nowNanos) {
    peers = running;
    reachable = reached;
    for (String peer : List.copyOf(streams.keySet())) {
      if (!peers.contains(peer)) {
        end(peer, nowNanos);
      }
    }
  }

  private void end(String peer, long nowNanos) {
    streams.remove(peer);
    actions.onAccessNodeLost(peer);
    router.onStreamLost(peer, nowNanos);
  }

  Set<String> peers() {
    return peers;
  }

  private @Nullable PeerStream to(String peer, long nowNanos) {
    PeerStream stream = streams.get(peer);
    if (stream == null && peers.contains(peer)) {
      stream = new PeerStream(selfId, peer, ++lastIncarnation, queueBytesMax, this, nowNanos);
      streams.put(peer, stream);
    }
    return stream;
  }

  /** Queues a report. Returns false if the node is gone or its stream is congested. */
  boolean offer(String peer, Message.Delivery delivery, long nowNanos) {
    PeerStream stream = to(peer, nowNanos);
    return stream != null && !stream.isCongested() && stream.offer(delivery, nowNanos);
  }

  /** Queues a reply. If there is no room, the stream ends, and the peer repeats its requests. */
  void reply(String peer, Message reply, long nowNanos) {
    PeerStream stream = to(peer, nowNanos);
    if (stream != null && !stream.offer(reply, nowNanos)) {
      end(peer, nowNanos);
    }
  }

  void flush(long watermarkNanos, long epoch, long nowNanos) {
    if (epoch != toldEpoch) {
      // Only a batch shows a node that its view is old, and an idle stream has none.
      toldEpoch = epoch;
      reachable.forEach(peer -> Objects.requireNonNull(to(peer, nowNanos)).tickOnce());
    }
    boolean isAnyAhead = false;
    for (PeerStream stream : streams.values()) {
      stream.flush(watermarkNanos, epoch, nowNanos);
      isAnyAhead |= stream.peerEpoch() > epoch;
    }
    behindSinceNanos = isBehind ? behindSinceNanos : nowNanos;
    isBehind = isAnyAhead;
    boolean takesBeats = epoch != 0 && !isViewOutdated(nowNanos);
    if (isBehind && takesBeats && nowNanos - behindSinceNanos > BlindPeriods.LATE_NANOS) {
      // Any node may own our clients by now, even one that gets no reports under our view.
      reachable.forEach(peer -> Objects.requireNonNull(to(peer, nowNanos)).activate(nowNanos));
    }
  }

  void onPacket(StreamPacket packet, long nowNanos) {
    boolean isForUs = packet.to().equals(selfId);
    // A relay opens its own stream to the target too, which repairs the connection if it breaks.
    PeerStream stream = to(isForUs ? packet.from() : packet.to(), nowNanos);
    if (stream != null && isForUs && stream.isFromLowerRestart(packet, nowNanos)) {
      end(packet.from(), nowNanos);
    } else if (stream != null && isForUs) {
      stream.onPacket(packet, nowNanos);
    } else if (stream != null && packet.relay() == null) {
      actions.count(Router.Outcome.RELAYED);
      actions.transmit(packet.to(), packet.relayedBy(selfId));
    }
  }

  /** Whether the clients of this owner would do better at another node. */
  boolean isCutOff(String peer, long nowNanos) {
    PeerStream stream = streams.get(peer);
    return stream != null
        && stream.stalledNanos(nowNanos) > CUT_OFF_NANOS
        && (peers.size() == 1 || stream.isUnheard());
  }

  /** Whether other nodes have had a newer view for so long that this node's is of no use. */
  boolean isViewOutdated(long nowNanos) {
    return isBehind && nowNanos - behindSinceNanos > 2 * CUT_OFF_NANOS;
  }

  Map<String, Long> peerEpochs() {
    return streams.entrySet().stream()
        .filter(it -> it.getValue().peerEpoch() >= 0)
        .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().peerEpoch()));
  }

  long lagNanos(long nowNanos) {
    long nanos = 0;
    for (PeerStream stream : streams.values()) {
      nanos = Math.max(nanos, stream.lagNanos(nowNanos));
    }
    return nanos;
  }

  boolean isIdle() {
    return streams.values().stream().allMatch(PeerStream::isIdle);
  }

  List<Router.StreamState> states(long nowNanos) {
    List<Router.StreamState> states = new ArrayList<>();
    streams.forEach((peer, stream) ->
        states.add(
            new Router.StreamState(
                peer, stream.relay(), reachable.contains(peer) && stream.isLate(nowNanos))));
    return states;
  }

  @Override
  public void transmit(String node, StreamPacket packet) {
    actions.transmit(node, packet);
  }

  @Override
  public void reconnect(String peer) {
    actions.reconnect(peer);
  }

  @Override
  public @Nullable String onStalled(String peer) {
    actions.count(Router.Outcome.STALLED);
    List<String> others = reachable.stream().filter(node -> !node.equals(peer)).toList();
    return others.isEmpty() ? null : others.get(Math.floorMod(relaysTried++, others.size()));
  }

  @Override
  public void onRestarted(String peer, boolean hasDelivered, long nowNanos) {
    // After a partition, a late packet may name an incarnation that has ended. No client was using
    // that one.
    if (hasDelivered) {
      actions.onAccessNodeLost(peer);
    }
    router.onStreamLost(peer, nowNanos);
  }

  @Override
  public void onMessage(String peer, Message message, long nowNanos) {
    router.onMessage(peer, message, nowNanos);
  }

  @Override
  public void onMalformed() {
    actions.count(Router.Outcome.MALFORMED);
  }
}
