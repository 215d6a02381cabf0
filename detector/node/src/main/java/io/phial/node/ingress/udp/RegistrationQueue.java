package io.phial.node.ingress.udp;

import io.phial.protocol.RegistrationMessage.Hello;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Queues UDP registrations so that beats take priority. A registration costs as much as a hundred
 * or so beats, so a burst handled in arrival order would delay beats for seconds. Only senders that
 * answered their challenge are queued, so spoofed packets cannot fill the queue. Confined to its
 * event loop.
 */
final class RegistrationQueue {
  /** The time budget for hellos between two polls of the socket. */
  static final long TURN_NANOS_MAX = 5_000_000L;

  /** The pause between batches while the sink is busy. */
  static final long PAUSE_NANOS = 10_000_000L;

  /** The batch size while the sink is busy. A hung owner must not block other owners' clients. */
  static final int BUSY_TURN = 4;

  private record Waiting(long nonce, Runnable registration) {}

  /** Receives dequeued hellos. */
  interface Sink {
    /** Registers a client. */
    void onHello(Hello hello, InetSocketAddress sender);

    /** Called when a hello is dropped because the queue is full. */
    void onDropped();

    /** Returns true while many earlier registrations are still in progress. */
    boolean isBusy();
  }

  /** Runs a task after the event loop has polled its sockets. */
  interface Turns {
    /**
     * Runs a task after a delay.
     *
     * @param nanos at least 1
     */
    void run(long nanos, Runnable task);
  }

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  /** The nonces of queued hellos. A client that retries keeps its position. */
  private final Set<Long> nonces = new HashSet<>();

  private final int hellosMax;
  private final Sink sink;
  private final Turns turns;
  private final LongSupplier clock;
  private boolean working;

  /**
   * Creates an empty queue.
   *
   * @param hellosMax the capacity; further hellos are dropped, and their clients retry after one
   *     second, then back off
   * @param clock monotonic, nanoseconds
   */
  RegistrationQueue(int hellosMax, Sink sink, Turns turns, LongSupplier clock) {
    this.hellosMax = hellosMax;
    this.sink = sink;
    this.turns = turns;
    this.clock = clock;
  }

  /** Queues a hello unless it is already queued. Drops it if the queue is full. */
  void add(Hello hello, InetSocketAddress sender) {
    add(hello.nonce(), () -> sink.onHello(hello, sender));
  }

  /** Queues a hello that has its own handler, under the same rules. */
  void add(long nonce, Runnable registration) {
    if (nonces.contains(nonce)) {
      return;
    }
    if (waiting.size() >= hellosMax) {
      sink.onDropped();
      return;
    }
    waiting.add(new Waiting(nonce, registration));
    nonces.add(nonce);
    if (!working) {
      working = true;
      turns.run(1, this::work);
    }
  }

  private void work() {
    long begunNanos = clock.getAsLong();
    int whileBusy = 0;
    for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
      nonces.remove(next.nonce());
      next.registration().run();
      if (sink.isBusy() && ++whileBusy == BUSY_TURN) {
        turns.run(PAUSE_NANOS, this::work);
        return;
      }
      if (clock.getAsLong() - begunNanos >= TURN_NANOS_MAX) {
        turns.run(1, this::work);
        return;
      }
    }
    working = false;
  }
}
