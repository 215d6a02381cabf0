package io.phial.node.memory;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** The thread and the clocks of a {@link Memory}. Thread-safe. */
public interface Loop {
  /** Reads the monotonic clock. */
  long nowNanos();

  /** Reads this node's wall clock. Most callers want {@link Memory#epochMillis}. */
  long epochMillis();

  /** Runs a task on the thread, after a delay of 0 or more. */
  void later(long millis, Runnable task);

  /** Runs a task on the thread again and again, with this pause before each run. */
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
