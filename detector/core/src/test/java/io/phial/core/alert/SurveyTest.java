package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.Problem.Cause;
import io.phial.core.alert.Survey.Answer;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.Blindness;
import io.phial.core.health.Expected;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SurveyTest {
  private static Answer answer(String node, long epochMillis, Problem... problems) {
    return new Answer(node, 0, epochMillis, Findings.sum(List.of()), List.of(problems), List.of());
  }

  private static Answer blind(String node, Blindness... all) {
    var found = new Findings(List.of(), Map.of(), Map.of(), Map.of(), List.of(all));
    return new Answer(node, 0, 0, found, List.of(), List.of());
  }

  private static Survey survey(Answer... answers) {
    return new Survey(
        "n1",
        List.of(answers),
        List.of(),
        List.of(),
        List.of(),
        Expected.NOTHING,
        id -> false,
        Survey.Coverage.WHOLE,
        false);
  }

  @Test
  void shouldStopTheWatchdogWhileTheStoreIsAwayEvenIfAllNodesAnswer() {
    assertThat(survey(answer("n1", 0, new Problem(Cause.DATA_DIR, "a"))).canTell()).isTrue();
    assertThat(survey(answer("n1", 0, new Problem(Cause.STORE_AWAY, "a"))).canTell()).isFalse();
  }

  @Test
  void shouldKeyAProblemByItsCauseWhateverItsWords() {
    Survey survey =
        survey(answer("n1", 0, new Problem(Cause.JOIN, "one"), new Problem(Cause.JOIN, "two")));

    assertThat(survey.present(List.of()).conditions())
        .map(one -> List.of(one.key(), one.reason()))
        .containsExactly(List.of("problem:n1:JOIN", "one; two"));
  }

  @Test
  void shouldGiveOneAlertForEachCauseOfBlindTime() {
    var broker = new Blindness(BlindCause.BROKER_AWAY, 2, true);
    var stall = new Blindness(BlindCause.STALL, 1, false);
    Survey survey = survey(blind("n2", broker, broker), blind("n1", broker, stall), blind("n3"));

    assertThat(survey.canTell()).isFalse();
    assertThat(survey.present(List.of()).conditions())
        .map(Condition::reason)
        .containsExactly(
            "cannot tell whether 1 client is alive, because this node stood still (on n1)",
            "cannot tell whether 6 clients are alive, because the MQTT broker was away (on n1, n2)");
  }

  @Test
  void shouldNameTheNodeWhoseClockIsWrongEvenIfItEvaluates() {
    long now = 1_000_000_000_000L;
    Survey survey =
        survey(answer("n1", now - 600_000), answer("n2", now), answer("n3", now + 2_000));

    assertThat(survey.present(List.of()).conditions())
        .singleElement()
        .matches(one -> one.key().equals("problem:n1:CLOCK"))
        .matches(one -> one.reason().startsWith("the clock of n1 is 10m behind that of n2"));
  }

  @Test
  void shouldNotCallAProblemSolvedWhenItsNodeIsLost() {
    var table = new AlertTable(0, false, List.of());
    Survey before = survey(answer("n2", 0, new Problem(Cause.DATA_DIR, "the disk is full")));
    table.step(before.present(List.of()), 1);
    table.step(before.present(List.of()), 60_000);
    table.step(survey().present(List.of()), 61_000);

    assertThat(table.alerts()).map(Alert::ending).containsExactly(Alert.Ending.NODE_LOST);
  }
}
