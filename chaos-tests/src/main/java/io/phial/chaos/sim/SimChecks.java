package io.phial.chaos.sim;

import io.phial.chaos.check.History;
import io.phial.chaos.check.Result;
import io.phial.chaos.check.Result.Detection;
import io.phial.chaos.check.Result.Finding;
import io.phial.chaos.check.Run;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Checks many seeds in the simulator, and sums up the results. */
public final class SimChecks {
  private SimChecks() {}

  /**
   * Plays a plan with its own seed and the following ones, and prints each finding.
   *
   * @return whether all rules held
   */
  public static boolean play(Run.Plan first, int seeds, double lossShare, PrintWriter out) {
    List<Detection> detections = new ArrayList<>();
    int failed = 0;
    int lost = 0;
    for (long seed = first.seed(); seed < first.seed() + seeds; seed++) {
      Result result;
      try {
        result = new SimCheck(first.withSeed(seed), lossShare).play();
      } catch (RuntimeException e) {
        throw new IllegalStateException("seed " + seed + " has failed", e);
      }
      String prefix = "seed " + seed + ": ";
      Stream.concat(result.findings().stream().map(Finding::toString), result.gaps().stream())
          .forEach(line -> out.println(prefix + line));
      lost += result.losses().isEmpty() ? 0 : 1;
      failed += result.hasPassed() ? 0 : 1;
      detections.addAll(result.detections());
    }
    out.println("crashes and hangs without a fault: " + times(detections, false));
    out.println("crashes and hangs during a fault: " + times(detections, true));
    out.println("seeds with findings from lost state: " + lost);
    out.println(failed == 0 ? seeds + " seeds passed" : failed + " of " + seeds + " seeds FAILED");
    return failed == 0;
  }

  private static String times(List<Detection> detections, boolean isDuringFault) {
    long[] millis =
        detections.stream()
            .filter(detection -> detection.isDuringFault() == isDuringFault)
            .mapToLong(Detection::millis)
            .sorted()
            .toArray();
    return millis.length == 0
        ? "none reported"
        : (millis.length + " reported, median " + History.seconds(millis[millis.length / 2]))
            + (", worst " + History.seconds(millis[millis.length - 1]));
  }
}
