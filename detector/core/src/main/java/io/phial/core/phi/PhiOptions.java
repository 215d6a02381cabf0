package io.phial.core.phi;

import static io.phial.core.Bounds.check;

/**
 * Settings of the calibrated arrival model, shared by a cohort.
 *
 * @param anchored true if the next beat is due one interval after the last arrival (TCP, MQTT);
 *     false if the sender follows a fixed schedule. The wrong choice slows detection slightly but
 *     does not affect calibration
 * @param deviationNanosMin minimum deviation of a client. Lower values detect sooner on a quiet
 *     network. Higher values tolerate scheduling noise that the cohort has not learned yet. Use the
 *     worst scheduling delay of an idle machine, about 5 to 20 ms
 * @param learnPhi a gap that exceeds this phi counts as a false suspicion if it ends soon, and as
 *     an outage otherwise. Set it to the SUSPECT threshold
 * @param memoryBeats minimum history of each class, in beats; a busy class keeps ten minutes. A
 *     threshold needs about 10^phi beats of history. A shorter history follows gradual change
 *     sooner. A sudden change for many clients is detected regardless
 * @param lossPrior prior probability that a gap contains a lost beat
 * @param continuationPrior prior probability that a lost beat is followed by another
 */
public record PhiOptions(
    boolean anchored,
    long deviationNanosMin,
    double learnPhi,
    int memoryBeats,
    double lossPrior,
    double continuationPrior) {

  /** Validates the values. */
  public PhiOptions {
    check(deviationNanosMin >= 1_000, "deviationNanosMin", "1000 or more", deviationNanosMin);
    check(learnPhi >= 0.5 && learnPhi <= 16, "learnPhi", "0.5 to 16", learnPhi);
    check(
        memoryBeats >= 100 && memoryBeats <= 100_000_000, "memoryBeats", "100 to 1e8", memoryBeats);
    check(lossPrior >= 1e-6 && lossPrior <= 0.5, "lossPrior", "1e-6 to 0.5", lossPrior);
    check(
        continuationPrior >= 0.01 && continuationPrior <= 0.9,
        "continuationPrior",
        "0.01 to 0.9",
        continuationPrior);
  }

  /** A fixed schedule, 10 ms floor, suspicion at phi 3, memory of a million beats. */
  public static PhiOptions defaults() {
    return new PhiOptions(false, 10_000_000, 3, 1_000_000, 0.005, 0.15);
  }

  /** Returns a copy with the given {@code anchored}. */
  public PhiOptions withAnchored(boolean value) {
    return new PhiOptions(
        value, deviationNanosMin, learnPhi, memoryBeats, lossPrior, continuationPrior);
  }

  /** Returns a copy with the given {@code learnPhi}. */
  public PhiOptions withLearnPhi(double value) {
    return new PhiOptions(
        anchored, deviationNanosMin, value, memoryBeats, lossPrior, continuationPrior);
  }
}
