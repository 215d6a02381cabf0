package io.phial.chaos.claim;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of measuring a claim. A check that could not run neither passes nor fails.
 *
 * @param claim what was claimed
 * @param samples the numbers measured, one for each run that got that far
 * @param reason why a run yielded no number; null when every run did
 * @param took wall time of the measurement
 */
public record Result(Claim claim, List<Double> samples, @Nullable String reason, Duration took) {
  /** Copies the samples; without any, a reason is needed. */
  public Result {
    samples = List.copyOf(samples);
    if (samples.isEmpty() && reason == null) {
      throw new IllegalArgumentException("reason must be given when there is no sample");
    }
  }

  /**
   * Returns whether the claim holds. One bad sample fails it, even if other runs were not measured.
   * Returns null if no sample failed but a run was not measured.
   */
  public @Nullable Boolean ok() {
    if (samples.stream().anyMatch(sample -> !claim.bound().holds(sample))) {
      return false;
    }
    return reason == null ? true : null;
  }

  /** The worst sample; null when there is none. */
  public @Nullable Double worst() {
    return samples.stream().max(claim.bound().bestFirst()).orElse(null);
  }

  /** The lower median of the samples; null when there is none. */
  public @Nullable Double median() {
    List<Double> sorted = samples.stream().sorted().toList();
    return sorted.isEmpty() ? null : sorted.get((sorted.size() - 1) / 2);
  }
}
