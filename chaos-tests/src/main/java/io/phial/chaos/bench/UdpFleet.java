package io.phial.chaos.bench;

import io.phial.client.ConnectionStatus;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Tickets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs many UDP load-test clients on one thread and a few shared sockets. Each client runs the full
 * protocol: registration, beats, acks and failover. Replies are routed by session, or by nonce
 * during registration.
 *
 * <p>Thread-safe; the shared listener runs on the fleet's thread. A client takes about 800 bytes
 * here.
 */
final class UdpFleet implements Fleet {
  /** The maximum number of clients per fleet. */
  static final int CLIENTS_MAX = 1_000_000;

  private static final int DATAGRAM_BYTES_MAX = 256;
  private static final int READS_MAX = 4_096;
  private static final int WAKES_MAX = 1_024;
  private static final int NONCE_AT = 8;
  private static final long COUNT_NANOS = 100_000_000L;
  // Counting visits every client. Limit its share of the time so that it does not delay beats.
  private static final long COUNT_SHARE = 50;
  // One slow count must not postpone the next by half a minute.
  private static final long COUNT_PAUSE_NANOS_MAX = 2_000_000_000L;

  private final UdpFleetOptions options;
  private final Thread thread;
  private final Selector selector;
  private final UdpFleetSockets sockets;
  private final ResolvedNodes addresses;
  private final List<Endpoint> nodes;
  private final ByteBuffer in = ByteBuffer.allocate(DATAGRAM_BYTES_MAX);
  private final @Nullable Client[] clients;
  private final Map<Long, Client> byNonce = new HashMap<>();
  private final Map<Integer, Client> bySession = new HashMap<>();
  private final ClientTimingWheel<Client> wakes = new ClientTimingWheel<>(System.nanoTime());
  private final ConcurrentLinkedQueue<Runnable> commands = new ConcurrentLinkedQueue<>();
  private final ConnectionStatusListener listener;
  private final LongConsumer lateNanos;
  private final SplittableRandom random;
  private final String payload;
  private final UdpFaultInjector faults;
  private final AtomicInteger stopped = new AtomicInteger();
  private @Nullable SessionFetcher fetcher;
  private boolean ending;
  private int started;
  private long beganNanos;
  private volatile boolean closed;
  private volatile Totals totals = new Totals(0, 0, 0, 0, 0, 0);

  /** One client. */
  private final class Client extends ClientTimingWheel.Sleeper<Client>
      implements DrivenClient.Network {
    final int first;
    private final int index;
    DrivenClient protocol;
    long wantedNanos;
    boolean gone;
    boolean staysAway;
    int attempt;
    long nonce;
    int session;

    Client(int index) {
      attempt = index;
      first = index % nodes.size();
      this.index = index;
      protocol = live(options.incarnation());
    }

    private DrivenClient live(long incarnation) {
      List<Endpoint> mine = new ArrayList<>();
      for (int i = 0; i < nodes.size(); i++) {
        mine.add(options.nodes().get((first + i) % nodes.size()));
      }
      return Phial.builder()
          .id(options.idPrefix() + index)
          .nodes(mine)
          .interval(options.interval())
          .incarnation(incarnation)
          .listener(listener)
          .random(random.split())
          .driven(this, payload);
    }

    void leave(long nowNanos) {
      if (!gone && protocol.status().registered()) {
        protocol.leave(nowNanos);
        arm(nowNanos);
      }
    }

    void leaveForGood() {
      staysAway = true;
      if (!gone) {
        protocol.leave(System.nanoTime());
        arm(System.nanoTime());
      }
    }

    void stop() {
      gone = true;
      stopped.incrementAndGet();
      wakes.remove(this);
      bySession.remove(session, this);
      byNonce.remove(nonce, this);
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
      DrivenClient asking = protocol;
      Objects.requireNonNull(fetcher)
          .fetch(target, outcome -> commands.add(() -> onFetched(asking, outcome)));
    }

    private void onFetched(DrivenClient asking, SessionFetcher.Outcome outcome) {
      if (!gone && asking == protocol) {
        outcome.report(protocol, System.nanoTime());
        arm(System.nanoTime());
      }
    }

    /** Restarts the client with a new incarnation after its goodbye. */
    private void comeBack(long nowNanos) {
      ConnectionStatus last = protocol.status();
      pastBeats += last.beats();
      pastAcknowledged += last.acknowledged();
      pastRegistrations += last.registrations();
      protocol = live(options.incarnation() + ++returns);
      protocol.start(nowNanos);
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
      if (faults.isLost()) {
        return;
      }
      InetSocketAddress address = addresses.address((first + node) % nodes.size(), attempt);
      sendsFailed += sockets.send(address, index % options.sockets(), data) ? 0 : 1;
    }

    void arm(long nowNanos) {
      if (protocol.isOver() && !gone) {
        if (staysAway) {
          stop();
        } else {
          comeBack(nowNanos);
        }
      }
      long at = protocol.wakeAtNanos();
      if (!gone && (at != wantedNanos || !isAsleep())) {
        wantedNanos = at;
        long jitter = options.jitterNanos() == 0 ? 0 : random.nextLong(options.jitterNanos() + 1);
        wakes.schedule(this, Math.max(at - nowNanos, 0) + nowNanos + jitter);
      }
    }
  }

