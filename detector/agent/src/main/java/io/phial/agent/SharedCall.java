package io.phial.agent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets a caller wait for the result of a call that is under way, instead of making another. */
final class SharedCall<T> {
  private final AtomicReference<@Nullable CompletableFuture<T>> underWay = new AtomicReference<>();

  T get(Supplier<T> call) {
    var own = new CompletableFuture<T>();
    CompletableFuture<T> other = underWay.compareAndExchange(null, own);
    if (other != null) {
      return other.join();
    }
    try {
      return own.completeAsync(call, Runnable::run).join();
    } finally {
      underWay.set(null);
    }
  }
}
