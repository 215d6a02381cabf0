package io.phial.core.registry;

/**
 * From how busy a node is to steps of overload ({@link IntervalRule}): one more when it was busy
 * beyond the limit for some seconds in a row, one less when it had much room for longer. A step
 * down at most doubles the load, so the lower limit is a third of the upper one: steps do not
 * swing. No step follows another before that one can have shown: clients hear of it with their next
 * beats, and where those are far apart, many steps would be taken for one. Not thread-safe.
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
   * Begins without overload.
   *
   * @param busyMax share of the time that it may be busy, above 0
   */
  public OverloadTracker(double busyMax) {
    this.busyMax = busyMax;
  }

  /**
   * Call once a second.
   *
   * @param busy share of the last second that it was busy
   * @param reachSeconds how long after a step the load shows it, as of now; 0 when it concerns
   *     nobody
   * @return the steps of overload from now on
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
