package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatus;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.protocol.SessionTickets;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjLongConsumer;

/**
 * UDP clients on a few shared sockets. Each runs the SDK's protocol: registration, beats, acks and
 * failover. A client takes about 800 bytes here. Confined to the event loop.
 */
final class UdpClients {
  private static final int SOCKETS_PER_ADDRESS = 4;
  private static final int NONCE_AT = 8;

  private final Fleet fleet;
  private final List<Endpoint> nodes;
  private final UdpSockets sockets;

  // Replies are routed by session, or by nonce during registration.
  private final Map<Integer, UdpClient> bySession = new HashMap<>();
  private final Map<Long, UdpClient> byNonce = new HashMap<>();

  UdpClients(Fleet fleet) {
    this.fleet = fleet;
    nodes = fleet.options.nodes;
    sockets = new UdpSockets(fleet.loop, this::onDatagram);
    fleet.loop.execute(this::closeObsoleteSockets);
  }

  Fleet.Client start(int index) {
    UdpClient client = new UdpClient(index);
    client.tell(DrivenClient::start);
    return client;
  }

  private void closeObsoleteSockets() {
    sockets.closeIf(address -> fleet.addresses.indexOf(address) < 0);
    fleet.later(1_000_000_000L, this::closeObsoleteSockets);
  }

  @SuppressWarnings("ByteBufferBackingArray") // UdpSockets allocates it, so the offset is 0.
  private void onDatagram(SocketAddress from, ByteBuffer datagram) {
    int session = datagram.limit() < SessionTickets.REQUEST_BYTES ? 0 : datagram.getInt(0);
    boolean hasNonce = session == 0 && datagram.limit() >= NONCE_AT + Long.BYTES;
    UdpClient client = hasNonce ? byNonce.get(datagram.getLong(NONCE_AT)) : bySession.get(session);
    if (client != null && !client.gone) {
      int node = fleet.addresses.indexOf(from);
      int own = node < 0 ? DrivenClient.ANY_NODE : Math.floorMod(node - client.index, nodes.size());
      long nowNanos = System.nanoTime();
      client.protocol.receive(own, datagram.array(), datagram.limit(), nowNanos);
      client.arm(nowNanos);
    }
  }

  /** One client. It numbers the nodes from its first one. */
  private final class UdpClient extends Fleet.Client implements DrivenClient.Network {
    private final int index;
    private final DrivenClient protocol;
    private long wantedNanos;
    private int attempt;
    private int session;
    private long nonce;

    UdpClient(int index) {
      this.index = index;
      attempt = index;
      List<Endpoint> mine = new ArrayList<>(nodes);
      Collections.rotate(mine, -index);
      protocol =
          Phial.builder()
              .id(fleet.options.idPrefix + index)
              .nodes(mine)
              .interval(fleet.options.interval)
              .incarnation(fleet.incarnation)
              .listener(fleet.statistics)
              .random(fleet.random.split())
              .driven(this, fleet.payload);
    }

    @Override
    void wake(long nowNanos, long lateNanos) {
      fleet.statistics.onLate(lateNanos);
      protocol.wake(nowNanos);
      arm(nowNanos);
    }

    @Override
    void leave() {
      tell(DrivenClient::leave);
    }

    /** The clients of the lost node go evenly to the others. */
    @Override
    void rejoin(int lost) {
      int size = nodes.size();
      int node = protocol.node();
      boolean stays = size < 2 || (index + node) % size != lost;
      int next = stays ? node : (node + 1 + index / size % (size - 1)) % size;
      tell((client, nowNanos) -> client.rejoin(next, nowNanos));
    }

    @Override
    ConnectionStatus status() {
      return protocol.status();
    }

    /** Gives the protocol an input with the time, unless the client has stopped. */
    private void tell(ObjLongConsumer<DrivenClient> input) {
      if (!gone) {
        long nowNanos = System.nanoTime();
        input.accept(protocol, nowNanos);
        arm(nowNanos);
      }
    }

    private void arm(long nowNanos) {
      long at = protocol.wakeAtNanos();
      if (protocol.isOver()) {
        abandon();
      } else if (at != wantedNanos || !isScheduled()) {
        wantedNanos = at;
        fleet.wakeWithJitter(this, nowNanos + Math.max(at - nowNanos, 0));
      }
    }

    @Override
    public void refresh(int node) {
      attempt++;
    }

    @Override
    public boolean requestsSessions() {
      return fleet.sessions != null;
    }

    @Override
    public void requestSession(String target) {
      Objects.requireNonNull(fleet.sessions)
          .fetch(target, outcome -> fleet.loop.execute(() -> tell(outcome)));
    }

    @Override
    public void send(int node, byte[] data) {
      ByteBuffer datagram = ByteBuffer.wrap(data);
      boolean hasTicket = SessionTickets.read(data, data.length) != SessionTickets.NONE;
      int current = datagram.getInt(hasTicket ? SessionTickets.HEADER_BYTES : 0);
      if (current == 0) {
        byNonce.remove(nonce, this);
        nonce = datagram.getLong(NONCE_AT);
        byNonce.put(nonce, this);
      } else if (current != session) {
        byNonce.remove(nonce, this);
        bySession.remove(session, this);
        session = current;
        bySession.put(session, this);
      }
      InetSocketAddress to = fleet.addresses.address((index + node) % nodes.size(), attempt);
      fleet.sendsFailed += sockets.send(to, index % SOCKETS_PER_ADDRESS, datagram) ? 0 : 1;
    }
  }
}
