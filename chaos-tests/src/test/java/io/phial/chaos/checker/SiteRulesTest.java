package io.phial.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each character of a pattern is one second: x is a failed call, a dot a pass, and - no call. */
final class SiteRulesTest {
  private static final Site SITE = new Site("site/p0", true, 1_000, List.of());

  private final History history = new History(false);

  @ParameterizedTest
  @CsvSource({".xx---------x------------------x, true", "xx.---------x------------------x, false"})
  void shouldAcceptDeadAfterFourFailuresThatSpanSeveralFaults(String calls, boolean isRight) {
    play(calls);
    freeze(2_500, 12_000);
    freeze(12_500, 31_000);
    history.add(new History.Event("n1/1/1", SITE.id(), "DEAD", false, "", 31_100, 31_100));
    history.over(40_000);

    assertThat(SiteRules.check(history, new AllowedDelays(history), 40_000))
        .map(Finding::rule)
        .isEqualTo(isRight ? List.of() : List.of(Rule.ACCURACY));
  }

  @ParameterizedTest
  @CsvSource({"..xxx----xx-..., true", "..xxx----.x-..., false", "..xxx-----------xx, false"})
  void shouldAcceptAnAlertAfterFourFailuresEvenIfTheDeadIsLost(String calls, boolean isRight) {
    play(calls);
    freeze(4_500, 9_000);

    assertThat(SiteRules.mayHaveFailed(history, SITE, 5_000, 15_000)).isEqualTo(isRight);
  }

  @Test
  void shouldNotTakeALateCheckAndTheNextForOne() {
    history.add(SITE);
    history.add(SITE.id(), new Site.Call(250, false));
    history.add(SITE.id(), new Site.Call(1_000, true));
    history.add(SITE.id(), new Site.Call(1_500, true));

    assertThat(SiteRules.checks(history, SITE, 0, 2_000))
        .map(SiteRules.Check::hasFailed)
        .containsExactly(false, true);
  }

  private void play(String calls) {
    history.add(SITE);
    for (int i = 0; i < calls.length(); i++) {
      if (calls.charAt(i) != '-') {
        history.add(SITE.id(), new Site.Call(i * 1_000L, calls.charAt(i) == 'x'));
      }
    }
  }

  private void freeze(long fromMillis, long untilMillis) {
    var fault = new NodeFault(NodeFault.Kind.FREEZE, 0, 0, fromMillis, untilMillis - fromMillis);
    history.add(new History.Outage(fault, fromMillis, untilMillis));
  }
}
