package io.phial.node.sockets;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Event loops for those whose clients must not wait for each other. Whoever is started by a
 * callback and takes the current context shares the loop with all others that are started there.
 */
public final class DedicatedEventLoop {
  private DedicatedEventLoop() {}

  /** A context on the next event loop; while there are as many as users, nobody else has it. */
  public static Context of(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** Runs an asynchronous step on a context; the future ends as the step's does. Any thread. */
  public static <T> Future<T> call(Context context, Supplier<Future<T>> step) {
    Promise<T> done = Promise.promise();
    context.runOnContext(unused -> step.get().onComplete(done));
    return done.future();
  }

  /**
   * As {@link #call}, but succeeds at once when there is no context because nothing was started.
   */
  public static Future<Void> callIfStarted(@Nullable Context context, Supplier<Future<Void>> step) {
    return context == null ? Future.succeededFuture() : call(context, step);
  }
}
