package io.phial.node;

import io.phial.node.memory.Loop;
import io.vertx.core.Context;
import java.util.concurrent.RejectedExecutionException;

/** An event loop of Vert.x, with the system's clocks. Thread-safe. */
record ContextLoop(Context context) implements Loop {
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
      context.runOnContext(
          onLoop -> {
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
