package io.phial.node.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.phial.node.sockets.SourceAddress;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs signature checks on one thread, taking turns between addresses. An address whose check
 * failed in the last minute is throttled: it waits for all others, and failed checks of throttled
 * addresses get about 5% of a core in total. Thread-safe.
 */
final class SignatureQueue {
  static final int PER_ADDRESS_MAX = 512;
  static final int PER_THROTTLED_ADDRESS_MAX = 64;
  private static final int WAITING_MAX = 2_048;

  /** Throttled addresses are refused from this total on, which leaves room for the others. */
  private static final int THROTTLED_WAITING_MAX = 512;

  private static final int PAUSE_PER_FAILED_NANO = 19;
  private static final long PAUSE_NANOS_MAX = 100_000_000;
  private static final int RETRY_MILLIS = 1_000;

  private record Check<T>(String address, Supplier<T> work, CompletableFuture<T> result) {}

  // Both are in the order of their turns, and an address is in at most one.
  private final Map<String, Deque<Check<?>>> normal = new LinkedHashMap<>();
  private final Map<String, Deque<Check<?>>> throttled = new LinkedHashMap<>();
  private final Cache<String, Boolean> failedRecently =
      Caffeine.newBuilder()
          .maximumSize(8_192)
          .expireAfterWrite(Duration.ofMinutes(1))
          .executor(Runnable::run)
          .build();
  private final Thread thread = new Thread(this::run, "phial-signatures");
  private int waiting;
  private long pausedUntilNanos = System.nanoTime();

  void start() {
    thread.setDaemon(true);
    thread.start();
  }

  void stop() {
    thread.interrupt();
  }

  /** Queues a check, which fails by throwing. If the queue is full, asks the caller to retry. */
  synchronized <T> CompletableFuture<T> submit(String host, Supplier<T> work) {
    String address = SourceAddress.of(host);
    boolean isThrottled =
        throttled.containsKey(address) || failedRecently.getIfPresent(address) != null;
    if (waiting >= (isThrottled ? THROTTLED_WAITING_MAX : WAITING_MAX)) {
      return CompletableFuture.failedFuture(busy());
    }
    Deque<Check<?>> checks =
        (isThrottled ? throttled : normal).computeIfAbsent(address, unused -> new ArrayDeque<>());
    if (checks.size() >= (isThrottled ? PER_THROTTLED_ADDRESS_MAX : PER_ADDRESS_MAX)) {
      return CompletableFuture.failedFuture(busy());
    }
    Check<T> check = new Check<>(address, work, new CompletableFuture<>());
    checks.add(check);
    waiting++;
    notifyAll();
    return check.result();
  }

  static AuthenticationException busy() {
    return new AuthenticationException("too many tokens are waiting to be checked", RETRY_MILLIS);
  }

  private void run() {
    try {
      while (!thread.isInterrupted()) {
        perform(take());
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private <T> void perform(Check<T> check) {
    long startNanos = cpuNanos();
    try {
      check.result().complete(check.work().get());
    } catch (RuntimeException | StackOverflowError e) {
      // Deeply nested JSON must not end this thread.
      for (Check<?> dropped : throttle(check.address(), cpuNanos() - startNanos)) {
        dropped.result().completeExceptionally(busy());
      }
      check.result().completeExceptionally(e);
    }
  }

  /** Elapsed time would make the pauses far too long on a busy machine. */
  static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private synchronized Check<?> take() throws InterruptedException {
    while (normal.isEmpty()) {
      long pauseNanos = pausedUntilNanos - System.nanoTime();
      if (throttled.isEmpty()) {
        wait();
      } else if (pauseNanos > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, pauseNanos);
      } else {
        return next(throttled);
      }
    }
    return next(normal);
  }

  private Check<?> next(Map<String, Deque<Check<?>>> turns) {
    String address = turns.keySet().iterator().next();
    Deque<Check<?>> checks = turns.remove(address);
    if (checks.size() > 1) {
      turns.put(address, checks);
    }
    waiting--;
    return checks.remove();
  }

  /** Returns the checks of this address that no longer fit. */
  private synchronized List<Check<?>> throttle(String address, long spentNanos) {
    failedRecently.put(address, true);
    pausedUntilNanos =
        System.nanoTime() + Math.min(PAUSE_NANOS_MAX, spentNanos * PAUSE_PER_FAILED_NANO);
    List<Check<?>> dropped = new ArrayList<>();
    Deque<Check<?>> checks = normal.remove(address);
    if (checks != null) {
      while (checks.size() > (waiting > THROTTLED_WAITING_MAX ? 0 : PER_THROTTLED_ADDRESS_MAX)) {
        dropped.add(checks.removeLast());
        waiting--;
      }
      if (!checks.isEmpty()) {
        throttled.put(address, checks);
      }
    }
    return dropped;
  }
}
