package io.phial.node.eventloop;

import io.vertx.core.Context;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.RejectedExecutionException;

/** An event loop of Vert.x, with the system's clocks. Thread-safe. */
public record VertxLoop(Context context) implements Loop {
  @Override
  public long usedNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : 0;
  }

  @Override
  public void afterPoll(long nanos, Runnable task) {
    try {
      EventLoopYield.run(context, Math.max(1, nanos), task);
    } catch (RejectedExecutionException stopped) {
      // The node has stopped.
    }
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  @Override
  public long epochMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public void later(long millis, Runnable task) {
    try {
      context.runOnContext(onLoop -> {
        if (millis == 0) {
          task.run();
        } else {
          context.owner().setTimer(millis, timer -> task.run());
        }
      });
    } catch (RejectedExecutionException stopped) {
      // The node has stopped.
    }
  }
}
