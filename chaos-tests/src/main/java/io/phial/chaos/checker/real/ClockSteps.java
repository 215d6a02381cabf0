package io.phial.chaos.checker.real;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Converts the times in events, which a stepped clock may have given, to true ones. Thread-safe.
 */
final class ClockSteps {
  private final List<Long> steps = new CopyOnWriteArrayList<>();

  /** Records a step before it is made. */
  void add(long millis) {
    steps.add(millis);
  }

  /** Returns the true time. Steps are longer than a run, so it is the candidate nearest to now. */
  long trueMillis(long epochMillis) {
    long nowMillis = System.currentTimeMillis();
    long best = epochMillis;
    for (long step : steps) {
      if (Math.abs(epochMillis - step - nowMillis) < Math.abs(best - nowMillis)) {
        best = epochMillis - step;
      }
    }
    return best;
  }
}
