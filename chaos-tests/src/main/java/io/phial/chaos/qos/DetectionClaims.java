package io.phial.chaos.qos;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.detectors.DetectorKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;

/**
 * Compares detection times at equal mistake rates. Each classic detector uses its best threshold
 * for the trace, chosen in hindsight.
 */
public final class DetectionClaims {
  private static final long BEATS = 1_000_000;
  private static final long BEATS_QUICK = 200_000;
  private static final double[] RATES = {1e-3, 1e-4};
  // A rate of 1e-4 gives only 20 mistakes in 200,000 beats, too few to compare.
  private static final double[] RATES_QUICK = {1e-3};
  private static final List<TraceKind> QUICK =
      List.of(TraceKind.LAN, TraceKind.BURSTS, TraceKind.MOBILE, TraceKind.MIXED, TraceKind.SHIFT);
  private static final double WORST_MAX = 1.5;

  /** The classic detectors have many settings, so their detection time is sampled. */
  private static final int CRASH_EVERY = 7;

  private final boolean quick;
  private final Map<TraceKind, Claim> ratios = new EnumMap<>(TraceKind.class);
  private final Map<TraceKind, Claim> worsts = new EnumMap<>(TraceKind.class);

  /**
   * Creates the claims for an area.
   *
   * @param quick fewer beats and traces, and only the share of 10^-3
   */
  public DetectionClaims(String area, boolean quick) {
    this.quick = quick;
    for (TraceKind kind : quick ? QUICK : List.of(TraceKind.values())) {
      boolean oneSetting = kind == TraceKind.MIXED || kind == TraceKind.SHIFT;
      String at = quick ? "10^-3" : "10^-3 and 10^-4";
      String text =
          "mean detection time relative to the best-tuned classic detector at "
              + at
              + " false suspicions per beat: "
              + kind.label()
              + " trace";
      ratios.put(kind, new Claim(area, text, Bound.atMost(oneSetting ? 1 : 1.15), "times"));
    }
    String worst = "worst detection time relative to the mean after %s, at phi 3 and 4";
    worsts.put(
        TraceKind.BURSTS,
        new Claim(
            area,
            String.format(Locale.ROOT, worst, "bursts of loss"),
            Bound.atMost(WORST_MAX),
            "times"));
    worsts.put(
        TraceKind.PAUSES,
        new Claim(
            area,
            String.format(Locale.ROOT, worst, "bursts of queued beats"),
            Bound.atMost(WORST_MAX),
            "times"));
  }

  /** All claims, in display order. */
  public List<Claim> claims() {
    List<Claim> claims = new ArrayList<>(ratios.values());
    claims.addAll(worsts.values());
    return claims;
  }

  /** Measures all claims. */
  public void measure(long seed, Ledger ledger) throws IOException, InterruptedException {
    try (QosRun run = new QosRun(Runtime.getRuntime().availableProcessors())) {
      for (Map.Entry<TraceKind, Claim> entry : ratios.entrySet()) {
        Supplier<GeneratedTrace> trace = () -> entry.getKey().generate(seed, beats());
        measureRatio(run, trace, entry.getValue(), ledger);
      }
      for (Map.Entry<TraceKind, Claim> entry : worsts.entrySet()) {
        measureWorst(run, entry.getKey().generate(seed, beats()), entry.getValue(), ledger);
      }
    }
  }

  private long beats() {
    return quick ? BEATS_QUICK : BEATS;
  }

  private double[] rates() {
    return quick ? RATES_QUICK : RATES;
  }

  /** Returns dense thresholds around the target rates, plus a few much higher ones. */
  private double[] ownThresholds() {
    double least = quick ? 2.5 : 2.3;
    double most = quick ? 3.52 : 5.02;
    DoubleStream near = DoubleStream.iterate(least, t -> t <= most, t -> t + 0.1);
    DoubleStream far =
        DoubleStream.iterate(quick ? 4 : 5.25, t -> t <= 8, t -> t + (quick ? 0.5 : 0.25));
    return DoubleStream.concat(near, far).toArray();
  }

  private void measureRatio(QosRun run, Supplier<GeneratedTrace> source, Claim claim, Ledger ledger)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    GeneratedTrace trace = source.get();
    double seconds = trace.intervalNanos() / (double) Schedule.SECOND;
    List<Evaluator> evaluators = own(ownThresholds(), trace);
    for (DetectorKind kind : DetectorKind.values()) {
      if (kind != DetectorKind.CALIBRATED_PHI) {
        for (Evaluator other : Evaluator.of(kind, Thresholds.of(kind, seconds), trace.clients())) {
          evaluators.add(other.withCrashEvery(CRASH_EVERY));
        }
      }
    }
    List<Score> scores = new ArrayList<>(whole(run, trace, evaluators));
    GeneratedTrace again = source.get();
    scores.addAll(whole(run, again, own(finer(scores), again)));
    double worst = 0;
    for (double rate : rates()) {
      worst = Math.max(worst, ratio(scores, rate, ledger));
    }
    enter(ledger, claim, worst, start);
  }

  private static List<Evaluator> own(double[] thresholds, GeneratedTrace trace) {
    return new ArrayList<>(Evaluator.of(DetectorKind.CALIBRATED_PHI, thresholds, trace.clients()));
  }

  private static List<Score> whole(QosRun run, GeneratedTrace trace, List<Evaluator> evaluators)
      throws IOException, InterruptedException {
    return run.scores(trace, evaluators).stream()
        .filter(score -> score.trace().equals(trace.name()))
        .toList();
  }

  private double[] finer(List<Score> scores) {
    String own = DetectorKind.CALIBRATED_PHI.label();
    return Curves.finer(QosReport.byDetector(scores).get(own), rates());
  }

  /** Divides Phial's detection time by the best competitor's. Infinite if Phial misses the rate. */
  private static double ratio(List<Score> scores, double rate, Ledger ledger) {
    Optional<Score> ours = Curves.soonest(Curves.of(DetectorKind.CALIBRATED_PHI, scores), rate);
    Optional<Score> best = Curves.bestRival(scores, rate);
    ledger.note(
        scores.get(0).trace() + " at " + rate + ": " + text(ours) + ", best other " + text(best));
    if (ours.isEmpty()) {
      return Double.POSITIVE_INFINITY;
    }
    return best.map(b -> ours.get().detectionMeanMs() / b.detectionMeanMs()).orElse(0.0);
  }

  private static String text(Optional<Score> score) {
    return score
        .map(
            s ->
                String.format(
                    Locale.ROOT,
                    "%s %.4g %.0f ms",
                    s.detector(),
                    s.threshold(),
                    s.detectionMeanMs()))
        .orElse("none");
  }

  private void measureWorst(QosRun run, GeneratedTrace trace, Claim claim, Ledger ledger)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    double[] thresholds = {3, 4};
    double worst = 0;
    List<Evaluator> evaluators = own(thresholds, trace);
    // Deadlines also vary while a cohort is young, which this claim is not about.
    evaluators.forEach(evaluator -> evaluator.withWarmUp(500));
    for (Score score : run.scores(trace, evaluators)) {
      worst = Math.max(worst, score.detectionWorstMs() / score.detectionMeanMs());
    }
    enter(ledger, claim, worst, start);
  }

  /** Records a result. Infinity means that no threshold met the rate, which fails the claim. */
  private static void enter(Ledger ledger, Claim claim, double measured, long startNanos) {
    ledger.measured(claim, measured, Duration.ofNanos(System.nanoTime() - startNanos));
  }
}
