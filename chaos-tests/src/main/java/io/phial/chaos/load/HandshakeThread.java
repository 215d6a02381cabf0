package io.phial.chaos.load;

import java.util.Deque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Does the cryptography of a fleet's TLS handshakes. Real clients have a processor each. On the
 * fleet's one event loop, the handshakes of some clients would delay the beats of the others.
 * Thread-safe. A client waits for its task, which bounds the queues.
 */
final class HandshakeThread implements AutoCloseable {
  private final Deque<Runnable> starts = new ConcurrentLinkedDeque<>();
  private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();

  /** Queues the start of a handshake. It waits for all that have begun, because they time out. */
  void start(Runnable task) {
    // Newest first: a client that has lost its connection is DEAD unless it returns soon.
    starts.push(task);
    thread.execute(this::runNext);
  }

  /** Queues the next step of a handshake that has begun. */
  void proceed(Runnable task) {
    steps.add(task);
    thread.execute(this::runNext);
  }

  private void runNext() {
    Objects.requireNonNullElseGet(steps.poll(), starts::remove).run();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
