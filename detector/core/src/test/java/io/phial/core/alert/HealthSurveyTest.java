package io.phial.core.alert;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.Endpoint;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.HealthSurvey.Answer;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.NodeProblem.Cause;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.ExpectedSet;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthSurveyTest {
  private static Answer answer(String node, long epochMillis, NodeProblem... problems) {
    return new Answer(
        node, 0, epochMillis, ScanResult.sum(List.of()), List.of(problems), List.of(), List.of());
  }

  private static Answer blind(String node, ProlongedBlindness... all) {
    var found = new ScanResult(List.of(), Map.of(), Map.of(), Map.of(), List.of(all), Map.of());
    return new Answer(node, 0, 0, found, List.of(), List.of(), List.of());
  }

  private static Answer sendingTo(String node, String... receivers) {
    return new Answer(
        node, 0, 0, ScanResult.sum(List.of()), List.of(), List.of(), List.of(receivers));
  }

  private static HealthSurvey survey(Answer... answers) {
    return survey(Coverage.WHOLE, List.of(), answers);
  }

  private static HealthSurvey survey(Coverage coverage, List<PeerStatus> nodes, Answer... answers) {
    return new HealthSurvey(
        "n1",
        List.of(answers),
        List.of(),
        List.of(),
        nodes,
        Set.of(),
        Set.of("uncopied"),
        ExpectedSet.NOTHING,
        id -> false,
        coverage,
        HealthSurvey.MachineWatch.NONE);
  }

  @Test
  void shouldStopTheWatchdogWhileTheStoreIsAwayEvenIfAllNodesAnswer() {
    assertThat(survey(answer("n1", 0, new NodeProblem(Cause.DATA_DIR, "a"))).canTell()).isTrue();
    assertThat(survey(answer("n1", 0, new NodeProblem(Cause.STORE_AWAY, "a"))).canTell()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"WHOLE, node:n3", "PARTIAL, node:n3", "MINORITY, ''"})
  void shouldMissARememberedNodeThatGossipHasNeverSeen(Coverage coverage, String keys) {
    var at = new Endpoint("10.0.0.2", 7946);
    var second = new NodeInfo("n2", "", at, at, at, at, 1);
    var survey =
        new HealthSurvey(
            "n1",
            List.of(),
            List.of(),
            List.of(),
            List.of(
                new PeerStatus(second, 1, PeerState.ALIVE, 0, 0, 0, true, true, false, false, "")),
            Set.of("n1", "n2", "n3"),
            Set.of(),
            ExpectedSet.NOTHING,
            id -> false,
            coverage,
            HealthSurvey.MachineWatch.NONE);

    var conditions = survey.present(List.of()).conditions();

    assertThat(String.join(" ", conditions.stream().map(one -> one.key()).toList()))
        .isEqualTo(keys);
  }

  @Test
  void shouldNameTheReceiversThatEachNodeLacksAndStopTheWatchdog() {
    HealthSurvey survey =
        survey(sendingTo("n1"), sendingTo("n2", "pager", "chat"), sendingTo("n3", "chat"));

    assertThat(survey.present(List.of()).conditions())
        .map(Condition::key)
        .containsExactly("problem:n1:RECEIVERS_DIFFER", "problem:n3:RECEIVERS_DIFFER");
    assertThat(survey.differences())
        .map(it -> it.getValue().text().replaceFirst(" .*:", ""))
        .containsExactly("n1 chat, pager", "n3 pager");
    assertThat(survey.canTell()).isFalse();
  }

  @Test
  void shouldGiveARenamedReceiverTheTimeOfARollout() {
    HealthSurvey survey = survey(sendingTo("n1", "old"), sendingTo("n2", "new"));

    assertThat(survey.present(List.of()).conditions())
        .map(Condition::pendingMillis)
        .containsExactly(300_000L, 300_000L);
  }

  @Test
  void shouldAcceptTheSameReceiversInAnyOrderOrNoneAtAll() {
    for (HealthSurvey survey :
        List.of(
            survey(sendingTo("n1", "chat", "pager"), sendingTo("n2", "pager", "chat")),
            survey(sendingTo("n1"), sendingTo("n2")))) {
      assertThat(survey.present(List.of()).conditions()).isEmpty();
      assertThat(survey.canTell()).isTrue();
    }
  }

  @Test
  void shouldKeyAProblemByItsCauseWhateverItsWords() {
    HealthSurvey survey =
        survey(
            answer(
                "n1", 0, new NodeProblem(Cause.JOIN, "one"), new NodeProblem(Cause.JOIN, "two")));

    assertThat(survey.present(List.of()).conditions())
        .map(one -> List.of(one.key(), one.reason()))
        .containsExactly(List.of("problem:n1:JOIN", "one; two"));
  }

  @Test
  void shouldGiveOneAlertForEachCauseOfBlindTime() {
    var broker = new ProlongedBlindness(BlindCause.BROKER_AWAY, 2, true, 45_000, 0, List.of());
    var stall = new ProlongedBlindness(BlindCause.STALL, 1, false, 45_000, 0, List.of());
    HealthSurvey survey =
        survey(blind("n2", broker, broker), blind("n1", broker, stall), blind("n3"));

    assertThat(survey.canTell()).isFalse();
    assertThat(survey.present(List.of()).conditions())
        .map(Condition::reason)
        .containsExactly(
            "cannot tell whether 1 client is alive, because this node stood still (on n1)",
            "cannot tell whether the devices behind the broker are alive, because the MQTT broker is away; 6 clients are overdue (on n1, n2)");
  }

  @Test
  void shouldNameTheNodeWhoseClockIsWrongEvenIfItEvaluates() {
    long now = 1_000_000_000_000L;
    HealthSurvey survey =
        survey(answer("n1", now - 600_000), answer("n2", now), answer("n3", now + 2_000));

    assertThat(survey.present(List.of()).conditions())
        .singleElement()
        .matches(one -> one.key().equals("problem:n1:CLOCK"))
        .matches(one -> one.reason().startsWith("the clock of n1 is 10m behind that of n2"));
  }

  @Test
  void shouldNotCallAProblemSolvedWhenItsNodeIsLost() {
    var table = new AlertTable(0, false, List.of());
    HealthSurvey before =
        survey(answer("n2", 0, new NodeProblem(Cause.DATA_DIR, "the disk is full")));
    table.step(before.present(List.of()), 1);
    table.step(before.present(List.of()), 60_000);
    table.step(survey().present(List.of()), 61_000);

    assertThat(table.alerts()).map(Alert::ending).containsExactly(Alert.Ending.NODE_LOST);
  }

  @ParameterizedTest
  @CsvSource({"MINORITY, 0, 1", "PARTIAL, 0, 0", "WHOLE, 0, 0", "WHOLE, 1, 1"})
  void shouldAlertAboutAHealedPartitionOnlyIfAVerdictStillWaits(
      Coverage coverage, int postponed, int alerts) {
    var cut = new ProlongedBlindness(BlindCause.PARTITION, postponed, true, 600_000, 0, List.of());
    assertThat(survey(coverage, List.of(), blind("n2", cut)).present(List.of()).conditions())
        .hasSize(alerts);
  }

  @ParameterizedTest
  @CsvSource({"n1 n2 n3, 0, true", "n1 n2 n3, 1, false", "n1, 0, false"})
  void shouldLetANodeThatWakesHearOfItsDeathBeforeItAlerts(
      String remembered, int postponed, boolean waits) {
    var stall = new ProlongedBlindness(BlindCause.STALL, postponed, true, 90_000, 0, List.of());
    var survey =
        new HealthSurvey(
            "n1",
            List.of(blind("n1", stall)),
            List.of(),
            List.of(),
            List.of(),
            Set.of(remembered.split(" ")),
            Set.of(),
            ExpectedSet.NOTHING,
            id -> false,
            Coverage.PARTIAL,
            HealthSurvey.MachineWatch.NONE);
    assertThat(survey.present(List.of()).conditions())
        .filteredOn(it -> it.kind() == Alert.Kind.BLIND)
        .map(it -> it.pendingMillis() > 0)
        .containsExactly(waits);
  }

  @Test
  void shouldKeepTheTimesOfACauseAcrossTakeovers() {
    var away = new ProlongedBlindness(BlindCause.BROKER_AWAY, 0, true, 45_000, 0, List.of());
    var back = new ProlongedBlindness(BlindCause.BROKER_AWAY, 0, true, 85_000, 5_000, List.of());
    assertThat(HealthSurvey.describe(List.of(back)))
        .singleElement()
        .asString()
        .endsWith("the MQTT broker was away or its messages were lost");

    List<AlertTable.SavedAlert> rows = takeOver(List.of(), survey(blind("n2", away)), 145_000);
    rows = takeOver(rows, survey(blind("n2", back)), 185_000);
    rows = takeOver(rows, survey(Coverage.PARTIAL, List.of()), 200_000);
    rows = takeOver(rows, survey(), 220_000);

    assertThat(rows)
        .extracting(AlertTable.SavedAlert::beganAtMillis, AlertTable.SavedAlert::steadyAtMillis)
        .containsExactly(tuple(100_000L, 180_000L));
  }

  @Test
  void shouldDateAProblemByItsNodeAndNotByTheSurveys() {
    var ages = new NodeProblem.Ages();
    List<NodeProblem> full = Cause.DATA_DIR.of(List.of("the disk is full"));
    ages.of(full, 10 * SECOND);
    ages.of(List.of(), 11 * SECOND);
    ages.of(full, 100 * SECOND);
    HealthSurvey found = survey(answer("n2", 0, ages.of(full, 119 * SECOND).get(0)));

    List<AlertTable.SavedAlert> rows = takeOver(List.of(), found, 119_000);
    rows = takeOver(rows, found, 150_000);
    rows = takeOver(rows, survey(Coverage.PARTIAL, List.of(), answer("n2", 0)), 160_000);
    rows = takeOver(rows, survey(answer("n2", 0)), 190_000);

    assertThat(rows)
        .extracting(AlertTable.SavedAlert::beganAtMillis, AlertTable.SavedAlert::steadyAtMillis)
        .containsExactly(tuple(100_000L, 160_000L));
  }

  private static List<AlertTable.SavedAlert> takeOver(
      List<AlertTable.SavedAlert> rows, HealthSurvey survey, long nowMillis) {
    var table = new AlertTable(300_000, false, rows);
    table.step(survey.present(List.of()), nowMillis);
    return table.rows();
  }

  @ParameterizedTest
  @CsvSource({
    "n2, WHOLE, DEAD, but all clients are still monitored",
    "n2, PARTIAL, DEAD, and the other nodes are taking over its clients",
    "n2, PARTIAL, UNREACHABLE, and its clients may not be monitored",
    "n2, MINORITY, DEAD, and its clients may not be monitored",
    "uncopied, MINORITY, DEAD, and its clients may not be monitored",
    "uncopied, WHOLE, DEAD, 'and its newest clients may not be monitored, because it could not pass them on'"
  })
  void shouldSayWhetherTheClientsOfALostNodeAreMonitored(
      String id, Coverage coverage, PeerState state, String words) {
    var at = new Endpoint("10.0.0.2", 7946);
    var lost =
        new PeerStatus(
            new NodeInfo(id, "", at, at, at, at, 1),
            1,
            state,
            10,
            4 * SECOND,
            0,
            true,
            false,
            false,
            false,
            "why");

    assertThat(survey(coverage, List.of(lost)).present(List.of()).conditions())
        .extracting(Condition::reason, Condition::beganAgoMillis)
        .containsExactly(tuple("this node is " + state + ", " + words + "; why", 4_000L));
  }

  @ParameterizedTest
  @CsvSource({
    "a a a, n1",
    "a b b, n2",
    "a b c, ''",
    "a, ''",
    "a a, n1",
    "a b, ''",
    "a a b c, n1",
    "a a b b c, ''",
    "- - -, ''",
    "a - -, ''"
  })
  void shouldWarnOfAMachineThatTheMajorityDependsOn(String hosts, String nodeWithProblem) {
    List<Answer> answers = new ArrayList<>();
    for (String host : hosts.split(" ", -1)) {
      var none = ScanResult.sum(List.of());
      String id = "n" + (answers.size() + 1);
      answers.add(
          new Answer(id, 0, 0, none, List.of(), List.of(), List.of(), host.replace("-", "")));
    }
    HealthSurvey survey = survey(answers.toArray(Answer[]::new));
    assertThat(survey.present(List.of()).conditions())
        .map(AlertTable.Condition::key)
        .isEqualTo(
            nodeWithProblem.isEmpty()
                ? List.of()
                : List.of(Alert.PROBLEM + nodeWithProblem + ":SHARED_MACHINE"));
    assertThat(survey.canTell()).isTrue();
  }
}
