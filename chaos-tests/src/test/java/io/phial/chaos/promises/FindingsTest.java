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

  private static Findings read(List<Finding> findings, String... gaps) {
    return Findings.parse(
        new Result(new History(false), findings, List.of(), List.of(gaps)).summary());
  }

  @Test
  void shouldCountEveryRuleOnce() {
    assertThat(read(of())).isEqualTo(Findings.NONE);
    assertThat(read(of(Rule.values())))
        .isEqualTo(new Findings(4, 3, Rule.values().length - 7, List.of()));
  }

  @Test
  void shouldCountALostGoodbyeAgainstTheMemory() {
    assertThat(read(of(Rule.STATEMENTS))).isEqualTo(new Findings(0, 1, 0, List.of()));
  }

  @Test
  void shouldNotTakeAnUnfinishedRunForAPass() {
    assertThat(read(of(), "a stall").gaps()).containsExactly("not checked: a stall");
    assertThat(Findings.parse("not checked: no root").gaps()).hasSize(1);
    assertThatIllegalArgumentException().isThrownBy(() -> Findings.parse("seed 1"));
  }
}
