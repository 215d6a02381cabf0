package io.phial.membership;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the application's health check on a thread of its own, and reports its result. */
final class HealthCheckRunner extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(HealthCheckRunner.class);
  private static final long STEP_MILLIS = 250;
  private static final int STEPS_PER_CHECK = 2;

  /** Unlike time, steps leave out a pause of the whole process, which gossip itself reports. */
  private static final int TIMEOUT_STEPS = 4;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(HealthCheckRunner::daemon);
  private final Supplier<CompletionStage<?>> check;
  private final Consumer<Boolean> onHealth;

  /** Completes with what is wrong, or with an empty text. */
  private CompletableFuture<String> result = new CompletableFuture<>();

  private int steps;
  private String trouble = "";

  HealthCheckRunner(Supplier<CompletionStage<?>> check, Consumer<Boolean> onHealth) {
    this.check = check;
    this.onHealth = onHealth;
  }

  /** A check that hangs must not keep the JVM running. */
  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "phial-membership-health");
    thread.setDaemon(true);
    return thread;
  }

  @Override
  public Future<?> start() {
    run();
    vertx.setTimer(STEP_MILLIS, id -> step());
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    thread.shutdownNow();
    return Future.succeededFuture();
  }

  private void step() {
    steps++;
    if (thread.isShutdown()) {
      return;
    } else if (result.isDone()) {
      report(result.join());
      if (steps >= STEPS_PER_CHECK) {
        run();
      }
    } else if (steps >= TIMEOUT_STEPS) {
      report("the health check takes over a second");
    }
    vertx.setTimer(STEP_MILLIS, id -> step());
  }

  private void report(String now) {
    if (trouble.isEmpty() && !now.isEmpty()) {
      LOG.warn("the other members will avoid this one, because " + now);
    }
    trouble = now;
    onHealth.accept(now.isEmpty());
  }

  private void run() {
    steps = 0;
    result =
        CompletableFuture.supplyAsync(check, thread)
            .thenCompose(stage ->
                stage.thenApply(value ->
                    Boolean.FALSE.equals(value) ? "the health check has returned false" : ""))
            .exceptionally(e -> "the health check has failed: " + e.getCause());
  }
}
