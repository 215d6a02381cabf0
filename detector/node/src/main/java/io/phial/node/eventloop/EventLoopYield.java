package io.phial.node.eventloop;

import io.vertx.core.Context;
import io.vertx.core.internal.ContextInternal;
import java.util.concurrent.TimeUnit;

/**
 * Lets an event loop poll its sockets between the steps of a long job. Between polls, the loop runs
 * queued and newly added tasks for up to one second, and at least 64 of them. A job that continues
 * with {@link Context#runOnContext} therefore delays all beats. Timers, which this class uses, wait
 * for the next poll.
 */
public final class EventLoopYield {
  private EventLoopYield() {}

  /**
   * Runs a task on a context's event loop after a delay and a socket poll. Thread-safe.
   *
   * @param nanos at least 1
   */
  public static void run(Context context, long nanos, Runnable task) {
    ContextInternal inner = ((ContextInternal) context).unwrap();
    var _ =
        inner.nettyEventLoop().schedule(() -> inner.dispatch(task), nanos, TimeUnit.NANOSECONDS);
  }
}
