package io.phial.client;

import io.phial.common.DurationText;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a program's health check until its client stops, and passes the results on. Confined to the
 * beat loop, except for the check itself.
 *
 * <p>It counts periods instead of measuring time, so a pause of the whole JVM fails at most one
 * check.
 */
final class HealthCheck {
  // Causes can form a cycle.
  private static final int CAUSES_MAX = 16;

  private final String id;
  private final Callable<Boolean> check;
  private final long periodNanos;
  private final ClientChannel channel;
  private final Consumer<String> log;
  private HealthCheckState health;
  private boolean isRunning;

  HealthCheck(
      String id,
      Callable<Boolean> check,
      Duration period,
      int failuresMax,
      ClientChannel channel,
      Consumer<String> log) {
    this.id = id;
    this.check = check;
    this.periodNanos = period.toNanos();
    this.health = HealthCheckState.starting(period, failuresMax);
    this.channel = channel;
    this.log = log;
  }

  /** Returns the type and message of the root cause, because wrappers rarely say what is wrong. */
  static String describe(Throwable failure) {
    Throwable root = failure;
    for (int i = 0; i < CAUSES_MAX && root.getCause() != null; i++) {
      root = root.getCause();
    }
    return root.getClass().getSimpleName()
        + (root.getMessage() == null ? "" : ": " + root.getMessage());
  }

  /** Call before the channel starts. */
  void start() {
    channel.protocol().onHealth(health, System.nanoTime());
    onPeriod();
  }

  private void onPeriod() {
    CompletableFuture.delayedExecutor(periodNanos, TimeUnit.NANOSECONDS, channel::submit)
        .execute(this::onPeriod);
    if (isRunning) {
      onResult("health check did not return within " + DurationText.exact(periodNanos), 0);
      return;
    }
    try {
      WorkerPools.CHECKS.execute(this::runCheck);
      isRunning = true;
    } catch (OutOfMemoryError e) {
      onResult("health check got no thread: " + describe(e), 0);
    }
  }

  private void runCheck() {
    try {
      finish(Boolean.TRUE.equals(check.call()) ? "" : "health check returned false", 0);
    } catch (NoAnswerException e) {
      finish(String.valueOf(e.getMessage()), e.waited().dividedBy(Duration.ofNanos(periodNanos)));
    } catch (Throwable e) {
      finish("health check threw " + describe(e), 0);
    }
  }

  private void finish(String problem, long waitedChecks) {
    channel.submit(() -> {
      isRunning = false;
      onResult(problem, waitedChecks);
    });
  }

  /** An empty problem is a pass. */
  private void onResult(String problem, long waitedChecks) {
    HealthCheckState before = health;
    health = before.after(problem).failingFor(waitedChecks);
    channel.protocol().onHealth(health, System.nanoTime());
    if (health.isFailed() && !before.isFailed()) {
      log.accept(id + " reports a failure: " + health.why());
    } else if (before.isFailed() && !health.isFailed()) {
      log.accept(id + " sends heartbeats again: health check passed");
    } else if (health.results().failed() == 1) {
      // Only the first of 64, or a check that fails every other time would flood the log.
      log.accept(id + " " + health.why());
    }
  }
}
