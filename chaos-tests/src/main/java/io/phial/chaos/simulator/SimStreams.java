package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.membership.wire.StreamPacket;
import io.phial.node.routing.PeerStreamConnections;
import io.phial.node.routing.Routing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One node's TCP connections to the others, as {@code PeerStreamConnections} maintains them. */
final class SimStreams implements Routing.Network {
  /** About the size of a beat in a stream. */
  private static final int BEAT_BYTES = 32;

  private final SimProcess process;
  private final SimCluster cluster;
  private final Map<String, Outbound> outbound = new HashMap<>();

  SimStreams(SimProcess process) {
    this.process = process;
    this.cluster = process.cluster;
  }

  @Override
  public void transmit(String node, StreamPacket packet) {
    outbound.computeIfAbsent(node, Outbound::new).write(cluster.encode(packet));
  }

  @Override
  public void reconnect(String node) {
    outbound.computeIfAbsent(node, Outbound::new).dial();
  }

  private final class Outbound {
    private final SimNode peer;
    private @Nullable Connection connection;

    /** What was written since the dial that is under way. */
    private @Nullable List<byte[]> early;

    private long dialedNanos = -PeerStreamConnections.DIAL_GAP_NANOS;

    Outbound(String node) {
      peer = cluster.node(node);
    }

    void write(byte[] packet) {
      if (connection == null || connection.target.inbox.hasEnded()) {
        dial();
      } else {
        connection.write(packet);
      }
      if (early != null) {
        early.add(packet);
      }
    }

    void dial() {
      if (early != null
          || cluster.time.now() - dialedNanos < PeerStreamConnections.DIAL_GAP_NANOS) {
        return;
      }
      dialedNanos = cluster.time.now();
      List<byte[]> first = new ArrayList<>();
      early = first;
      // A lost SYN is repeated after a second, which is too late.
      long nanos = cluster.network.roundTripNanos(process.node, peer);
      process.inbox.later(
          nanos == Network.LOST ? PeerStreamConnections.CONNECT_MILLIS * MILLI : nanos,
          () -> {
            early = null;
            SimProcess target = process.run.process(peer.id);
            if (nanos != Network.LOST && target != null) {
              connection = new Connection(target);
              first.forEach(connection::write);
            }
          });
    }
  }

  /** Delivers in order. A replaced connection still delivers what it was given. */
  private final class Connection {
    private record Segment(byte[] packet, long dueNanos) {}

    private final SimProcess target;
    private final Inbox.Source socket;
    private final ArrayDeque<Segment> segments = new ArrayDeque<>();

    Connection(SimProcess target) {
      this.target = target;
      this.socket = target.inbox.source();
    }

    void write(byte[] packet) {
      long nanos = cluster.network.segmentNanos(process.node, target.node);
      segments.add(new Segment(packet, cluster.time.now() + nanos));
      if (segments.size() == 1) {
        cluster.time.later(nanos, () -> deliver(0));
      }
    }

    private void deliver(int retransmits) {
      if (cluster.network.isBlocked(process.node, target.node)) {
        cluster.time.later(Network.retransmitNanos(retransmits), () -> deliver(retransmits + 1));
        return;
      }
      byte[] packet = segments.remove().packet;
      if (!segments.isEmpty()) {
        long nanos = Math.max(0, segments.element().dueNanos - cluster.time.now());
        cluster.time.later(nanos, () -> deliver(0));
      }
      socket.arrive(() -> {
        var read = (StreamPacket) cluster.decode(packet);
        StreamPacket.Batch batch = read.batch();
        target.spend(
            CpuCosts.FORWARDED,
            batch == null ? 0 : target.run.weight * batch.messages().remaining() / BEAT_BYTES);
        target.routing.onPacket(read);
      });
    }
  }
}
