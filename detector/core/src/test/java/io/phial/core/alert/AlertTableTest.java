package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.ScanResult.Explanation;
import io.phial.core.health.Health;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AlertTableTest {
  private static final int STEADY_SECONDS = 300;
  private static final long DAY_MILLIS = 86_400_000;

  private final Map<String, Health> listed = new LinkedHashMap<>();
  private final Map<String, String> machines = new HashMap<>();
  private final List<Condition> conditions = new ArrayList<>();
  private final Set<String> wellNodes = new HashSet<>();
  private AlertTable table = new AlertTable(STEADY_SECONDS * 1_000L, false, List.of());
  private String groupWithMinimum = "none";
  private boolean isPartial;
  private boolean isCutOff;
  private long nowMillis = 1_000_000_000_000L;

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      Set<String> watched = table.interest().watched();
      Set<String> toExplain = table.interest().toExplain();
      FailureCounts failureCounts = new FailureCounts(1_024);
      Map<String, Health> states = new HashMap<>();
      Map<String, Explanation> explanations = new HashMap<>();
      listed.forEach((id, state) -> {
        if (watched.contains(id)) {
          states.put(id, state);
        } else if (state == Health.DEAD) {
          failureCounts.add(id, machines.getOrDefault(id, ""), id.contains("job"));
        }
        if (state == Health.DEAD && toExplain.contains(id)) {
          explanations.put(
              id, new Explanation("silent", "log of " + id, "z1", machines.getOrDefault(id, "")));
        }
      });
      var found =
          new ScanResult(
              failureCounts.counts(), states, explanations, Map.of(), List.of(), Map.of());
      table.step(
          new AlertTable.Input(
              found,
              conditions,
              List.of(),
              Set.of(),
              wellNodes,
              List.of(),
              id -> id.startsWith(groupWithMinimum),
              id -> false,
              isCutOff ? Coverage.MINORITY : isPartial ? Coverage.PARTIAL : Coverage.WHOLE),
          nowMillis);
    }
  }

  private void set(Health state, String prefix, int from, int until) {
    IntStream.range(from, until).forEach(i -> listed.put(prefix + i, state));
  }

  private void fail(String id) {
    listed.put(id, Health.DEAD);
    pass(5);
  }

  private List<Alert> open() {
    return table.alerts().stream().filter(Alert::isOpen).toList();
  }

  private List<String> keys() {
    return open().stream().map(Alert::key).toList();
  }

  @Test
  void shouldOpenWithTheReasonAndCloseAfterSteadiness() {
    fail("shop/web/0");
    Alert alert = open().get(0);
    assertThat(
            List.of(alert.subject(), alert.group(), alert.reason(), alert.details(), alert.zone()))
        .containsExactly("shop/web/0", "shop/web", "silent", "log of shop/web/0", "z1");

    listed.put("shop/web/0", Health.UNCERTAIN);
    pass(2 * STEADY_SECONDS);
    listed.put("shop/web/0", Health.WELL);
    pass(30);
    assertThat(open()).containsExactly(alert);
    pass(1);
    assertThat(open()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"10, 300", "200, 300", "400, 30"})
  void shouldWaitLongerOnlyAfterARelapse(int wellSeconds, int waitSeconds) {
    fail("web");
    listed.put("web", Health.WELL);
    pass(wellSeconds);
    fail("web");
    listed.put("web", Health.WELL);
    table = new AlertTable(STEADY_SECONDS * 1_000L, false, table.rows());
    pass(waitSeconds);
    assertThat(open()).hasSize(1);
    pass(1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldBeginTheWaitAnewAfterAFailedCheck() {
    fail("web");
    listed.put("web", Health.WELL);
    pass(25);
    listed.put("web", Health.UNSTEADY);
    pass(1);
    listed.put("web", Health.WELL);
    pass(30);
    assertThat(open()).hasSize(1);
    pass(1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldKeepTheRecoveryOfAGroupWhileNodesAreLoading() {
    var shortage = new Condition("group:web", Alert.Kind.GROUP, "web/", 1, "too few", 0);
    conditions.add(shortage);
    pass(5);
    conditions.clear();
    pass(1);
    long recoveredMillis = nowMillis;
    isPartial = true;
    conditions.add(shortage);
    pass(60);
    isPartial = false;
    conditions.clear();
    pass(1);

    assertThat(table.rows())
        .map(AlertTable.SavedAlert::recoveredAtMillis)
        .containsExactly(recoveredMillis);
  }

  /** A node that was cut off brings back an alert that has missed the second outage. */
  @ParameterizedTest
  @CsvSource({"2, 30", "1, 1"})
  void shouldBeginTheWaitAnewOnlyIfTheHistoryShowsAnotherOutage(int outages, int waitSeconds) {
    conditions.add(new Condition("group:web", Alert.Kind.GROUP, "web/", 1, "too few", 0));
    long sinceMillis = nowMillis;
    pass(5);
    conditions.clear();
    pass(1);
    table.onMeasured(table.rows().get(0), new Incident(sinceMillis, nowMillis, 6_000, 1, 0));
    isCutOff = true;
    pass(100);
    isCutOff = false;
    table.onMeasured(table.rows().get(0), new Incident(sinceMillis, nowMillis, 9_000, outages, 0));

    pass(waitSeconds - 1);
    assertThat(open()).hasSize(1);
    pass(1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldOpenWithTheBeginningThatTheHistoryShows() {
    listed.put("web", Health.DEAD);
    pass(1);
    long sinceMillis = nowMillis - 20_000;
    table.onMeasured(table.rows().get(0), new Incident(sinceMillis, nowMillis, 20_000, 1, 0));
    pass(4);

    assertThat(open()).hasSize(1);
    assertThat(table.rows().get(0).beganAtMillis()).isEqualTo(sinceMillis);
  }

  @Test
  void shouldTakeTheTimesThatTheHistoryShows() {
    fail("web");
    listed.put("web", Health.WELL);
    pass(5);
    var incident = new Incident(nowMillis - 20_000, nowMillis - 6_000, 14_000, 1, 0);
    table.onMeasured(table.rows().get(0), incident);
    pass(30);

    assertThat(table.rows().get(0).beganAtMillis()).isEqualTo(incident.fromMillis());
    assertThat(table.rows().get(0).recoveredAtMillis()).isEqualTo(incident.toMillis());
  }

  @Test
  void shouldAddNoLaterFailedChecksToAnUnconfirmedIncident() {
    isCutOff = true;
    fail("web");
    isCutOff = false;
    listed.put("web", Health.WELL);
    pass(5);
    var incident = new Incident(nowMillis - 10_000, nowMillis - 6_000, 4_000, 1, 0);
    table.onMeasured(table.rows().get(0), incident);
    listed.put("web", Health.UNSTEADY);
    pass(10);
    table.onMeasured(
        table.rows().get(0), new Incident(incident.fromMillis(), nowMillis - 1_000, 8_000, 1, 0));

    assertThat(table.rows().get(0).incident()).isEqualTo(incident);
  }

  @Test
  void shouldNotEndACrashLoopBeforeItsLastDowntime() {
    fail("web");
    listed.put("web", Health.RESTARTING);
    pass(10);
    listed.put("web", Health.WELL);
    pass(10);
    var incident = new Incident(nowMillis - 20_000, nowMillis - 2_000, 14_000, 2, 0);
    table.onMeasured(table.rows().get(0), incident);

    assertThat(table.rows().get(0).recoveredAtMillis()).isEqualTo(incident.toMillis());
  }

  @Test
  void shouldKeepTheMachineOfAClientAndNameThatOfAGroupedAlertOnlyWhileAllShareIt() {
    machines.putAll(Map.of("db/0", "m1", "db/1", "m2", "web/20", "m2"));
    IntStream.range(0, 20).forEach(i -> machines.put("web/" + i, "m1"));
    set(Health.DEAD, "db/", 0, 2);
    set(Health.DEAD, "web/", 0, 5);
    pass(1);
    set(Health.DEAD, "web/", 5, 20);
    pass(5);
    table = new AlertTable(STEADY_SECONDS * 1_000L, false, table.rows());
    assertThat(open()).extracting(Alert::machine).containsExactly("m1", "m2", "m1");
    machines.put("db/0", "m3");
    fail("web/20");
    assertThat(open()).extracting(Alert::machine).containsExactly("m1", "m2", "");
  }

  @Test
  void shouldOpenAGroupedAlertAtOnceIfAReceiverMayStillHearThatOneOfItsClientsIsBack() {
    fail("web/0");
    listed.put("web/0", Health.WELL);
    pass(STEADY_SECONDS + 1);
    set(Health.DEAD, "web/", 0, AlertTable.GROUPED_MIN);
    pass(1);
    listed.put("web/another", Health.DEAD);
    pass(1);
    assertThat(keys()).containsExactly("many:web/");
  }

  @Test
  void shouldNotWaitAnewWhenPendingAlertsAreGrouped() {
    for (int second = 0; second * 1_000L <= AlertTable.GATHER_MILLIS_MAX; second++) {
      listed.put("web/" + second, Health.DEAD);
      pass(1);
    }
    assertThat(keys()).containsExactly("many:web/");
  }

  @Test
  void shouldMakeOneMoreAlertOfACrashLoopOfAnHour() {
    for (int i = 0; i < 15; i++) {
      fail("pump");
      listed.put("pump", Health.WELL);
      pass(235);
    }
    pass(STEADY_SECONDS);
    assertThat(table.alerts()).hasSize(2).noneMatch(Alert::isOpen);
  }

  @Test
  void shouldOpenForAClientThatWasBackBeforeItsAlertOpened() {
    listed.put("a", Health.DEAD);
    pass(1);
    listed.put("a", Health.WELL);
    pass(5);
    assertThat(keys()).containsExactly("client:a");
  }

  @Test
  void shouldNotCloseOnAPartialAnswer() {
    fail("a");
    fail("b");
    listed.put("a", Health.WELL);
    pass(1);
    isPartial = true;
    listed.put("b", Health.WELL);
    pass(2 * STEADY_SECONDS);
    assertThat(open()).hasSize(2);
    isPartial = false;
    pass(1);
    assertThat(keys()).containsExactly("client:b");
  }

  @Test
  void shouldOutlastTheRetentionForAWeek() {
    fail("a");
    listed.clear();
    pass(1);
    nowMillis += 6 * DAY_MILLIS;
    pass(1);
    assertThat(keys()).containsExactly("client:a");
    nowMillis += DAY_MILLIS;
    pass(1);
    assertThat(open()).isEmpty();
    assertThat(table.alerts().get(0).ending()).isEqualTo(Alert.Ending.GIVEN_UP);
  }

  @Test
  void shouldCloseForAReplacedPodOnceItsGroupHasAMinimum() {
    fail("shop/web/old");
    groupWithMinimum = "shop/web/";
    pass(2 * STEADY_SECONDS);
    assertThat(open()).hasSize(1);
    listed.clear();
    pass(STEADY_SECONDS + 1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldCloseAtOnceWhatIsRetiredAndGone() {
    set(Health.DEAD, "web/", 0, 20);
    fail("a");
    table.retire(List.of("many:web/"), "", nowMillis);
    pass(1);
    assertThat(open()).hasSize(2);
    listed.clear();
    table.retire(List.of("client:a"), "a", nowMillis);
    pass(1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldOpenOneAlertForAGroupThatDiesOverTenSeconds() {
    listed.put("shop/web/job", Health.DEAD);
    for (int second = 0; second < 10; second++) {
      set(Health.DEAD, "shop/web/", 0, Math.min(500, 1 << second));
      pass(1);
    }
    pass(10);
    assertThat(table.alerts())
        .extracting(Alert::key)
        .containsExactly("client:shop/web/job", "many:shop/web/");
    assertThat(open().get(1).reason()).isEqualTo("500 clients have failed; shop/web/0: silent");
  }

  @Test
  void shouldOpenTheAlertsOfOneMachineTogether() {
    for (int i = 0; i < 500; i++) {
      listed.put("team" + i % 7 + "/app" + i % 100 + "/" + i, Health.DEAD);
      pass(i % 25 == 0 ? 1 : 0);
    }
    pass(20);
    assertThat(open().stream().map(Alert::openedAtMillis).distinct()).hasSizeLessThanOrEqualTo(2);
    assertThat(open().stream().mapToInt(Alert::count).sum()).isEqualTo(500);
  }

  @Test
  void shouldKeepAGroupedAlertOpenForItsLastClientAfterTheRetention() {
    set(Health.DEAD, "web-", 0, 500);
    pass(20);
    listed.clear();
    set(Health.WELL, "web-", 0, 499);
    pass(2 * STEADY_SECONDS);
    assertThat(open()).singleElement().extracting(Alert::examples).isEqualTo(List.of("web-499"));
    table.retire(List.of(), "web-499", nowMillis);
    pass(STEADY_SECONDS + 1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldHideNoDeathBehindTheFloodOfAnotherTenant() {
    set(Health.DEAD, "loud/many/", 0, 20_000);
    for (int second = 0; second < 60; second++) {
      for (int i = 0; i < 200; i++) {
        listed.put("loud/" + second + "-" + i + "/x", Health.DEAD);
      }
      set(Health.DEAD, "quiet/db/", 0, second == 40 ? 3 : 0);
      pass(1);
    }
    assertThat(keys()).contains("client:quiet/db/0", "client:quiet/db/2", "many:loud/");
    assertThat(open()).hasSizeLessThanOrEqualTo(AlertTable.PER_TENANT_MAX + 1 + 3);
    assertThat(open().stream().mapToInt(Alert::count).sum()).isEqualTo(listed.size());
    assertThat(table.interest().watched()).hasSizeLessThan(1_500);
  }

  @Test
  void shouldCountTheOverflowOfAnyNumberOfTenants() {
    IntStream.range(0, 10_000).forEach(i -> listed.put("t" + i + "/a", Health.DEAD));
    pass(20);
    assertThat(open()).hasSize(AlertTable.OPEN_WITH_RESERVE_MAX + 1);
    assertThat(open().stream().mapToInt(Alert::count).sum()).isEqualTo(10_000);
    listed.replaceAll((id, state) -> Health.WELL);
    pass(STEADY_SECONDS + 1);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldKeepAClosedAlertUntilItIsDeliveredWhateverOtherTenantsDo() {
    table = new AlertTable(0, false, List.of());
    fail("quiet/a");
    for (int round = 0; round < 10; round++) {
      set(Health.DEAD, "loud/job", 0, 40);
      pass(5);
      listed.replaceAll((id, state) -> Health.WELL);
      pass(1);
    }
    table.dropClosed(alert -> false, nowMillis);
    assertThat(table.alerts()).hasSize(AlertTable.CLOSED_MAX);
    table.dropClosed(alert -> alert.subject().startsWith("loud"), nowMillis);
    assertThat(table.alerts()).extracting(Alert::subject).containsExactly("quiet/a");
    table.dropClosed(alert -> false, nowMillis + DAY_MILLIS);
    assertThat(table.alerts()).isEmpty();
  }

  @Test
  void shouldOpenForAConditionOnlyIfItLasts() {
    var below = new Condition("group:web", Kind.GROUP, "web/", 1, "is below", 10_000);
    for (int seconds : List.of(9, 9, 11)) {
      assertThat(table.alerts()).isEmpty();
      conditions.add(below);
      pass(seconds);
      conditions.clear();
      pass(1);
    }
    assertThat(open()).singleElement().extracting(Alert::group).isEqualTo("web");
    pass(STEADY_SECONDS);
    assertThat(open()).isEmpty();
  }

  @Test
  void shouldOpenForAGroupAlthoughItCanBeCountedOnlyNowAndThen() {
    var below = new Condition("group:web", Kind.GROUP, "web/", 1, "is below", 3_000);
    conditions.add(below);
    pass(2);
    conditions.clear();
    isPartial = true;
    pass(20);
    assertThat(open()).isEmpty();
    conditions.add(below);
    isPartial = false;
    pass(1);
    assertThat(keys()).containsExactly("group:web");
  }

  @Test
  void shouldOpenForAGroupThatOnlyWaitedForOtherAlertsWhenItsCountWasLost() {
    conditions.add(new Condition("group:web", Kind.GROUP, "web/", 1, "is below", 3_000));
    for (int i = 0; i < 6; i++) {
      listed.put("pump" + i, Health.DEAD);
      pass(1);
    }
    assertThat(open()).isEmpty();
    conditions.clear();
    isPartial = true;
    pass(5);
    assertThat(keys()).contains("group:web");
  }

  @Test
  void shouldConfirmWhatAMinorityFoundAlthoughSomeAnswersAreLost() {
    isCutOff = true;
    fail("pump");
    isCutOff = false;
    for (int i = 0; i < 11; i++) {
      assertThat(open().get(0).basis()).isNotEqualTo(Alert.Basis.CONFIRMED);
      isPartial = i % 3 == 1;
      pass(1);
    }
    assertThat(open().get(0).basis()).isEqualTo(Alert.Basis.CONFIRMED);
  }

  @ParameterizedTest
  @CsvSource({"9, 2", "0, 31"})
  void shouldWaitLongForASilentOwnerOnlyIfTheClusterWasNeverWhole(
      int wholeSeconds, int waitSeconds) {
    isCutOff = true;
    fail("pump");
    fail("valve");
    isCutOff = false;
    pass(wholeSeconds);
    isPartial = true;
    listed.remove("pump");
    listed.put("valve", Health.WELL);

    pass(waitSeconds - 1);
    assertThat(open()).extracting(Alert::basis).containsOnly(Alert.Basis.UNCONFIRMED);
    pass(1);
    assertThat(open())
        .extracting(Alert::basis)
        .containsExactly(Alert.Basis.CONFIRMED, Alert.Basis.UNCONFIRMED);
  }

  @Test
  void shouldNotDoubtWhatAMajorityFoundJustBeforeTheCut() {
    listed.put("pump", Health.DEAD);
    pass(1);
    isCutOff = true;
    fail("valve");
    assertThat(open())
        .extracting(Alert::basis)
        .containsExactly(Alert.Basis.CONFIRMED, Alert.Basis.CUT_OFF);
  }

  @Test
  void shouldWaitForALostNodeUntilItIsBackOrRetired() {
    conditions.add(Condition.lostNode("n1", "DEAD", 0));
    conditions.add(Condition.lostNode("n2", "DEAD", 0));
    pass(5);
    conditions.remove(0);
    table.retire(List.of("node:n2"), "n2", nowMillis);
    pass(2 * STEADY_SECONDS);
    assertThat(keys()).containsExactly("node:n1");
    wellNodes.add("n1");
    pass(STEADY_SECONDS + 1);
    assertThat(open()).isEmpty();
    assertThat(table.alerts()).hasSize(2);
  }

  @Test
  void shouldContinueFromItsRowsOnANodeWhoseClockIsBehind() {
    set(Health.DEAD, "web/", 0, 20);
    fail("a");
    listed.put("b", Health.DEAD);
    pass(1);
    var rows = table.rows();
    table = new AlertTable(STEADY_SECONDS * 1_000L, false, rows);
    assertThat(table.rows()).isEqualTo(rows);
    listed.clear();
    nowMillis -= DAY_MILLIS;
    pass(5);
    assertThat(keys()).containsExactlyInAnyOrder("many:web/", "client:a", "client:b");
  }

  @Test
  void shouldNotWaitForTheFailuresOfAnotherTenantUnderAccessControl() {
    table = new AlertTable(0, true, List.of());
    listed.put("bank/db", Health.DEAD);
    for (int second = 0; second < 4; second++) {
      listed.put("shop/" + second, Health.DEAD);
      pass(1);
    }
    assertThat(keys()).containsExactly("client:bank/db");
    pass(3);
    assertThat(keys()).hasSize(5);
  }

  @Test
  void shouldNameATenantsFewFailuresBehindTheFloodOfAnother() {
    FailureCounts failureCounts = new FailureCounts(1_024);
    IntStream.range(0, 5_000)
        .forEach(i -> failureCounts.add("shop/" + i % 50 + "/" + i, "", false));
    IntStream.range(0, 9).forEach(i -> failureCounts.add("bank/" + i, "", false));

    assertThat(failureCounts.counts().get(50).ids()).hasSize(9);
  }

  @Test
  void shouldOpenAnAlertForAnIdWithoutASlashBehindManyWithAnotherFirstWord() {
    set(Health.DEAD, "job-", 0, 100);
    pass(5);
    fail("db-1");

    assertThat(keys()).contains("many:job-", "client:db-1");
  }

  @Test
  void shouldNeverOpenWithAGuessedReason() {
    for (int second = 0; second < 40; second++) {
      listed.put("job" + second, Health.DEAD);
      pass(1);
      assertThat(open()).allMatch(alert -> alert.reason().equals("silent"));
    }
    listed.put("blip", Health.DEAD);
    pass(1);
    listed.put("blip", Health.WELL);
    pass(5);
    assertThat(open()).hasSize(41).last().matches(alert -> alert.reason().contains("for a moment"));
  }

  @Test
  void shouldNotCallClientsFailedThatOnlyKeepReconnecting() {
    set(Health.DEAD, "device/", 0, 20);
    pass(1);
    set(Health.RESTARTING, "device/", 2, 20);
    pass(5);
    assertThat(open().get(0).reason()).startsWith("20 clients keep reconnecting or restarting");
  }

  @Test
  void shouldNotCloseWhileTheClientIsSilentAgain() {
    fail("web");
    listed.put("web", Health.WELL);
    pass(29);
    listed.put("web", Health.UNCERTAIN);
    pass(10);
    assertThat(open()).hasSize(1);
    listed.put("web", Health.WELL);
    pass(1);
    assertThat(open()).isEmpty();
  }
}
