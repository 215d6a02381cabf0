package io.phial.chaos.bench;

import io.phial.client.ConnectionStatus;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Tickets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * UDP clients on a few shared sockets. Each runs the SDK's protocol: registration, beats, acks and
 * failover. Replies are routed by session, or by nonce during registration. A client takes about
 * 800 bytes here.
 */
final class UdpFleet extends Fleet<UdpFleet.UdpClient> {
  private static final int SOCKETS_PER_ADDRESS = 4;
  private static final int DATAGRAM_BYTES_MAX = 256;
  private static final int READS_MAX = 4_096;
  private static final int WAKES_MAX = 1_024;
  private static final int NONCE_AT = 8;
  private static final long COUNT_NANOS = 100_000_000L;
  // Counting visits every client. Limit its share of the time so that it does not delay beats.
  private static final long COUNT_SHARE = 50;
  // One slow count must not postpone the next by half a minute.
  private static final long COUNT_PAUSE_NANOS_MAX = 2_000_000_000L;

  private final Thread thread = new Thread(this::run, "phial-fleet");
  private final Selector selector = Selector.open();
  private final UdpFleetSockets sockets = new UdpFleetSockets(selector);
  private final List<Endpoint> nodes;
  private final ByteBuffer in = ByteBuffer.allocate(DATAGRAM_BYTES_MAX);
  private final Map<Long, UdpClient> byNonce = new HashMap<>();
  private final Map<Integer, UdpClient> bySession = new HashMap<>();
  private final ClientTimingWheel<UdpClient> wakes = new ClientTimingWheel<>(System.nanoTime());
  private final ConcurrentLinkedQueue<Runnable> commands = new ConcurrentLinkedQueue<>();
  private final @Nullable SessionFetcher fetcher;
  private long sendsFailed;
  private volatile boolean closed;

  UdpFleet(FleetOptions options) throws IOException {
    super(options);
    nodes = options.nodes;
    fetcher =
        options.sessionsUrls.isEmpty()
            ? null
            : new SessionFetcher(options.sessionsUrls, options.credentials);
  }

  /** One client. It numbers the nodes from its first one. */
  final class UdpClient extends ClientTimingWheel.Sleeper<UdpClient>
      implements Fleet.Client, DrivenClient.Network {
    private final int index;
    private final DrivenClient protocol;
    private long wantedNanos;
    private boolean gone;
    private int attempt;
    private long nonce;
    private int session;

    UdpClient(int index) {
      this.index = index;
      attempt = index;
      List<Endpoint> mine = new ArrayList<>(nodes);
      Collections.rotate(mine, -index);
      protocol =
          Phial.builder()
              .id(options.idPrefix + index)
              .nodes(mine)
              .interval(options.interval)
              .incarnation(incarnation)
              .listener(statistics)
              .random(random.split())
              .driven(this, payload);
    }

    @Override
    public void leave() {
      tell(protocol::leave);
    }

    @Override
    public void abandon() {
      stopped.addAndGet(gone ? 0 : 1);
      gone = true;
      wakes.remove(this);
      bySession.remove(session, this);
      byNonce.remove(nonce, this);
    }

    /** The clients of the lost node go evenly to the others. */
    @Override
    public void rejoin(int lost) {
      int size = nodes.size();
      int node = protocol.node();
      boolean stays = size < 2 || (index + node) % size != lost;
      int next = stays ? node : (node + 1 + index / size % (size - 1)) % size;
      tell(nowNanos -> protocol.rejoin(next, nowNanos));
    }

    /** Gives the protocol an input with the time, unless the client has stopped. */
    private void tell(LongConsumer input) {
      if (!gone) {
        long nowNanos = System.nanoTime();
        input.accept(nowNanos);
        arm(nowNanos);
      }
    }

    @Override
    public void refresh(int node) {
      attempt++;
    }

    @Override
    public boolean requestsSessions() {
      return fetcher != null;
    }

    @Override
    public void requestSession(String target) {
      Objects.requireNonNull(fetcher)
          .fetch(target, outcome -> execute(() -> tell(now -> outcome.report(protocol, now))));
    }

    @Override
    public void send(int node, byte[] data) {
      boolean hasTicket = Tickets.read(data, data.length) != Tickets.NONE;
      int to = ByteBuffer.wrap(data).getInt(hasTicket ? Tickets.HEADER_BYTES : 0);
      if (to != 0 && to != session) {
        bySession.remove(session, this);
        session = to;
        bySession.put(to, this);
        byNonce.remove(nonce, this);
      } else if (to == 0) {
        byNonce.remove(nonce, this);
        nonce = ByteBuffer.wrap(data).getLong(NONCE_AT);
        byNonce.put(nonce, this);
      }
      InetSocketAddress address = addresses.address((index + node) % nodes.size(), attempt);
      sendsFailed += sockets.send(address, index % SOCKETS_PER_ADDRESS, data) ? 0 : 1;
    }

    private void arm(long nowNanos) {
      long at = protocol.wakeAtNanos();
      if (protocol.isOver()) {
        abandon();
      } else if (at != wantedNanos || !isAsleep()) {
        wantedNanos = at;
        wakes.schedule(this, Math.max(at - nowNanos, 0) + nowNanos + jitterNanos());
      }
    }
  }

