package io.phial.node.eventloop;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives components separate event loops, so that they do not delay each other. Components started
 * from the same callback would otherwise share its context.
 */
public final class DedicatedEventLoop {
  private DedicatedEventLoop() {}

  /**
   * Creates a context on the next event loop. The loop is exclusive if the pool has one for each
   * user.
   */
  public static Context of(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** Runs an asynchronous step on a context and returns its result. Thread-safe. */
  public static <T> Future<T> call(Context context, Supplier<Future<T>> step) {
    Promise<T> done = Promise.promise();
    context.runOnContext(_ -> step.get().onComplete(done));
    return done.future();
  }

  /** Like {@link #call}, but succeeds immediately if the context is null. */
  public static Future<Void> callIfStarted(@Nullable Context context, Supplier<Future<Void>> step) {
    return context == null ? Future.succeededFuture() : call(context, step);
  }
}
