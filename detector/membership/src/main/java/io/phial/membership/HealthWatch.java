package io.phial.membership;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the application's health check, and reports its result. Runs on the gossip event loop. */
final class HealthWatch {
  private static final Logger LOG = LoggerFactory.getLogger(HealthWatch.class);
  private static final long STEP_MILLIS = 250;
  private static final int STEPS_PER_CHECK = 2;

  /** Unlike time, steps leave out a pause of the whole process, which gossip itself reports. */
  private static final int PATIENCE_STEPS = 4;

  private final VertxInternal application;
  private final Context checking;
  private final Supplier<Future<?>> check;
  private final Consumer<Boolean> onHealth;
  private Future<?> result;
  private int steps;
  private String trouble = "";

  HealthWatch(Vertx application, Supplier<Future<?>> check, Consumer<Boolean> onHealth) {
    this.application = (VertxInternal) application;
    this.checking = this.application.createEventLoopContext();
    this.check = check;
    this.onHealth = onHealth;
    this.result = run();
  }

  /** Starts the steps on the Vert.x of gossip. */
  void start(Vertx gossip) {
    gossip.setTimer(
        STEP_MILLIS,
        id -> {
          step();
          start(gossip);
        });
  }

  private void step() {
    steps++;
    if (result.isComplete()) {
      report(result.succeeded() ? "" : "the health check has failed: " + result.cause());
      if (steps >= STEPS_PER_CHECK) {
        steps = 0;
        result = run();
      }
    } else if (steps >= PATIENCE_STEPS) {
      report("an event loop is blocked, or the health check takes over a second");
    }
  }

  private void report(String now) {
    if (trouble.isEmpty() && !now.isEmpty()) {
      LOG.warn("the other members will avoid this one, because " + now);
    }
    trouble = now;
    onHealth.accept(now.isEmpty());
  }

  private Future<?> run() {
    List<Future<Void>> answers = new ArrayList<>();
    for (var loop : application.nettyEventLoopGroup()) {
      Promise<Void> answer = Promise.promise();
      loop.execute(answer::complete);
      answers.add(answer.future());
    }
    Promise<Void> checked = Promise.promise();
    Future.all(answers)
        .onComplete(
            all ->
                checking.runOnContext(
                    v ->
                        Future.succeededFuture()
                            .compose(none -> check.get().<Void>mapEmpty())
                            .onComplete(checked)));
    return checked.future();
  }
}
