package io.phial.node.routing;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import io.phial.core.routing.StallDetector;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Tells how long input may have waited because the process or one of its event loops stalled. A
 * loop is watched from its first input on, so an idle node needs few timers. Thread-safe.
 */
final class InputAge {
  private final StallDetector process;
  private final List<StallDetector> loops = new CopyOnWriteArrayList<>();
  private final ThreadLocal<StallDetector> ofThread =
      ThreadLocal.withInitial(this::watchThisThread);
  private volatile StallDetector acceptor;

  InputAge(long nowNanos) {
    process = new StallDetector(nowNanos);
    acceptor = process;
  }

  /** Input on any loop may have waited for this one, if its connection is new. */
  void watchAcceptor(EventExecutor loop) {
    acceptor = watch(loop);
  }

  private StallDetector watchThisThread() {
    // Not the Vert.x context, which is absent while a datagram port is read.
    EventExecutor loop = ThreadExecutorMap.currentExecutor();
    return loop == null ? process : watch(loop);
  }

  private StallDetector watch(EventExecutor loop) {
    StallDetector watch = new StallDetector(System.nanoTime());
    long nanos = StallDetector.TICK_NANOS / 2;
    var _ =
        loop.scheduleWithFixedDelay(
            () -> watch.onTick(System.nanoTime()), nanos, nanos, TimeUnit.NANOSECONDS);
    loops.add(watch);
    return watch;
  }

  /** Call from one thread, at least every {@link StallDetector#TICK_NANOS}. */
  void onTick(long nowNanos) {
    process.onTick(nowNanos);
  }

  /** Returns the wait of input that the calling thread reads now; usually 0. */
  long waitedNanos(long nowNanos) {
    long nanos = Math.max(process.waitedNanos(nowNanos), acceptor.waitedNanos(nowNanos));
    return Math.max(nanos, ofThread.get().waitedNanos(nowNanos));
  }

  /** Returns the longest wait on any loop. */
  long longestNanos(long nowNanos) {
    long nanos = process.waitedNanos(nowNanos);
    for (StallDetector loop : loops) {
      nanos = Math.max(nanos, loop.waitedNanos(nowNanos));
    }
    return nanos;
  }
}
