package io.phial.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class AgentRulesTest {
  private final History history = new History(false);

  @Test
  void shouldAcceptDeadSoonAfterFreeze() {
    dead(24_000, false);
    assertThat(check()).isEmpty();
  }

  @Test
  void shouldFindLateDead() {
    dead(30_000, false);
    assertThat(check()).containsExactly("a was frozen at 20.00 s, but not DEAD by 26.00 s");
  }

  @Test
  void shouldExcuseDeadOfRunningProgramOnlyWhenPartialInPartition() {
    var partition = new NodeFault(NodeFault.Kind.PARTITION, 1, 1, 80_000, 20_000);
    history.add(new History.Outage(partition, 80_000, 100_000));
    dead(10_000, true);
    dead(24_000, false);
    dead(90_000, true);
    dead(95_000, false);
    assertThat(check())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("a was running at 10.00 s"),
            second -> assertThat(second).startsWith("a was running at 95.00 s"));
  }

  private void dead(long atMillis, boolean isPartial) {
    history.add(
        new History.Event("n1/1/" + atMillis, "a", "DEAD", isPartial, "", atMillis, atMillis));
  }

  private List<String> check() {
    history.over(150_000);
    return AgentRules.check(history, "a", 20_000, 60_000);
  }
}
