package io.phial.node.access;

import io.vertx.core.Vertx;
import java.util.function.BooleanSupplier;

/**
 * A periodic timer that runs only while there is something to do, so that ports without connections
 * cost nothing. For one event loop.
 */
public final class TimerOnDemand {
  private static final long NONE = -1;

  private final Vertx vertx;
  private final long millis;
  private final BooleanSupplier turn;
  private long timer = NONE;

  /**
   * Creates it; it does not run yet.
   *
   * @param turn what to do each time; false when nothing is left to do
   */
  public TimerOnDemand(Vertx vertx, long millis, BooleanSupplier turn) {
    this.vertx = vertx;
    this.millis = millis;
    this.turn = turn;
  }

  /** There is something to do; nothing changes when it runs already. */
  public void begin() {
    if (timer == NONE) {
      timer =
          vertx.setPeriodic(
              millis,
              id -> {
                if (!turn.getAsBoolean()) {
                  end();
                }
              });
    }
  }

  /** Runs no more until it begins again. */
  public void end() {
    vertx.cancelTimer(timer);
    timer = NONE;
  }
}
