package io.phial.node.cluster;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Adapts Hazelcast's stages to futures that time out and complete on the caller's context. */
final class FutureAdapters {
  private FutureAdapters() {}

  /** Returns a future that completes with the stage or times out. The stage is not modified. */
  static <T> CompletableFuture<T> within(
      String what, Duration timeout, CompletionStage<T> stage, Executor executor) {
    CompletableFuture<T> own = new CompletableFuture<>();
    stage.whenComplete((value, failure) -> {
      Runnable end =
          failure == null
              ? () -> own.complete(value)
              : () -> own.completeExceptionally(explain(what, timeout, failure));
      try {
        executor.execute(end);
      } catch (RejectedExecutionException full) {
        // Complete inline, so that a burst of replies does not cause timeouts.
        end.run();
      }
    });
    return own.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(e -> CompletableFuture.failedFuture(explain(what, timeout, e)));
  }

  /** Returns a future that completes on the caller's context. Call on the caller's thread. */
  static <T> Future<T> toCaller(CompletableFuture<T> source) {
    Context caller = Vertx.currentContext();
    Promise<T> promise = Promise.promise();
    var _ =
        source.whenComplete((value, failure) -> {
          Runnable end =
              failure == null ? () -> promise.complete(value) : () -> promise.fail(unwrap(failure));
          if (caller == null) {
            end.run();
          } else {
            caller.runOnContext(v -> end.run());
          }
        });
    return promise.future();
  }

  /** Converts a failure to a {@link ClusterException}. */
  static ClusterException explain(String what, Duration timeout, Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof ClusterException known) {
      return known;
    }
    if (cause instanceof TimeoutException) {
      return ClusterException.timeout(what, timeout.toMillis());
    }
    return ClusterException.failed(what, cause);
  }

  static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
