package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.QosReport.format;
import static io.phial.phi.model.SilenceLimits.CEILING_INTERVALS;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replays generated networks from a cold start, with the default thresholds and limits. */
@ClaimSuite
@Tag("phi")
class GeneratedNetworkClaims {
  private static final long BEATS = 1_000_000;

  @ParameterizedTest
  @EnumSource
  void suspicions(TraceKind kind, Claims claims) {
    Trace trace = kind.generate(claims.seed(), BEATS);
    Replay suspect = Replay.suspect(trace, CEILING_INTERVALS);
    Replay dead = Replay.dead(trace, CEILING_INTERVALS);
    double rate = 1e4 * suspect.mistakes() / suspect.gaps();
    claims.note(
        format(
            "%s: SUSPECT %.1f wrong in 10,000, after %.1f s; DEAD %d wrong, after %.1f s",
            kind.label(), rate, suspect.silenceSeconds(), dead.mistakes(), dead.silenceSeconds()));
    String text = "false SUSPECTs per 10,000 beats on 16 generated networks";
    claims.atMost(text, 20, "verdicts", rate);
  }

  @Test
  void heavyLoss(Claims claims) {
    Replay dead = Replay.dead(TraceKind.LOSS30.generate(claims.seed(), BEATS), CEILING_INTERVALS);
    String where = " at 30 % loss (1 s interval, no resends)";
    claims.none("false DEADs per million beats" + where, "verdicts", dead.mistakes());
    claims.atMost("mean time to DEAD" + where, 22, "s", dead.silenceSeconds());
  }
}