  private long sendsFailed;
  // The number of restarts, and the totals of earlier incarnations.
  private long returns;
  private long pastBeats;
  private long pastAcknowledged;
  private long pastRegistrations;

  /**
   * Creates the fleet without starting the clients.
   *
   * @param listener receives the callbacks of all clients
   * @param lateNanos receives the delay of each wake-up, in nanoseconds
   * @throws UncheckedIOException when the selector cannot be opened
   */
  UdpFleet(UdpFleetOptions options, ConnectionStatusListener listener, LongConsumer lateNanos) {
    this(options, UdpFaultOptions.NONE, listener, lateNanos);
  }

  /** Creates a fleet with loss, churn or payloads. */
  UdpFleet(
      UdpFleetOptions options,
      UdpFaultOptions faultOptions,
      ConnectionStatusListener listener,
      LongConsumer lateNanos) {
    this(options, faultOptions, listener, lateNanos, InetAddress::getAllByName);
  }

  UdpFleet(
      UdpFleetOptions options,
      UdpFaultOptions faultOptions,
      ConnectionStatusListener listener,
      LongConsumer lateNanos,
      ResolvedNodes.Lookup lookup) {
    this.options = options;
    this.listener = listener;
    this.lateNanos = lateNanos;
    this.random = new SplittableRandom(options.seed());
    this.payload = "x".repeat(faultOptions.payloadBytes());
    this.faults = new UdpFaultInjector(faultOptions, random.split(), System.nanoTime());
    this.clients = new Client[options.clients()];
    this.nodes = options.nodes();
    this.addresses = new ResolvedNodes(nodes, lookup);
    try {
      selector = Selector.open();
      sockets = new UdpFleetSockets(selector);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    thread = new Thread(this::run, "phial-fleet");
    thread.setDaemon(true);
  }

  /** Makes clients get their keys over HTTP. Call before the start. The fleet closes it. */
  void fetchSessionsWith(SessionFetcher value) {
    fetcher = value;
  }

  /** Begins to register the clients. */
  @Override
  public void start() {
    addresses.start();
    thread.start();
  }

  /** Starts no more clients, and lets the others say goodbye at the pace of their start. Blocks. */
  @Override
  public void leave() throws InterruptedException {
    int count =
        CompletableFuture.supplyAsync(
                () -> {
                  ending = true;
                  return started;
                },
                commands::add)
            .orTimeout(1, TimeUnit.MINUTES)
            .join();
    Goodbyes.say(
        count,
        options.startsPerSecond(),
        i -> commands.add(() -> clients[i].leaveForGood()),
        stopped::get);
  }

  /** Stops the clients in this range without a goodbye, as if they were killed. */
  @Override
  public void abandon(int from, int until) {
    commands.add(
        () -> {
          for (int i = Math.max(0, from); i < Math.min(until, clients.length); i++) {
            Client client = clients[i];
            if (client != null && !client.gone) {
              client.stop();
            }
          }
        });
    selector.wakeup();
  }

  /**
   * Re-registers all clients simultaneously, as after a network outage.
   *
   * @param lost the number of a node that is gone, whose clients go evenly to the others; -1 for
   *     none
   */
  @Override
  public void rejoin(int lost) {
    commands.add(
        () -> {
          for (int i = 0; i < started; i++) {
            Client client = clients[i];
            if (client != null && !client.gone) {
              long now = System.nanoTime();
              client.protocol.rejoin(nodeBeside(client, lost, i), now);
              client.arm(now);
            }
          }
        });
    selector.wakeup();
  }

  private int nodeBeside(Client client, int lost, int number) {
    int node = client.protocol.node();
    boolean stays = lost < 0 || nodes.size() < 2 || (client.first + node) % nodes.size() != lost;
    return stays ? node : (node + 1 + number / nodes.size() % (nodes.size() - 1)) % nodes.size();
  }

  /** Returns the latest totals. */
  @Override
  public Totals totals() {
    return totals;
  }

  private void run() {
    beganNanos = System.nanoTime();
    long counted = beganNanos;
    long countTookNanos = 0;
    try {
      while (!closed) {
        long now = System.nanoTime();
        if (!ending) {
          startSome(now);
          churn(now);
        }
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

  private void startSome(long now) {
    long due = (long) ((now - beganNanos) / 1e9 * options.startsPerSecond()) + 1;
    for (int i = 0; started < Math.min(due, clients.length) && i < WAKES_MAX; i++) {
      Client client = new Client(started);
      clients[started++] = client;
      client.protocol.start(now);
      client.arm(now);
    }
  }

  private void churn(long now) {
    for (int due = faults.leaving(now); due > 0; due--) {
      Client client = clients[random.nextInt(started)];
      if (client != null) {
        client.leave(now);
      }
    }
  }

  private void wakeSome(long now) {
    for (int i = 0; i < WAKES_MAX; i++) {
      Client client = wakes.poll(now);
      if (client == null) {
        return;
      }
      lateNanos.accept(now - client.wokenAtNanos());
      client.protocol.wake(now);
      client.arm(now);
    }
  }

  private long pauseMillis(long now) {
    long millisMax = started < clients.length ? 1 : 10;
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
      if (in.position() >= Tickets.REQUEST_BYTES && !faults.isLost()) {
        take(from, in.array(), in.position());
      }
    }
  }

  private void take(SocketAddress from, byte[] data, int length) {
    int session = BeatCodec.session(data);
    Client client =
        session != 0
            ? bySession.get(session)
            : length >= NONCE_AT + Long.BYTES
                ? byNonce.get(ByteBuffer.wrap(data).getLong(NONCE_AT))
                : null;
    if (client == null || client.gone) {
      return;
    }
    int node = addresses.indexOf(from);
    int index = node < 0 ? DrivenClient.ANY_NODE : Math.floorMod(node - client.first, nodes.size());
    long now = System.nanoTime();
    client.protocol.receive(index, data, length, now);
    client.arm(now);
  }

  private void count() {
    int registered = 0;
    long beats = pastBeats;
    long acknowledged = pastAcknowledged;
    long registrations = pastRegistrations;
    for (int i = 0; i < started; i++) {
      Client client = clients[i];
      if (client != null) {
        ConnectionStatus status = client.protocol.status();
        registered += status.registered() && !client.gone ? 1 : 0;
        beats += status.beats();
        acknowledged += status.acknowledged();
        registrations += status.registrations();
      }
    }
    totals = new Totals(started, registered, beats, acknowledged, registrations, sendsFailed);
  }

  /** Stops all clients without a goodbye and closes the sockets. */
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
