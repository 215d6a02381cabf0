package io.phial.node.access.udp;

import io.phial.core.wire.RegistrationMessage.Hello;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Registrations by datagram that wait behind the beats. One costs as much as some hundred beats: in
 * a storm of them, taken in the order of arrival, beats would wait for seconds. Only for senders
 * that have answered their challenge, or strangers could fill it. Belongs to its event loop.
 */
final class RegistrationQueue {
  /** Spent on hellos in one turn of the event loop, between two looks at the socket. */
  static final long TURN_NANOS_MAX = 5_000_000L;

  /** Between two turns while the desk is busy. */
  static final long PAUSE_NANOS = 10_000_000L;

  /**
   * Taken in each turn while the desk is busy: an owner that hangs must not keep the clients of all
   * others waiting.
   */
  static final int BUSY_TURN = 4;

  private record Waiting(Hello hello, InetSocketAddress sender) {}

  /** Takes a hello when its turn has come. */
  interface Sink {
    /** Registers a client. */
    void onHello(Hello hello, InetSocketAddress sender);

    /** One was dropped: there is no room. */
    void onDropped();

    /** True while those taken before keep it busy. */
    boolean isBusy();
  }

  /** Runs a task after the event loop has looked at its sockets. */
  interface Turns {
    /**
     * Runs a task after a while.
     *
     * @param nanos at least 1
     */
    void run(long nanos, Runnable task);
  }

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  /** The nonces of those that wait: who asks again meanwhile keeps its place. */
  private final Set<Long> nonces = new HashSet<>();

  private final int hellosMax;
  private final Sink sink;
  private final Turns turns;
  private final LongSupplier clock;
  private boolean working;

  /**
   * Creates an empty queue.
   *
   * @param hellosMax more are dropped; their clients ask again after a second, and then ever later
   * @param clock monotonic, nanoseconds
   */
  RegistrationQueue(int hellosMax, Sink sink, Turns turns, LongSupplier clock) {
    this.hellosMax = hellosMax;
    this.sink = sink;
    this.turns = turns;
    this.clock = clock;
  }

  /** Adds a hello unless it waits already, or drops it when there is no room. */
  void add(Hello hello, InetSocketAddress sender) {
    if (nonces.contains(hello.nonce())) {
      return;
    }
    if (waiting.size() >= hellosMax) {
      sink.onDropped();
      return;
    }
    waiting.add(new Waiting(hello, sender));
    nonces.add(hello.nonce());
    if (!working) {
      working = true;
      turns.run(1, this::work);
    }
  }

  private void work() {
    long begunNanos = clock.getAsLong();
    int whileBusy = 0;
    for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
      nonces.remove(next.hello().nonce());
      sink.onHello(next.hello(), next.sender());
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