  @Override
  void begin() {
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  void execute(Runnable task) {
    commands.add(task);
  }

  @Override
  UdpClient startClient(int index, long nowNanos) {
    UdpClient client = new UdpClient(index);
    client.protocol.start(nowNanos);
    client.arm(nowNanos);
    return client;
  }

  private void run() {
    long counted = System.nanoTime();
    long countTookNanos = 0;
    try {
      while (!closed) {
        long now = System.nanoTime();
        startSome(now, WAKES_MAX);
        wakeSome(now);
        long pauseNanos = Math.min(COUNT_PAUSE_NANOS_MAX, COUNT_SHARE * countTookNanos);
        if (now - counted > Math.max(COUNT_NANOS, pauseNanos)) {
          count();
          sockets.closeIf(address -> addresses.indexOf(address) < 0);
          counted = System.nanoTime();
          countTookNanos = counted - now;
        }
        long pauseMillis = pauseMillis(now);
        if (pauseMillis == 0) {
          selector.selectNow(this::read);
        } else {
          selector.select(this::read, pauseMillis);
        }
        for (Runnable command = commands.poll(); command != null; command = commands.poll()) {
          command.run();
        }
      }
      selector.close();
      sockets.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void wakeSome(long now) {
    for (int i = 0; i < WAKES_MAX; i++) {
      UdpClient client = wakes.poll(now);
      if (client == null) {
        return;
      }
      statistics.onLate(now - client.wokenAtNanos());
      client.protocol.wake(now);
      client.arm(now);
    }
  }

  private long pauseMillis(long now) {
    long millisMax = clients.size() < options.clients ? 1 : 10;
    return wakes.pauseNanos(now, millisMax * 1_000_000) / 1_000_000;
  }

  private void read(SelectionKey key) {
    DatagramChannel socket = (DatagramChannel) key.channel();
    for (int i = 0; i < READS_MAX; i++) {
      in.clear();
      SocketAddress from;
      try {
        from = socket.receive(in);
      } catch (IOException e) {
        return;
      }
      if (from == null) {
        return;
      }
      if (in.position() >= Tickets.REQUEST_BYTES) {
        take(from, in.array(), in.position());
      }
    }
  }

  private void take(SocketAddress from, byte[] data, int length) {
    int session = BeatCodec.session(data);
    UdpClient client =
        session != 0
            ? bySession.get(session)
            : length >= NONCE_AT + Long.BYTES
                ? byNonce.get(ByteBuffer.wrap(data).getLong(NONCE_AT))
                : null;
    if (client == null || client.gone) {
      return;
    }
    int node = addresses.indexOf(from);
    int index = node < 0 ? DrivenClient.ANY_NODE : Math.floorMod(node - client.index, nodes.size());
    long now = System.nanoTime();
    client.protocol.receive(index, data, length, now);
    client.arm(now);
  }

  private void count() {
    int registered = 0;
    long beats = 0;
    long acknowledged = 0;
    long registrations = 0;
    for (UdpClient client : clients) {
      ConnectionStatus status = client.protocol.status();
      registered += status.registered() && !client.gone ? 1 : 0;
      beats += status.beats();
      acknowledged += status.acknowledged();
      registrations += status.registrations();
    }
    totals =
        new Totals(clients.size(), registered, beats, acknowledged, registrations, sendsFailed);
  }

  @Override
  public void close() {
    closed = true;
    addresses.close();
    selector.wakeup();
    try {
      thread.join(5_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (fetcher != null) {
      fetcher.close();
    }
  }
}
