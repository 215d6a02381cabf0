package io.phial.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The event loop shared by all clients in the process: one daemon thread with a selector, a task
 * queue and a timer queue. It blocks while idle.
 *
 * <p>Each client submits only a few tasks and has one active timer, so the queues grow with the
 * number of clients.
 */
final class BeatLoop {
  private static final class Shared {
    static final BeatLoop LOOP = new BeatLoop();
  }

  /** A scheduled wake-up. It is stale once the client has set another timer. */
  private record Timer(ClientChannel channel, long atNanos) implements Comparable<Timer> {
    @Override
    public int compareTo(Timer other) {
      return Long.compare(atNanos - other.atNanos, 0);
    }
  }

  private static final long FAILED_PAUSE_NANOS = 10_000_000L;

  private final Selector selector;
  private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final PriorityQueue<Timer> timers = new PriorityQueue<>();
  private final Thread thread;
  private int ended;

  private BeatLoop() {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot open a selector for the heartbeat loop", e);
    }
    thread = new Thread(this::run, "phial-beats");
    thread.setDaemon(true);
  }

  /** The loop of this process; the first call starts it. */
  static BeatLoop shared() {
    return Shared.LOOP.started();
  }

  private synchronized BeatLoop started() {
    if (thread.getState() == Thread.State.NEW) {
      thread.start();
    }
    return this;
  }

  /** Queues a task on the loop. Thread-safe. */
  void execute(Runnable task) {
    tasks.add(task);
    selector.wakeup();
  }

  boolean isLoopThread() {
    return Thread.currentThread() == thread;
  }

  /** Call only on the loop thread. */
  Selector selector() {
    return selector;
  }

  /** Replaces the channel's timer. */
  void wakeAt(ClientChannel channel, long atNanos) {
    // Add first: if the allocation fails, the current timer stays active.
    timers.add(new Timer(channel, atNanos));
    channel.timerNanos(atNanos);
  }

  /** Counts a closed client and occasionally removes the timers of closed clients. */
  void ended() {
    if (++ended > timers.size() / 2) {
      ended = 0;
      timers.removeIf(timer -> timer.channel.isClosed());
    }
  }

  /** Passes a failure to the uncaught exception handler. Never throws. */
  static void report(Throwable failure) {
    Thread current = Thread.currentThread();
    try {
      current.getUncaughtExceptionHandler().uncaughtException(current, failure);
    } catch (Throwable e) {
      // Ignore exceptions from the handler, as the JVM does.
      return;
    }
  }

  private void run() {
    while (true) {
      try {
        turn();
      } catch (Throwable e) {
        // A bug in one client or a brief memory shortage must not stop all clients. The pause
        // prevents a busy loop if the failure repeats.
        report(e);
        LockSupport.parkNanos(FAILED_PAUSE_NANOS);
      }
    }
  }

  private void turn() throws IOException {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
    select();
    long nowNanos = System.nanoTime();
    var keys = selector.selectedKeys().iterator();
    while (keys.hasNext()) {
      SelectionKey key = keys.next();
      keys.remove();
      ((ClientChannel) key.attachment()).ready(key, nowNanos);
    }
    wake(System.nanoTime());
  }

  private void select() throws IOException, ClosedSelectorException {
    Timer next = timers.peek();
    if (next == null) {
      selector.select();
      return;
    }
    long waitNanos = next.atNanos - System.nanoTime();
    if (waitNanos <= 0) {
      selector.selectNow();
    } else {
      // Round up, because waking early wastes an iteration.
      selector.select(TimeUnit.NANOSECONDS.toMillis(waitNanos + 999_999));
    }
  }

  private void wake(Timer due, long nowNanos) {
    try {
      due.channel.wake(nowNanos);
    } catch (OutOfMemoryError e) {
      // Reuse this timer, because a new one would need memory.
      timers.add(due);
      due.channel.timerNanos(due.atNanos);
      throw e;
    }
  }

  private void wake(long nowNanos) {
    for (Timer next = timers.peek();
        next != null && nowNanos - next.atNanos >= 0;
        next = timers.peek()) {
      timers.poll();
      if (next.channel.timerNanos() == next.atNanos) {
        wake(next, nowNanos);
      }
    }
  }
}
