package io.phial.node.access;

import io.vertx.core.Vertx;
import java.util.function.BooleanSupplier;

/**
 * A periodic timer that runs only while there is work, so that ports without connections use no
 * CPU. Confined to one event loop.
 */
public final class TimerOnDemand {
  private static final long NONE = -1;

  private final Vertx vertx;
  private final long millis;
  private final BooleanSupplier turn;
  private long timer = NONE;

  /**
   * Creates a stopped timer.
   *
   * @param turn the periodic task; returns false to stop the timer
   */
  public TimerOnDemand(Vertx vertx, long millis, BooleanSupplier turn) {
    this.vertx = vertx;
    this.millis = millis;
    this.turn = turn;
  }

  /** Starts the timer unless it is already running. */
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

  /** Stops the timer until the next {@link #begin}. */
  public void end() {
    vertx.cancelTimer(timer);
    timer = NONE;
  }
}
