package io.phial.node.eventloop;

import io.vertx.core.Vertx;
import java.util.function.BooleanSupplier;

/**
 * A periodic timer that runs only while there is work, so that ports without connections use no
 * CPU. Confined to one event loop.
 *
 * <p>After a stall of the loop, the timer skips one turn. The loop thus reads what arrived during
 * the stall before any client is found silent.
 */
public final class TimerOnDemand {
  private static final long NONE = -1;

  private final Vertx vertx;
  private final long millis;
  private final BooleanSupplier turn;
  private long timer = NONE;
  private long firedNanos;
  private boolean hasSkipped;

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
      firedNanos = System.nanoTime();
      timer = vertx.setPeriodic(millis, id -> fire());
    }
  }

  private void fire() {
    long nowNanos = System.nanoTime();
    hasSkipped = !hasSkipped && nowNanos - firedNanos > 2 * millis * 1_000_000;
    firedNanos = nowNanos;
    if (!hasSkipped && !turn.getAsBoolean()) {
      end();
    }
  }

  /** Stops the timer until the next {@link #begin}. */
  public void end() {
    vertx.cancelTimer(timer);
    timer = NONE;
  }
}
