package io.phial.chaos.qos;

import static io.phial.chaos.qos.Curves.PROMISES;
import static io.phial.chaos.qos.QosReport.format;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.util.Collection;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares observed and promised mistakes on every generated trace, with the same settings and from
 * a cold start.
 */
@ClaimSuite
@Tag("phi")
class CalibrationClaims {
  static final String LIMIT =
      "false suspicions at phi 2, 3 and 4 against a limit of 3 times the promise, or 5 times if fewer than 30 are promised: ";

  private static final String MULTIPLE =
      "false suspicions at phi 2, 3 and 4 as a multiple of the promised 10^-phi, ";

  @ParameterizedTest
  @EnumSource
  void millionBeats(TraceKind kind, Claims claims) {
    // Lost and overtaken beats are not scored, nor are beats before a network change.
    long sent =
        switch (kind) {
          case SHIFT -> 2_500_000;
          case LOSS30, SENSORS -> 1_500_000;
          default -> 1_250_000;
        };
    boolean isShift = kind == TraceKind.SHIFT;
    GeneratedTrace trace = kind.generate(claims.seed(), sent);
    long from = isShift ? trace.beatsEach() / 2 + 100 : 0;
    List<Score> scores = trace.phialScores(sequence -> sequence >= from, PROMISES);
    long beats = scores.get(0).beats();
    assertTrue(beats >= 1_000_000, "only " + beats + " beats were scored");
    List<Double> multiples = scores.stream().map(score -> multiple(List.of(score))).toList();
    String note = "mistakes at phi 2, 3 and 4: %.2f, %.2f and %.2f times the promise";
    claims.note(format(note, multiples.toArray()));
    claims.atMost(
        MULTIPLE + "on each of 16 generated networks",
        3,
        "times",
        Curves.max(multiples, times -> times));
  }

  @Test
  void networkChange(Claims claims) {
    LongFunction<Trace> traces = seed -> TraceKind.SHIFT.generate(seed, 100, 1_500);
    var byPhi = cohorts(claims, 10, traces, sequence -> sequence >= 750 && sequence < 850);
    claims.atMost(
        MULTIPLE + "in the first 100 beats after a move from a LAN to a mobile network",
        10,
        "times",
        Curves.max(byPhi, CalibrationClaims::multiple));
  }

  @Test
  void youngCohorts(Claims claims) {
    double worst = 0;
    for (TraceKind kind : TraceKind.values()) {
      var byPhi = cohorts(claims, 20, seed -> kind.generate(seed, 30_000), sequence -> true);
      double perCent = Curves.max(byPhi, CalibrationClaims::perCentOfLimit);
      claims.note(kind.label() + ": " + Math.round(perCent) + " % of the limit");
      worst = Math.max(worst, perCent);
    }
    String where = "first 30,000 beats of a cohort, mean of 20 cohorts, worst trace";
    claims.atMost(LIMIT + where, 100, "%", worst);
  }

  /** Scores several traces with different seeds, and groups the scores by threshold. */
  private static Collection<List<Score>> cohorts(
      Claims claims, int count, LongFunction<Trace> traces, LongPredicate isScored) {
    return LongStream.rangeClosed(1, count)
        .parallel()
        .mapToObj(n -> traces.apply(claims.seed() + 1_000_003L * n))
        .flatMap(trace -> trace.phialScores(isScored, PROMISES).stream())
        .collect(Collectors.groupingBy(Score::threshold))
        .values();
  }

  /** Divides the mistakes by the promise. Zero mistakes count as half a mistake. */
  private static double multiple(List<Score> scores) {
    double mistakes = scores.stream().mapToDouble(Score::mistakes).sum();
    return Math.max(0.5, mistakes) / scores.stream().mapToDouble(Score::promised).sum();
  }

  /** Compares the mistakes in traces of equal length with the limit for one of them. */
  static double perCentOfLimit(List<Score> scores) {
    double promised = scores.stream().mapToDouble(Score::promised).sum();
    double limit = promised * (promised / scores.size() >= 30 ? 3 : 5);
    return 100 * scores.stream().mapToLong(Score::mistakes).sum() / limit;
  }
}
