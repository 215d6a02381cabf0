package io.phial.chaos.claim;

import java.util.Locale;

/**
 * How thoroughly to measure.
 *
 * @param quick skip slow claims to keep each area under a minute
 * @param runs how often the measurements are repeated, 1 to {@value #RUNS_MAX}
 * @param seed of all randomness
 * @param only text that a claim's name must contain, ignoring case; empty selects all
 */
public record Plan(boolean quick, int runs, long seed, String only) {
  /** More would take a day. */
  public static final int RUNS_MAX = 100;

  /** Checks the bounds. */
  public Plan {
    if (runs < 1 || runs > RUNS_MAX) {
      throw new IllegalArgumentException("--runs must be 1 to " + RUNS_MAX + ", was " + runs);
    }
  }

  /** Creates a plan that selects every claim. */
  public Plan(boolean quick, int runs, long seed) {
    this(quick, runs, seed, "");
  }

  /** Whether this claim is to be measured. */
  public boolean wants(Claim claim) {
    return claim.text().toLowerCase(Locale.ROOT).contains(only.toLowerCase(Locale.ROOT));
  }
}
