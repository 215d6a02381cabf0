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
 * Runs Hazelcast operations off the caller's thread, with a timeout and metrics. Results arrive on
 * the caller's context. Operations fail immediately without a session. Thread-safe.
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

  /** Time since the last reply or the start of the session. */
  long silenceNanos() {
    return System.nanoTime() - answeredNanos;
  }

  /** Records a reply or the start of a session. */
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
    HazelcastSession session = joined.get();
    if (session == null) {
      return Future.failedFuture(ClusterException.away(what));
    }
    // The call serialises data and may wait for Hazelcast's locks, so keep it off this thread.
    CompletionStage<R> stage;
    try {
      stage =
          CompletableFuture.supplyAsync(() -> operation.apply(session), executor)
              .thenCompose(Function.identity());
    } catch (RejectedExecutionException e) {
      stage =
          CompletableFuture.failedFuture(
              new ClusterException(Reason.REFUSED, what + ": too many operations queued"));
    }
    CompletableFuture<T> ended =
        FutureAdapters.within(what, options.operationTimeout(), stage, worker)
            .thenApply(value -> {
              answered();
              return result.apply(value);
            });
    var _ = ended.whenComplete((value, failure) -> meters.operation(what, failure == null));
    return FutureAdapters.toCaller(ended);
  }
}
