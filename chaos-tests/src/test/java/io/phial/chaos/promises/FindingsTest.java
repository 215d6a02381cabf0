package io.phial.chaos.promises;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.phial.chaos.check.History;
import io.phial.chaos.check.Result;
import io.phial.chaos.check.Result.Finding;
import io.phial.chaos.check.Result.Rule;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FindingsTest {
  private static List<Finding> of(Rule... rules) {
    return Stream.of(rules).map(rule -> new Finding(rule, "web/1", "wrong")).toList();
  }

  private static Findings read(List<Finding> findings, List<Finding> losses, String... gaps) {
    return Findings.parse(
        new Result(new History(false), findings, losses, List.of(), List.of(gaps)).summary());
  }

  @Test
  void shouldCountEveryRuleOnce() {
    assertThat(read(of(), of())).isEqualTo(Findings.NONE);
    assertThat(read(of(Rule.values()), of()))
        .isEqualTo(new Findings(4, 2, Rule.values().length - 6, List.of()));
  }

  @Test
  void shouldNotLetLostStateExcuseASilentMinute() {
    assertThat(read(of(), of(Rule.PROMISE, Rule.AGREEMENT)))
        .isEqualTo(new Findings(1, 0, 0, List.of()));
  }

  @Test
  void shouldNotTakeAnUnfinishedRunForAPass() {
    assertThat(read(of(), of(), "a stall").gaps()).containsExactly("not checked: a stall");
    assertThat(Findings.parse("not checked: no root").gaps()).hasSize(1);
    assertThatIllegalArgumentException().isThrownBy(() -> Findings.parse("seed 1"));
  }
}
