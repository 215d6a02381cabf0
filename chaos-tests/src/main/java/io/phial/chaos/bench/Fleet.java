package io.phial.chaos.bench;

import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Load-test clients of one protocol, all run by one thread. Methods may be called from any thread
 * unless they say otherwise.
 *
 * @param <C> the clients
 */
abstract class Fleet<C extends Fleet.Client> implements AutoCloseable {
  private static final Duration GOODBYE_LIMIT = Duration.ofSeconds(5);

  /** One client. Confined to the fleet's thread. */
  interface Client {
    /** Says goodbye, and then stops. */
    void leave();

    /** Stops without a goodbye, as if killed. */
    void abandon();

    /** Registers again, but not at the node of this number; -1 allows all. */
    void rejoin(int lost);
  }

  /**
   * Counters across all clients.
   *
   * @param started clients that began to register
   * @param registered clients that have a session now
   * @param beats beats sent, excluding retries
   * @param acknowledged beats
   * @param registrations that succeeded
   * @param sendsFailed datagrams that the socket did not take, or connections that did not open
   */
  record Totals(
      int started,
      int registered,
      long beats,
      long acknowledged,
      long registrations,
      long sendsFailed) {}

  final FleetOptions options;
  final Statistics statistics = new Statistics();
  final ResolvedNodes addresses;

  /** Counts the clients that have stopped for good. */
  final AtomicInteger stopped = new AtomicInteger();

  volatile Totals totals = new Totals(0, 0, 0, 0, 0, 0);

  // The fields below are confined to the fleet's thread.
  final List<C> clients = new ArrayList<>();
  final SplittableRandom random = new SplittableRandom(1);
  final long incarnation = System.currentTimeMillis();
  final String payload;
  private long beganNanos;
  private boolean ending;

  Fleet(FleetOptions options) {
    this.options = options;
    this.addresses = new ResolvedNodes(options.nodes, options.lookup);
    this.payload = options.payload();
  }

  /**
   * Starts the clients in the background.
   *
   * @throws IllegalArgumentException if an option is out of bounds
   * @throws IOException if the CA file is unusable
   */
  static Fleet<?> start(FleetOptions options) throws IOException {
    options.check();
    Fleet<?> fleet =
        options.protocol == FleetOptions.Protocol.UDP
            ? new UdpFleet(options)
            : new ConnectionFleet(options);
    fleet.addresses.start();
    fleet.begin();
    return fleet;
  }

  /** Starts the fleet's thread, which must call {@link #startSome} regularly. */
  abstract void begin();

  /** Runs a task on the fleet's thread. */
  abstract void execute(Runnable task);

  /** Creates and starts the client of this number. */
  abstract C startClient(int index, long nowNanos);

  /**
   * Starts the clients that are due. Only for the fleet's thread.
   *
   * @param max limits a batch, so that its clients send soon even if the thread is behind
   */
  final void startSome(long nowNanos, int max) {
    if (clients.isEmpty()) {
      beganNanos = nowNanos;
    }
    long due = (long) ((nowNanos - beganNanos) / 1e9 * options.startsPerSecond) + 1;
    long until = Math.min(due, Math.min(options.clients, clients.size() + max));
    while (!ending && clients.size() < until) {
      clients.add(startClient(clients.size(), nowNanos));
    }
  }

  /** Draws the delay of one beat. Only for the fleet's thread. */
  final long jitterNanos() {
    return options.jitter.isZero() ? 0 : random.nextLong(options.jitter.toNanos() + 1);
  }

  /** Stops the clients in this range without a goodbye, as if they were killed. */
  final void abandon(int from, int until) {
    execute(
        () -> {
          for (int i = from; i < Math.min(until, clients.size()); i++) {
            clients.get(i).abandon();
          }
        });
  }

  /**
   * Re-registers all clients simultaneously, as after a network outage.
   *
   * @param lost the number of a node that is gone, whose clients go to the others; -1 for none
   */
  final void rejoin(int lost) {
    execute(() -> clients.forEach(client -> client.rejoin(lost)));
  }

  /**
   * Starts no more clients, and lets the others say goodbye. Goodbyes are paced like starts,
   * because a node would drop part of a burst. Blocks.
   */
  final void leave() throws InterruptedException {
    execute(() -> ending = true);
    int count =
        CompletableFuture.supplyAsync(clients::size, this::execute)
            .orTimeout(1, TimeUnit.MINUTES)
            .join();
    long begunNanos = System.nanoTime();
    for (int i = 0; i < count; i++) {
      int index = i;
      long dueNanos = begunNanos + i * 1_000_000_000L / options.startsPerSecond;
      TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
      execute(() -> clients.get(index).leave());
    }
    Poll.until(GOODBYE_LIMIT, () -> stopped.get() >= count);
  }

  /** Stops all clients without a goodbye and closes their sockets. */
  @Override
  public abstract void close();
}
