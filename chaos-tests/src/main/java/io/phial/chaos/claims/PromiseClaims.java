package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.checker.FailingRules;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Script;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.simulator.SeedRunner;
import io.phial.demo.JavaCommand;
import io.phial.harness.Tool;
import io.phial.node.config.LogLevel;
import io.phial.node.logging.Logging;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the checker on simulated and on real nodes. docs/contributing/checker.md explains its rules.
 */
@ClaimSuite
@Tag("promises")
final class PromiseClaims {
  private static final int SEEDS = 200;
  private static final int QUICK_SEEDS = 10;
  private static final int HEAP_MEGABYTES = 256;
  private static final Duration LIMIT = Duration.ofMinutes(20);

  /** Long enough for a first fault. */
  private static final String QUICK_DURATION = "15s";

  @Test
  void shouldHoldInTheSimulator(Claims claims) {
    Logging.setLevel(LogLevel.ERROR);
    int seeds = claims.isQuick() ? QUICK_SEEDS : SEEDS;
    SeedRunner checks = new SeedRunner();
    List<FindingsByPromise> found = new ArrayList<>();
    SeedRunner.play(
        LongStream.range(0, seeds).mapToObj(i -> Script.of(Plan.swarm(claims.seed() + i, 90_000))),
        0,
        (script, result) -> {
          checks.add(script, result);
          found.add(FindingsByPromise.parse(result.summary()));
        });
    claims.note(checks.summary(FailingRules.NONE));
    FindingsByPromise all = found.stream().reduce(FindingsByPromise.NONE, FindingsByPromise::plus);
    publish(claims, all, seeds + " simulated runs with overlapping faults");
  }

  @Test
  void shouldHoldInARealOutage(Claims claims) throws Exception {
    FindingsByPromise found =
        check(claims, "135s", 1, "kill-all,one-by-one,empty-disk,old-disk,broker-down");
    publish(claims, found, "real nodes, disks and broker fail");
  }

  @Test
  void shouldHoldInRealTakeovers(Claims claims) throws Exception {
    FindingsByPromise found = check(claims, "60s", 3, "kill,freeze,store-away,broker-away");
    publish(claims, found, "real takeovers, Hazelcast or broker away");
  }

  @Test
  void shouldHoldInARealPartition(Claims claims) throws Exception {
    publish(claims, check(claims, "60s", 1, "partition"), "real partitions");
  }

  /** The checker needs a process of its own, which it may move into another network. */
  private static FindingsByPromise check(Claims claims, String duration, int overlap, String faults)
      throws Exception {
    var args =
        List.of(
            "check",
            "--seed=" + claims.seed(),
            "--duration=" + (claims.isQuick() ? QUICK_DURATION : duration),
            "--nodes=3",
            "--clients=all",
            "--gap=250ms",
            "--overlap=" + overlap,
            "--faults=" + (claims.isQuick() ? faults.replaceFirst(",.*", "") : faults));
    String report =
        Tool.attempt(LIMIT, JavaCommand.of("io.phial.chaos.Main", HEAP_MEGABYTES, args)).output();
    claims.note(report);
    FindingsByPromise found = FindingsByPromise.parse(report);
    assertTrue(
        !found.equals(FindingsByPromise.NONE) || report.contains("\nfault at "),
        "no fault was injected");
    return found;
  }

  /** A finding counts in any case, but a lack of findings only if everything was checked. */
  private static void publish(Claims claims, FindingsByPromise found, String where) {
    List<String> texts =
        List.of(
            "detection: deaths told late or never",
            "durability: acknowledged changes lost or undone",
            "other findings of the checker");
    List<Long> counts = List.of(found.deadline(), found.durability(), found.other());
    for (int i = 0; i < texts.size(); i++) {
      if (counts.get(i) > 0 || found.gaps().isEmpty()) {
        claims.none(texts.get(i) + " (" + where + ")", "", counts.get(i));
      }
    }
    assumeTrue(found.gaps().isEmpty(), () -> found.gaps().get(0));
  }
}
