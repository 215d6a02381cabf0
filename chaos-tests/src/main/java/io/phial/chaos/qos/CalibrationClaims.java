package io.phial.chaos.qos;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.detectors.DetectorKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares observed and promised mistakes on every generated trace, with the same settings and from
 * a cold start.
 */
public final class CalibrationClaims {
  private static final long JUDGED_MIN = 1_000_000;
  private static final int SHIFT_FLEETS = 10;
  private static final int SHIFT_CLIENTS = 100;
  private static final long SHIFT_BEATS_EACH = 1_500;
  private static final String TEXT =
      "worst factor between 10^-phi and the false suspicion rate at phi 2, 3 and 4: ";
  private static final String UPPER_TEXT =
      "highest false suspicion rate at phi 2, 3 and 4, as a multiple of 10^-phi: ";

  private static final int YOUNG_COHORTS = 20;
  private static final long YOUNG_BEATS = 30_000;

  /**
   * On these traces, waiting a few milliseconds longer can avoid most mistakes. Too few mistakes
   * are therefore no fault, and {@link DetectionClaims} checks that the wait is not too long.
   */
  private static final Set<TraceKind> UPPER_LIMIT_ONLY =
      EnumSet.of(TraceKind.HANDOVERS, TraceKind.SATELLITE, TraceKind.STALLS);

  private final Map<TraceKind, Claim> alone = new EnumMap<>(TraceKind.class);
  private final Claim shifted;
  private final Claim young;

  /** Creates the claims for an area. */
  public CalibrationClaims(String area) {
    for (TraceKind kind : TraceKind.values()) {
      String where =
          kind == TraceKind.SHIFT
              ? "after the first 100 beats following a network change"
              : kind.label() + " trace";
      String text = UPPER_LIMIT_ONLY.contains(kind) ? UPPER_TEXT : TEXT;
      alone.put(kind, new Claim(area, text + where, Bound.atMost(3), "times"));
    }
    String first = "first 100 beats after a network change that follows 750 quiet beats";
    shifted = new Claim(area, TEXT + first, Bound.atMost(10), "times");
    young = withinLimit(area, ": first 30,000 beats of a cohort, mean of 20 cohorts, worst trace");
  }

  /** Creates a claim for {@link #perCentOfLimit}. */
  static Claim withinLimit(String area, String where) {
    String text =
        "false suspicions at phi 2, 3 and 4 against a limit of 3 times the promise, or 5 times if fewer than 30 are promised";
    return new Claim(area, text + where, Bound.atMost(100), "%");
  }

  /** Compares the mistakes in traces of equal length with the limit for one of them. */
  static double perCentOfLimit(List<Score> scores) {
    double promised = scores.stream().mapToDouble(Curves::promised).sum();
    double limit = promised * (promised / scores.size() >= 30 ? 3 : 5);
    return 100 * scores.stream().mapToLong(Score::mistakes).sum() / limit;
  }

  /** All claims, in display order. */
  public List<Claim> claims() {
    return Stream.concat(alone.values().stream(), Stream.of(shifted, young)).toList();
  }

  /**
   * Returns how many beats to send to score a million. Lost and overtaken beats do not count, nor
   * do beats before a network change.
   */
  private static long sent(TraceKind kind) {
    return switch (kind) {
      case SHIFT -> 2_500_000;
      case LOSS30, SENSORS -> 1_500_000;
      default -> 1_250_000;
    };
  }

  /** Measures each claim over a million beats, or fewer for the period right after a change. */
  public void measure(long seed, Ledger ledger) throws IOException, InterruptedException {
    try (QosRun run = new QosRun(Runtime.getRuntime().availableProcessors())) {
      for (TraceKind kind : TraceKind.values()) {
        long start = System.nanoTime();
        List<Score> scores = scores(run, kind.generate(seed, sent(kind)));
        String part = kind == TraceKind.SHIFT ? kind.label() + Part.SETTLED.suffix() : kind.label();
        enter(ledger, alone.get(kind), scores, part, JUDGED_MIN, start);
      }
      measureShifts(run, seed, ledger);
      measureYoung(run, seed, ledger);
    }
  }

  private void measureYoung(QosRun run, long seed, Ledger ledger)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    double worst = 0;
    for (TraceKind kind : TraceKind.values()) {
      List<Score> scores = new ArrayList<>();
      for (int cohort = 1; cohort <= YOUNG_COHORTS; cohort++) {
        scores.addAll(scores(run, kind.generate(seed + 1_000_003L * cohort, YOUNG_BEATS)));
      }
      StringBuilder note = new StringBuilder(kind.label() + ", young cohorts: % of the limit");
      for (double phi : Curves.PROMISES) {
        double perCent = perCentOfLimit(at(scores, kind.label(), phi));
        worst = Math.max(worst, perCent);
        note.append(' ').append(Math.round(perCent));
      }
      ledger.note(note.toString());
    }
    ledger.measured(young, worst, Duration.ofNanos(System.nanoTime() - start));
  }

  private static List<Score> at(List<Score> scores, String part, double phi) {
    return scores.stream().filter(s -> s.trace().equals(part) && s.threshold() == phi).toList();
  }

  private void measureShifts(QosRun run, long seed, Ledger ledger)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    List<Score> scores = new ArrayList<>();
    for (int fleet = 1; fleet <= SHIFT_FLEETS; fleet++) {
      long own = seed + 1_000_003L * fleet;
      scores.addAll(scores(run, TraceKind.SHIFT.generate(own, SHIFT_CLIENTS, SHIFT_BEATS_EACH)));
    }
    String part = TraceKind.SHIFT.label() + Part.SHIFTED.suffix();
    enter(ledger, shifted, scores, part, 1, start);
  }

  private static List<Score> scores(QosRun run, GeneratedTrace trace)
      throws IOException, InterruptedException {
    DetectorKind kind = DetectorKind.CALIBRATED_PHI;
    return run.scores(trace, Evaluator.of(kind, Curves.PROMISES, trace.clients()));
  }

  private static void enter(
      Ledger ledger,
      Claim claim,
      List<Score> scores,
      String part,
      long judgedMin,
      long startNanos) {
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    double worst = 0;
    StringBuilder note = new StringBuilder(part).append(": observed");
    for (double phi : Curves.PROMISES) {
      List<Score> some = at(scores, part, phi);
      double beats = some.stream().mapToLong(Score::beats).sum();
      double mistakes = some.stream().mapToLong(Score::mistakes).sum();
      if (beats < judgedMin) {
        ledger.unmeasured(claim, "only " + (long) beats + " beats were scored", took);
        return;
      }
      // Count zero mistakes as half a mistake.
      double times = Math.max(0.5, mistakes) / beats / Math.pow(10, -phi);
      worst = Math.max(worst, claim.text().startsWith(TEXT) ? Math.max(times, 1 / times) : times);
      note.append(
          String.format(
              Locale.ROOT,
              " %.2f times 10^-%.0f (%.0f of %.0f)",
              mistakes / beats / Math.pow(10, -phi),
              phi,
              mistakes,
              beats));
    }
    ledger.note(note.toString());
    ledger.measured(claim, worst, took);
  }
}
