package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.QosReport.format;
import static io.phial.phi.model.SilenceLimits.CEILING_INTERVALS;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Replays five recordings of real networks. They are not part of the project, so these claims are
 * measured only if {@code PHIAL_RECORDINGS} names their directory. See
 * docs/contributing/accuracy.md.
 */
@ClaimSuite
@Tag("phi")
class RecordingClaims {
  private static final double IOT_CEILING_INTERVALS = 100;
  private static final int OLD_SUSPICIONS = 83;
  private static final int OLD_DEATHS = 16;

  private record Recording(String name, boolean isIot) {
    Trace open() {
      String directory = System.getenv("PHIAL_RECORDINGS");
      assumeTrue(directory != null, "PHIAL_RECORDINGS does not name a directory of recordings");
      Path file =
          Stream.of(".csv", ".csv.gz", ".csv.xz")
              .map(ending -> Path.of(directory, name + ending))
              .filter(Files::exists)
              .findFirst()
              .orElseGet(() -> abort("PHIAL_RECORDINGS has no " + name + ".csv"));
      return new RecordedTrace(file, TimeUnit.MILLISECONDS, 0);
    }
  }

  private record Compared(Recording recording, Replay phi, FixedTimeouts timeouts) {}

  private static final List<Recording> RECORDINGS =
      List.of(
          new Recording("4g-phone", false),
          new Recording("5g-car-n8", false),
          new Recording("lorawan", true),
          new Recording("starlink-lagos", false),
          new Recording("wifi-audio", false));

  @Test
  void verdictsOnFiveRecordings(Claims claims) {
    List<Compared> suspicions = new ArrayList<>();
    List<Compared> deaths = new ArrayList<>();
    for (Recording recording : RECORDINGS) {
      Trace trace = recording.open();
      double ceiling = recording.isIot() ? IOT_CEILING_INTERVALS : CEILING_INTERVALS;
      Replay suspect = Replay.suspect(trace, ceiling);
      Replay dead = Replay.dead(trace, ceiling);
      FixedTimeouts timeouts = new FixedTimeouts(trace);
      suspicions.add(new Compared(recording, suspect, timeouts));
      deaths.add(new Compared(recording, dead, timeouts));
    }
    compare(claims, "SUSPECT", suspicions);
    compare(claims, "DEAD", deaths);
    String where = " on five real recordings";
    claims.atMost("false SUSPECTs" + where, OLD_SUSPICIONS * 1.5, "verdicts", mistakes(suspicions));
    claims.atMost("false DEADs" + where, OLD_DEATHS, "verdicts", mistakes(deaths));
  }

  @Test
  void libraryAgainstPekkoOnFourRecordings(Claims claims) {
    long moreMistakes = 0;
    double ownSeconds = 0;
    double pekkoSeconds = 0;
    for (Recording recording : RECORDINGS) {
      if (!recording.isIot()) {
        Trace trace = recording.open();
        Replay own = Replay.library(trace);
        Replay pekko = Replay.pekko(trace);
        claims.note(recording.name() + ": Phial " + text(own) + "; Pekko " + text(pekko));
        moreMistakes += own.mistakes() - pekko.mistakes();
        ownSeconds += own.silenceSeconds();
        pekkoSeconds += pekko.silenceSeconds();
      }
    }
    String where = " Pekko's on four recordings, both at defaults";
    claims.atMost("PhiAccrualDetector's mistakes beyond" + where, 0, "mistakes", moreMistakes);
    claims.atMost(
        "PhiAccrualDetector's detection time against" + where,
        1,
        "times",
        ownSeconds / pekkoSeconds);
  }

  /** Phi has another profile for LoRaWAN, so the shared timeout also gets a try without it. */
  private static void compare(Claims claims, String verdict, List<Compared> all) {
    for (Compared one : all) {
      claims.note(verdict + " on " + one.recording().name() + ", phi: " + text(one.phi()));
      noteFastestTimeout(claims, verdict, "tuned for it", List.of(one));
    }
    noteFastestTimeout(claims, verdict, "one for all", all);
    List<Compared> fast = all.stream().filter(one -> !one.recording().isIot()).toList();
    noteFastestTimeout(claims, verdict, "one for all but lorawan", fast);
  }

  private static void noteFastestTimeout(
      Claims claims, String verdict, String kind, List<Compared> group) {
    FixedTimeouts.Timeout timeout =
        FixedTimeouts.fastest(group.stream().map(Compared::timeouts).toList(), mistakes(group));
    for (Compared one : group) {
      claims.note(
          format(
              "%s on %s, %s (%.1f intervals + %.2f s): %s",
              verdict,
              one.recording().name(),
              kind,
              timeout.intervals(),
              timeout.seconds(),
              text(one.timeouts().replay(timeout))));
    }
  }

  private static long mistakes(List<Compared> group) {
    return group.stream().mapToLong(one -> one.phi().mistakes()).sum();
  }

  private static String text(Replay replay) {
    return format("%d wrong, after %.2f s", replay.mistakes(), replay.silenceSeconds());
  }
}
