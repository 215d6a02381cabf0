package io.phial.node.eventloop;

import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** One thread of a node, and its clocks. The simulator has its own. Thread-safe. */
public interface Loop {
  /** Reads the monotonic clock. */
  long nowNanos();

  /** Reads this node's wall clock. Most callers want {@link ReplicatedStore#epochMillis}. */
  long epochMillis();

  /** Runs a task on the thread, after a delay of 0 or more. */
  void later(long millis, Runnable task);

  /** As {@link #later}, but the thread first reads its sockets, however short the delay is. */
  default void afterPoll(long nanos, Runnable task) {
    later(Math.max(0, nanos) / 1_000_000, task);
  }

  /** Returns the processor time that the thread has used, or 0 if unknown. Call it there. */
  default long usedNanos() {
    return 0;
  }

  /** Runs a task on the thread again and again, with this pause before each call. */
  default void every(long millis, Runnable task) {
    later(
        millis,
        () -> {
          every(millis, task);
          task.run();
        });
  }

  /** Runs a step on the thread, and returns its result. */
  default <T> Future<T> call(Supplier<Future<T>> step) {
    Promise<T> result = Promise.promise();
    later(0, () -> Future.succeededFuture().compose(started -> step.get()).onComplete(result));
    return result.future();
  }

  /** Completes on the thread after a delay. */
  default Future<Void> timer(long millis) {
    Promise<Void> done = Promise.promise();
    later(millis, done::complete);
    return done.future();
  }

  /** Returns a result that fails if some work takes longer than a time. */
  default <T> Future<T> within(long millis, Future<T> work) {
    if (work.isComplete()) {
      return work;
    }
    Promise<T> result = Promise.promise();
    work.onComplete(result::tryComplete, result::tryFail);
    Runnable expire =
        () -> {
          if (!result.future().isComplete()) {
            result.tryFail(new TimeoutException("no answer within " + millis + " ms"));
          }
        };
    // A pause of this process uses up only one half, so the work gets its turn after it.
    later(millis / 2, () -> later(millis - millis / 2, expire));
    return result.future();
  }
}
