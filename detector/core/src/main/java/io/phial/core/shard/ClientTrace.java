package io.phial.core.shard;

import java.util.List;

/**
 * The recent beats and phi of one client. Times use the clock that is passed to the shard.
 *
 * @param beatNanos the arrival times, ascending
 * @param curve at least one point, ascending. A beat has two: the phi that it ended, then 0
 */
public record ClientTrace(List<Long> beatNanos, List<Point> curve) {
  /** Phi at one time. */
  public record Point(long atNanos, double phi) {}
}
