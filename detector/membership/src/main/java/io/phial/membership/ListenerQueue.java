package io.phial.membership;

import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues values for one handler, and delivers them in order on an executor. The sender never waits.
 * Thread-safe.
 */
final class ListenerQueue<T> implements Subscription {
  static final int WAITING_MAX = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(ListenerQueue.class);

  private final Executor executor;
  private final Consumer<T> handler;
  private final Supplier<Collection<T>> present;
  private final Queue<T> waiting = new ArrayDeque<>();
  private boolean isScheduled;
  private boolean isCancelled;

  /** The handler gets the present values first, and again in place of too many changes. */
  ListenerQueue(Executor executor, Consumer<T> handler, Supplier<Collection<T>> present) {
    this.executor = executor;
    this.handler = handler;
    this.present = present;
  }

  synchronized void start() {
    waiting.addAll(present.get());
    schedule();
  }

  /** Queues a value. Returns false if this queue takes no more. */
  synchronized boolean offer(T value) {
    if (isCancelled) {
      return false;
    } else if (waiting.size() < WAITING_MAX) {
      waiting.add(value);
    } else {
      LOG.warn("a membership handler is " + WAITING_MAX + " events behind, and skips them");
      waiting.clear();
      waiting.addAll(present.get());
    }
    schedule();
    return true;
  }

  synchronized boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public synchronized void cancel() {
    isCancelled = true;
    waiting.clear();
  }

  synchronized void schedule() {
    if (!isScheduled && !waiting.isEmpty()) {
      isScheduled = true;
      try {
        executor.execute(this::deliver);
      } catch (RuntimeException | Error e) {
        // It may only be full or short of threads, so the next change or snapshot tries again.
        isScheduled = false;
      }
    }
  }

  private void deliver() {
    T value = take();
    try {
      if (value != null) {
        handler.accept(value);
      }
    } catch (RuntimeException | Error e) {
      LOG.error("a membership handler failed; it gets the next event", e);
    } finally {
      onDelivered();
    }
  }

  private synchronized @Nullable T take() {
    return waiting.poll();
  }

  private synchronized void onDelivered() {
    isScheduled = false;
    schedule();
  }
}
