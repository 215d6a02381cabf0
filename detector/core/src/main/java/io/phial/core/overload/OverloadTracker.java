package io.phial.core.overload;

import io.phial.core.spec.IntervalRule;

/**
 * Derives the overload level for {@link IntervalRule} from a node's utilisation. The level rises
 * after a few seconds above the limit and falls after a longer time below a third of it. A step
 * down at most doubles the load, so the level does not oscillate.
 *
 * <p>After each step, the tracker waits for it to take effect. Clients only learn of a step when
 * they beat, so long intervals would otherwise cause overshoot. Not thread-safe.
 */
public final class OverloadTracker {
  private static final int SECONDS_UP = 3;
  private static final int SECONDS_DOWN = 30;
  private static final double ROOM = 1 / 3.0;

  private final double busyMax;
  private int steps;
  private int busySeconds;
  private int idleSeconds;
  private long second;
  private long changedSecond = Long.MIN_VALUE / 2;

  /**
   * Creates a tracker at level 0.
   *
   * @param busyMax the utilisation limit, above 0
   */
  public OverloadTracker(double busyMax) {
    this.busyMax = busyMax;
  }

  /**
   * Updates the level. Call once per second.
   *
   * @param busy utilisation during the last second
   * @param reachSeconds time a step currently needs to take effect; 0 if it affects no client
   * @return the new overload level
   */
  public int onSecond(double busy, long reachSeconds) {
    second++;
    busySeconds = busy > busyMax ? busySeconds + 1 : 0;
    idleSeconds = busy < busyMax * ROOM ? idleSeconds + 1 : 0;
    if (second - changedSecond < reachSeconds) {
      return steps;
    }
    if (busySeconds >= SECONDS_UP && steps < IntervalRule.LOAD_STEPS_MAX) {
      change(1);
    } else if (idleSeconds >= SECONDS_DOWN && steps > 0) {
      change(-1);
    }
    return steps;
  }

  private void change(int by) {
    steps += by;
    busySeconds = 0;
    idleSeconds = 0;
    changedSecond = second;
  }
}
