package io.phial.node.api;

import io.phial.common.Nanos;
import io.phial.node.events.VerdictEvent;

/** Rounds numbers for the API. */
final class NumberRounding {

  private NumberRounding() {}

  /** Rounded to three decimals; never NaN, infinite or negative, so that JSON can hold it. */
  static double rounded(double value) {
    return value >= 0 ? Math.rint(Math.min(value, VerdictEvent.PHI_MAX) * 1000) / 1000 : 0;
  }

  /** Whole milliseconds; negative stays negative, so that "never" does not become "now". */
  static long millis(long nanos) {
    return Math.floorDiv(nanos, 1_000_000L);
  }

  /** Milliseconds with three decimals, or -1 when there is no value. */
  static double exactMillis(long nanos) {
    return nanos < 0 ? -1 : Math.rint(nanos / (double) Nanos.MILLI * 1000) / 1000;
  }
}
