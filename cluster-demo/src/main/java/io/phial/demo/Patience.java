package io.phial.demo;

import java.time.Duration;

/**
 * The tour's timing.
 *
 * @param limit the timeout for each expected verdict or state, generous enough for slow machines
 * @param pause how long to pause the client that resumes; less than the four intervals that DEAD
 *     takes
 * @param calm the time without false verdicts after which the cluster counts as recovered
 */
record Patience(Duration limit, Duration pause, Duration calm) {
  /** The default timing. */
  static final Patience USUAL =
      new Patience(Duration.ofSeconds(60), Duration.ofSeconds(2), Duration.ofSeconds(5));
}
