package io.phial.chaos.load;

import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.phial.client.ConnectionStatus;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Load-test clients of one protocol, all run by one event loop. */
final class Fleet implements AutoCloseable {
  /** Limits the starts and the wake-ups between two reads, so that answers do not pile up. */
  private static final int BATCH_MAX = 500;

  /** One client. Confined to the event loop. */
  abstract static class Client extends ClientTimingWheel.Entry {
    volatile boolean gone;

    /** Says goodbye, and then stops. */
    abstract void leave();

    /** Stops without a goodbye, as if killed. */
    void abandon() {
      gone = true;
      cancel();
    }

    /** Registers again, but not at the node of this number; -1 allows all. */
    abstract void rejoin(int lost);

    abstract ConnectionStatus status();
  }

  /** Counters across all clients, as in {@link ConnectionStatus}. Only {@link #count} writes. */
  static final class Totals {
    public int started;
    public int registered;
    public long beats;
    public long acknowledged;
    public long registrations;

    /** Datagrams that the socket did not take, or connections that did not open. */
    public long sendsFailed;
  }

  final FleetOptions options;
  final ResolvedNodes addresses;
  final TokenFile tokens;
  final @Nullable SessionFetcher sessions;
  final HandshakeThread handshakes = new HandshakeThread();
  final Statistics statistics = new Statistics();
  final long incarnation = System.currentTimeMillis();
  final String payload;
  final IoEventLoop loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()).next();
  volatile Totals totals = new Totals();
  private final ScheduledExecutorService lookups = Executors.newSingleThreadScheduledExecutor();
  private volatile boolean ending;

  // The fields below are confined to the event loop.
  final SplittableRandom random = new SplittableRandom(1);
  final ClientTimingWheel wheel = new ClientTimingWheel(System.nanoTime());
  long sendsFailed;
  private final List<Client> clients = new ArrayList<>();
  private long beganNanos;

  /**
   * Prepares the clients.
   *
   * @throws IllegalArgumentException if an option is out of bounds
   * @throws IOException if the CA file or the token file is unusable
   */
  Fleet(FleetOptions options) throws IOException {
    options.check();
    this.options = options;
    payload = "x".repeat(options.payloadBytes);
    addresses = new ResolvedNodes(options.nodes, options.lookup);
    tokens = new TokenFile(options.tokenFile);
    sessions = options.sessionsUrls.isEmpty() ? null : new SessionFetcher(options, tokens);
  }

  /** Starts the clients in the background. */
  Fleet start() {
    addresses.resolve();
    var _ = lookups.scheduleWithFixedDelay(addresses::resolve, 1, 1, TimeUnit.SECONDS);
    IntFunction<Client> starter =
        options.protocol == FleetOptions.Protocol.UDP
            ? new UdpClients(this)::start
            : index -> new ConnectedClient(this, index).connect();
    loop.execute(() -> turn(starter));
    loop.execute(this::count);
    return this;
  }

  /** Runs a task on the event loop after a delay. Only {@code execute} logs a task's failure. */
  void later(long nanos, Runnable task) {
    var _ = loop.schedule(() -> loop.execute(task), nanos, TimeUnit.NANOSECONDS);
  }

  private void turn(IntFunction<Client> starter) {
    long nowNanos = System.nanoTime();
    beganNanos = clients.isEmpty() ? nowNanos : beganNanos;
    int wanted = ending ? 0 : Math.min(options.clients, clients.size() + BATCH_MAX);
    while (clients.size() < wanted && pacedNanos(clients.size()) <= nowNanos - beganNanos) {
      clients.add(starter.apply(clients.size()));
    }
    long nanos = wheel.advance(nowNanos, BATCH_MAX);
    nanos = clients.size() < wanted ? Math.min(nanos, ClientTimingWheel.TICK_NANOS) : nanos;
    later(nowNanos + nanos - System.nanoTime(), () -> turn(starter));
  }

  private long pacedNanos(int index) {
    return index * 1_000_000_000L / options.startsPerSecond;
  }

  private void count() {
    long begunNanos = System.nanoTime();
    Totals sum = new Totals();
    sum.started = clients.size();
    sum.sendsFailed = sendsFailed;
    for (Client client : clients) {
      ConnectionStatus status = client.status();
      sum.registered += status.registered() && !client.gone ? 1 : 0;
      sum.beats += status.beats();
      sum.acknowledged += status.acknowledged();
      sum.registrations += status.registrations();
    }
    totals = sum;
    // Counting gets 2 % of the time, so that it does not delay beats, within 0.1 s and 2 s.
    long pauseNanos = Math.max(100_000_000L, 50 * (System.nanoTime() - begunNanos));
    later(Math.min(2_000_000_000L, pauseNanos), this::count);
  }

  /** Schedules a client's wake-up with a random delay. Only for the event loop. */
  void wakeWithJitter(Client client, long atNanos) {
    wheel.schedule(client, atNanos + random.nextLong(options.jitter.toNanos() + 1));
  }

  /** Stops the clients in this range without a goodbye, as if they were killed. */
  void abandon(int from, int until) {
    loop.execute(() -> clients.stream().limit(until).skip(from).forEach(Client::abandon));
  }

  /**
   * Re-registers all clients simultaneously, as after a network outage.
   *
   * @param lost the number of a node that is gone, whose clients go to the others; -1 for none
   */
  void rejoin(int lost) {
    loop.execute(() -> clients.forEach(client -> client.rejoin(lost)));
  }

  /**
   * Starts no more clients, and lets the others say goodbye. Goodbyes are paced like starts,
   * because a node would drop part of a burst. Blocks.
   */
  void leave() throws InterruptedException {
    ending = true;
    List<Client> all = loop.submit(() -> List.copyOf(clients)).sync().getNow();
    long begunNanos = System.nanoTime();
    for (int i = 0; i < all.size(); i++) {
      TimeUnit.NANOSECONDS.sleep(begunNanos + pacedNanos(i) - System.nanoTime());
      loop.execute(all.get(i)::leave);
    }
    Poll.until(Duration.ofSeconds(5), () -> all.stream().allMatch(client -> client.gone));
  }

  /** Stops all clients without a goodbye and closes their sockets. */
  @Override
  public void close() {
    lookups.shutdownNow();
    if (sessions != null) {
      sessions.close();
    }
    abandon(0, options.clients);
    loop.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5_000);
    handshakes.close();
  }
}
