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
import java.util.stream.Stream;

/**
 * Compares observed and predicted mistake rates on every trace, with the same settings. The
 * reported factor is the larger rate divided by the smaller.
 */
public final class CalibrationClaims {
  private static final long JUDGED_MIN = 1_000_000;
  private static final int SHIFT_FLEETS = 10;
  private static final int SHIFT_CLIENTS = 100;
  private static final long SHIFT_BEATS_EACH = 500;
  private static final String TEXT =
      "worst factor between 10^-phi and the false suspicion rate at phi 2, 3 and 4: ";

  private final Map<TraceKind, Claim> alone = new EnumMap<>(TraceKind.class);
  private final Claim shifted;

  /** Creates the claims for an area. */
  public CalibrationClaims(String area) {
    for (TraceKind kind : TraceKind.values()) {
      String where =
          kind == TraceKind.SHIFT
              ? "after the first 100 beats following a network change"
              : kind.label() + " trace";
      alone.put(kind, new Claim(area, TEXT + where, Bound.atMost(3), "times"));
    }
    String first = "first 100 beats after a network change that follows 750 quiet beats";
    shifted = new Claim(area, TEXT + first, Bound.atMost(10), "times");
  }

  /** All claims, in display order. */
  public List<Claim> claims() {
    return Stream.concat(alone.values().stream(), Stream.of(shifted)).toList();
  }

  /**
   * Returns how many beats to send to score a million. Lost and overtaken beats do not count, nor
   * do beats before a network change.
   */
  private static long sent(TraceKind kind) {
    return switch (kind) {
      case SHIFT -> 2_500_000;
      case LOSS30 -> 1_500_000;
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
    }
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
      List<Score> some =
          scores.stream().filter(s -> s.trace().equals(part) && s.threshold() == phi).toList();
      double beats = some.stream().mapToLong(Score::beats).sum();
      double mistakes = some.stream().mapToLong(Score::mistakes).sum();
      if (beats < judgedMin) {
        ledger.unmeasured(claim, "only " + (long) beats + " beats were scored", took);
        return;
      }
      // Count zero mistakes as half a mistake.
      double times = Math.max(0.5, mistakes) / beats / Math.pow(10, -phi);
      worst = Math.max(worst, Math.max(times, 1 / times));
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
