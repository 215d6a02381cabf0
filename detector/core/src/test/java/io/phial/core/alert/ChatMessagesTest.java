package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.core.health.Health;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what a chat hears from the alert table, in virtual time. */
class ChatMessagesTest {
  private static final long STEADY_MILLIS = 300_000;
  private static final long REMIND_MILLIS = 25 * 60_000;

  private final Map<String, Health> listed = new LinkedHashMap<>();
  private final List<List<Notification>> messages = new ArrayList<>();
  private AlertTable table = new AlertTable(STEADY_MILLIS, false, List.of());
  private NotificationScheduler chat =
      new NotificationScheduler(
          NotificationScheduler.Style.CHAT,
          REMIND_MILLIS,
          false,
          NotificationScheduler.State.EMPTY);
  private String machine = "";
  private boolean isAway;
  private long nowMillis = 1_000_000_000_000L;

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      table.step(present(), nowMillis);
      List<Notification> notifications = chat.poll(table.alerts(), any -> false, nowMillis);
      if (!notifications.isEmpty() && isAway) {
        chat.onFailed(0, nowMillis);
      } else if (!notifications.isEmpty()) {
        messages.add(notifications);
        chat.onAccepted(nowMillis);
      }
      table.dropClosed(chat::isSettled, nowMillis);
    }
  }

  private AlertTable.Input present() {
    Set<String> watched = table.interest().watched();
    FailureCounts failureCounts = new FailureCounts(1_024);
    Map<String, Health> states = new HashMap<>();
    listed.forEach((id, state) -> {
      if (watched.contains(id)) {
        states.put(id, state);
      } else if (state == Health.DEAD) {
        failureCounts.add(id, id.startsWith("g") ? machine : "", false);
      }
    });
    var found =
        new ScanResult(failureCounts.counts(), states, Map.of(), Map.of(), List.of(), Map.of());
    return new AlertTable.Input(
        found,
        List.of(),
        List.of(),
        Set.of(),
        Set.of(),
        List.of(),
        id -> false,
        id -> false,
        Coverage.WHOLE);
  }

  private List<String> heard() {
    return messages.stream()
        .flatMap(List::stream)
        .map(notification -> notification.news() + " " + notification.alert().subject())
        .toList();
  }

  /** The verdicts are spread over the clients' interval. A machine may run many tenants. */
  @ParameterizedTest
  @CsvSource({"1,1", "1,30", "1,240", "25,1", "25,30", "25,240", "500,10", "500,240"})
  void shouldSendAtMostTwoMessagesWhen500ClientsDieTogether(int groups, int seconds) {
    machine = groups == 1 ? "" : "m1";
    for (int second = 0; second < seconds; second++) {
      for (int i = second; i < 500; i += seconds) {
        listed.put("g" + i % groups + "/" + i, Health.DEAD);
      }
      pass(1);
    }
    pass(600); // The recovery must end before the first reminder.
    assertThat(messages).hasSizeBetween(1, 2);
    Map<String, Integer> counts = new HashMap<>();
    messages.forEach(all -> all.forEach(n -> counts.put(n.alert().key(), n.alert().count())));
    assertThat(counts.values().stream().mapToInt(count -> count).sum()).isEqualTo(500);

    messages.clear();
    listed.replaceAll((id, state) -> Health.WELL);
    pass(1_000);
    assertThat(messages).hasSize(1);
    assertThat(table.alerts()).isEmpty();
  }

  @Test
  void shouldTellOfLaterDeathsInAGroupWhoseGroupedAlertIsStillOpen() {
    IntStream.range(0, 500).forEach(i -> listed.put("web/" + i, Health.DEAD));
    pass(60);
    listed.replaceAll((id, state) -> id.equals("web/0") ? state : Health.WELL);
    pass(400);
    listed.put("web/1", Health.DEAD);
    pass(15);
    assertThat(heard()).containsExactly("OPENED web/", "OPENED web/1");

    IntStream.range(100, 200).forEach(i -> listed.put("web/" + i, Health.DEAD));
    pass(60);
    assertThat(heard()).containsExactly("OPENED web/", "OPENED web/1", "OPENED web/");
  }

  /** The ids that start with g share a machine. */
  @ParameterizedTest
  @CsvSource({"loud,1,quiet/db", "loud,2,quiet/db", "shop/web,1,shop/db/0", "g,25,quiet/db"})
  void shouldNotDelayADeathForTheMassFailureOfOthers(String prefix, int groups, String id) {
    machine = "m1";
    for (int second = 0; second < 60 + 50; second++) {
      for (int i = 0; i < 4; i++) {
        listed.put(prefix + (4 * second + i) % groups + "/" + second + "-" + i, Health.DEAD);
      }
      listed.put(id, second < 60 ? Health.WELL : Health.DEAD);
      pass(1);
    }
    assertThat(heard()).contains("OPENED " + id);
  }

  @Test
  void shouldNotCallAClientResolvedThatIsDeadAgain() {
    listed.put("pump", Health.DEAD);
    pass(60);
    listed.put("pump", Health.WELL);
    pass((int) (AlertTable.FIRST_STEADY_MILLIS / 1_000) + 2);
    assertThat(table.alerts()).noneMatch(Alert::isOpen);
    listed.put("pump", Health.DEAD);
    for (int i = 0; i < 20; i++) {
      listed.put("other" + i + "/1", Health.DEAD);
      pass(1);
    }
    assertThat(heard()).doesNotContain("CLOSED pump");
  }

  @Test
  void shouldNotTakeATrickleOfDeathsForAMassFailure() {
    for (int i = 0; i < 30; i++) {
      listed.put("web/" + i, Health.DEAD);
      pass(20);
      assertThat(heard()).hasSizeGreaterThanOrEqualTo(i - 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 60, 300})
  void shouldSendOneMessageAndRemindersForACrashLoopOfAnHour(int periodSeconds) {
    for (int i = 0; i < 3_600 / periodSeconds; i++) {
      listed.put("pump", Health.DEAD);
      pass(5);
      listed.put("pump", Health.WELL);
      pass(periodSeconds - 5);
    }
    // The first recovery is told, if it lasts.
    List<String> first = periodSeconds > 30 ? List.of("OPENED pump", "CLOSED pump") : List.of();
    assertThat(heard().subList(0, first.size())).isEqualTo(first);
    assertThat(heard().subList(first.size(), heard().size()))
        .containsExactly("OPENED pump", "REPEATED pump", "REPEATED pump");
    pass(3_600);
    assertThat(heard()).hasSize(first.size() + 4).endsWith("CLOSED pump");
  }

  @Test
  void shouldLoseNoNewsToAnAbsenceARestartAndAFlood() {
    listed.put("shop/told", Health.DEAD);
    pass(60);
    isAway = true;
    listed.putAll(Map.of("shop/told", Health.WELL, "shop/back", Health.DEAD));
    pass(30);
    listed.put("shop/back", Health.WELL);
    for (int i = 0; i < 1_200; i++) {
      listed.put("loud/" + i + "/x", Health.DEAD);
      pass(1);
      listed.put("loud/" + i + "/x", Health.WELL);
    }
    listed.put("shop/stays", Health.DEAD);
    pass(30);
    table = new AlertTable(STEADY_MILLIS, false, table.rows());
    chat =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, REMIND_MILLIS, false, chat.state());
    isAway = false;
    pass(1_000);
    assertThat(heard())
        .filteredOn(line -> line.contains("shop/"))
        .containsExactly(
            "OPENED shop/told", "OPENED shop/stays", "MISSED shop/back", "CLOSED shop/told");
    assertThat(messages.get(1)).extracting(Notification::news).contains(Update.MISSED);
    assertThat(table.alerts()).extracting(Alert::subject).containsExactly("shop/stays");
  }

  @Test
  void shouldNotDelayADeathForAnotherTenantThatNamesItsMachineUnderAccessControl() {
    chat =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT,
            REMIND_MILLIS,
            true,
            NotificationScheduler.State.EMPTY);
    shouldNotDelayADeathForTheMassFailureOfOthers("greedy", 1, "good/db");
  }
}
