package io.phial.node.sockets;

import io.vertx.core.Context;
import io.vertx.core.internal.ContextInternal;
import java.util.concurrent.TimeUnit;

/**
 * Gives way to the sockets of an event loop. Between two looks at them the loop runs all tasks that
 * wait, and those that these add, for up to a second and at least 64: a long work that goes on by
 * {@link Context#runOnContext} keeps all beats waiting. Timers that are due wait for the next look.
 */
public final class EventLoopYield {
  private EventLoopYield() {}

  /** Runs a task on the event loop of a context after its next look at the sockets; any thread. */
  public static void run(Context context, Runnable task) {
    run(context, 1, task);
  }

  /**
   * The same after a while.
   *
   * @param nanos at least 1
   */
  public static void run(Context context, long nanos, Runnable task) {
    ContextInternal inner = ((ContextInternal) context).unwrap();
    var unused =
        inner.nettyEventLoop().schedule(() -> inner.dispatch(task), nanos, TimeUnit.NANOSECONDS);
  }
}
