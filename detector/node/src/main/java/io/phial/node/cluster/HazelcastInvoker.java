package io.phial.node.cluster;

import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The way of every operation to Hazelcast: it fails at once while there is no life under way, never
 * runs on the caller's thread, ends by the operation time-out, is counted, and answers on the
 * caller's context. Thread-safe.
 */
final class HazelcastInvoker {
  private final ClusterOptions options;
  private final ClusterMeters meters;
  private final ExecutorService worker;
  private final Supplier<@Nullable HazelcastSession> joined;
  private volatile long answeredNanos = System.nanoTime();

  HazelcastInvoker(
      ClusterOptions options,
      ClusterMeters meters,
      ExecutorService worker,
      Supplier<@Nullable HazelcastSession> joined) {
    this.options = options;
    this.meters = meters;
    this.worker = worker;
    this.joined = joined;
  }

  /** Since anything was answered, or a life began. */
  long silenceNanos() {
    return System.nanoTime() - answeredNanos;
  }

  /** A life began. */
  void answered() {
    answeredNanos = System.nanoTime();
  }

  <R extends @Nullable Object, T extends @Nullable Object> Future<T> run(
      String what,
      Function<HazelcastSession, CompletionStage<R>> operation,
      Function<R, T> result) {
    return run(what, worker, operation, result);
  }

  <R extends @Nullable Object, T extends @Nullable Object> Future<T> run(
      String what,
      ExecutorService executor,
      Function<HazelcastSession, CompletionStage<R>> operation,
      Function<R, T> result) {
    HazelcastSession life = joined.get();
    if (life == null) {
      return Future.failedFuture(ClusterException.away(what));
    }
    // The call itself serialises and may wait for Hazelcast's locks: never on the caller's thread.
    CompletionStage<R> stage;
    try {
      stage =
          CompletableFuture.supplyAsync(() -> operation.apply(life), executor)
              .thenCompose(Function.identity());
    } catch (RejectedExecutionException e) {
      stage =
          CompletableFuture.failedFuture(
              new ClusterException(Reason.REFUSED, what + ": too many operations wait"));
    }
    CompletableFuture<T> ended =
        FutureAdapters.within(what, options.operationTimeout(), stage, worker)
            .thenApply(
                value -> {
                  answered();
                  return result.apply(value);
                });
    var unused = ended.whenComplete((value, failure) -> meters.operation(what, failure == null));
    return FutureAdapters.toCaller(ended);
  }
}
