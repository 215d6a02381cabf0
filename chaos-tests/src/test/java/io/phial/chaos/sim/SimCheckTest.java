package io.phial.chaos.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.check.NodeFault;
import io.phial.chaos.check.Result;
import io.phial.chaos.check.Run;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A short version of {@code phial-chaos check --sim}. */
class SimCheckTest {
  private static Run.Plan plan(long seed, Set<NodeFault.Kind> faults) {
    return new Run.Plan(seed, 90_000, 1_000, faults);
  }

  private static Run.Plan plan(long seed) {
    return plan(seed, EnumSet.allOf(NodeFault.Kind.class));
  }

  @Test
  void shouldBreakNoRuleWhileNodesFail() {
    StringWriter report = new StringWriter();
    boolean hasPassed = SimChecks.play(plan(1), 3, 0, new PrintWriter(report));
    assertThat(hasPassed).as("%s", report).isTrue();
  }

  @Test
  void shouldBreakNoRuleWhileANodeKeepsPausing() {
    StringWriter report = new StringWriter();
    Run.Plan plan = plan(1, Set.of(NodeFault.Kind.PAUSES));

    boolean hasPassed = SimChecks.play(plan, 5, 0, new PrintWriter(report));

    assertThat(hasPassed).as("%s", report).isTrue();
  }

  /** In this run, a node that is just back from a partition evaluates old alerts for a moment. */
  @Test
  void shouldBreakNoRuleWhenBothSidesOfAPartitionReachTheReceivers() {
    var plan = new Run.Plan(86, 120_000, 1_000, Set.of(NodeFault.Kind.PARTITION));
    Result result = new SimCheck(plan, 0).play();
    assertThat(result.findings()).as(result.details()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.1, 0.3})
  void shouldBeLateAtWorstWhileNodesLosePackets(double lossShare) {
    for (long seed = 1; seed <= 3; seed++) {
      Result result = new SimCheck(plan(seed, Set.of()), lossShare).play();
      assertThat(result.findings())
          .as("seed %d%n%s", seed, result.details())
          .allMatch(finding -> finding.rule() == Result.Rule.DETECTION_TIME);
    }
  }

  @Test
  void shouldBreakNoRuleWhenNodesAreKilledWhilePacketsAreLost() {
    for (long seed = 19; seed <= 22; seed++) {
      Result result = new SimCheck(plan(seed, Set.of(NodeFault.Kind.KILL)), 0.3).play();
      assertThat(result.findings()).as("seed %d%n%s", seed, result.details()).isEmpty();
    }
  }

  @Test
  void shouldPlayTheSameRunForTheSameSeed() {
    assertThat(new SimCheck(plan(3), 0).play().traces())
        .isEqualTo(new SimCheck(plan(3), 0).play().traces());
  }
}
