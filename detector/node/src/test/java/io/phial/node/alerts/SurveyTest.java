package io.phial.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.AlertTable.Present;
import io.phial.core.alert.Findings;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SurveyTest {
  private static boolean canJudge(String problem) {
    var conditions = List.of(new Condition("k", Kind.PHIAL, "n1", 0, problem, 0));
    return Survey.canJudge(
        new Present(Findings.sum(List.of()), conditions, Set.of(), id -> false, false));
  }

  @Test
  void shouldStopTheWatchdogWhileTheStoreIsAwayEvenIfAllNodesAnswer() {
    assertThat(canJudge("a snapshot is damaged")).isTrue();
    assertThat(canJudge(Survey.NO_STORE)).isFalse();
  }
}
