package io.phial.chaos.claims;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.phial.chaos.checker.History;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FindingsByPromiseTest {
  private static List<Finding> of(Rule... rules) {
    return Stream.of(rules).map(rule -> new Finding(rule, "web/1", "wrong")).toList();
  }

  private static FindingsByPromise read(List<Finding> findings, String... gaps) {
    return FindingsByPromise.parse(
        new Result(new History(false), findings, List.of(), List.of(gaps)).summary());
  }

  @Test
  void shouldCountEveryRuleOnce() {
    assertThat(read(of())).isEqualTo(FindingsByPromise.NONE);
    assertThat(read(of(Rule.values())))
        .isEqualTo(new FindingsByPromise(4, 3, Rule.values().length - 7, List.of()));
  }

  @Test
  void shouldCountALostGoodbyeAgainstDurability() {
    assertThat(read(of(Rule.CONFIRMATIONS))).isEqualTo(new FindingsByPromise(0, 1, 0, List.of()));
  }

  @Test
  void shouldNotTakeAnUnfinishedRunForAPass() {
    assertThat(read(of(), "a stall").gaps()).containsExactly("not checked: a stall");
    assertThat(FindingsByPromise.parse("not checked: no root").gaps()).hasSize(1);
    assertThatIllegalArgumentException().isThrownBy(() -> FindingsByPromise.parse("seed 1"));
  }
}
