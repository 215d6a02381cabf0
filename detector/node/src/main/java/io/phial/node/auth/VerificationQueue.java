package io.phial.node.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.phial.common.UsageCounts;
import io.phial.membership.net.SourceAddress;
import io.phial.node.sockets.AdmissionBacklog;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs signature checks on a few threads, taking turns between addresses. An address whose check
 * failed in the last minute is throttled: it waits for all others, and failed checks of throttled
 * addresses get about 5% of a core in total. Thread-safe.
 */
final class VerificationQueue {
  static final int PER_THROTTLED_ADDRESS_MAX = 64;

  /** An estimate of the memory that a waiting check needs besides its token. */
  static final int CHECK_BYTES = 512;

  private static final int PAUSE_PER_FAILED_NANO = 19;
  private static final long PAUSE_NANOS_MAX = 100_000_000;
  private static final int RETRY_MILLIS = 1_000;

  private record Check<T>(
      String address,
      int bytes,
      BooleanSupplier isAwaited,
      Supplier<T> work,
      CompletableFuture<T> result) {}

  // Both are in the order of their turns, and an address is in at most one.
  private final Map<String, Deque<Check<?>>> normal = new LinkedHashMap<>();
  private final Map<String, Deque<Check<?>>> throttled = new LinkedHashMap<>();
  private final Cache<String, Boolean> failedRecently =
      Caffeine.newBuilder()
          .maximumSize(8_192)
          .expireAfterWrite(Duration.ofMinutes(1))
          .executor(Runnable::run)
          .build();
  private final List<Thread> threads = new ArrayList<>();
  private final UsageCounts bytes = new UsageCounts();
  private final long bytesMax;
  private final AdmissionBacklog backlog;
  private long pausedUntilNanos = System.nanoTime();

  /**
   * Creates a queue that is bounded by memory. One address may use half of it, because a whole
   * fleet can reconnect from behind one NAT. Throttled addresses are refused once a quarter is
   * used.
   */
  VerificationQueue(long bytesMax, AdmissionBacklog backlog) {
    this.backlog = backlog;
    this.bytesMax = bytesMax;
  }

  /** Starts the threads. Only the first serves throttled addresses, so its pause limits them. */
  synchronized void start(int threadCount) {
    for (int i = 0; i < threadCount; i++) {
      boolean servesThrottled = i == 0;
      Thread thread = new Thread(() -> run(servesThrottled), "phial-signatures-" + i);
      thread.setDaemon(true);
      thread.start();
      threads.add(thread);
    }
  }

  synchronized void stop() {
    threads.forEach(Thread::interrupt);
  }

  /**
   * Queues a check, which fails by throwing. The result asks the caller to retry if the queue is
   * full, or if the check is no longer awaited when its turn comes.
   */
  synchronized <T> CompletableFuture<T> submit(
      String host, int tokenBytes, BooleanSupplier isAwaited, Supplier<T> work) {
    String address = SourceAddress.of(host);
    boolean isThrottled =
        throttled.containsKey(address) || failedRecently.getIfPresent(address) != null;
    if (bytes.total() >= (isThrottled ? bytesMax / 4 : bytesMax)
        || bytes.of(address) >= bytesMax / 2) {
      return CompletableFuture.failedFuture(busy());
    }
    Deque<Check<?>> checks =
        (isThrottled ? throttled : normal).computeIfAbsent(address, _ -> new ArrayDeque<>());
    if (isThrottled && checks.size() >= PER_THROTTLED_ADDRESS_MAX) {
      return CompletableFuture.failedFuture(busy());
    }
    Check<T> check =
        new Check<>(address, CHECK_BYTES + tokenBytes, isAwaited, work, new CompletableFuture<>());
    checks.add(check);
    count(address, check.bytes());
    notifyAll();
    return check.result();
  }

  private void count(String address, long moreBytes) {
    bytes.add(address, moreBytes);
    // Throttled addresses wait because of their own failures.
    backlog.report(this, normal.size());
  }

  static AuthenticationException busy() {
    return new AuthenticationException("too many tokens are waiting to be checked", RETRY_MILLIS);
  }

  private void run(boolean servesThrottled) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        perform(take(servesThrottled));
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private <T> void perform(Check<T> check) {
    if (!check.isAwaited().getAsBoolean()) {
      check.result().completeExceptionally(busy());
      return;
    }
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

  private synchronized Check<?> take(boolean servesThrottled) throws InterruptedException {
    while (normal.isEmpty()) {
      long pauseNanos = pausedUntilNanos - System.nanoTime();
      if (throttled.isEmpty() || !servesThrottled) {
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
    if (Objects.requireNonNull(checks).size() > 1) {
      turns.put(address, checks);
    }
    count(address, -checks.element().bytes());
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
      backlog.report(this, normal.size());
      while (checks.size() > (bytes.total() > bytesMax / 4 ? 0 : PER_THROTTLED_ADDRESS_MAX)) {
        count(address, -checks.getLast().bytes());
        dropped.add(checks.removeLast());
      }
      if (!checks.isEmpty()) {
        throttled.put(address, checks);
        notifyAll();
      }
    }
    return dropped;
  }
}
