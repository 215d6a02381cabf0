package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class NotificationSchedulerTest {
  private static final long HOUR_MILLIS = 3_600_000;

  private final List<Alert> alerts = new ArrayList<>();
  private final Set<String> muted = new HashSet<>();
  private NotificationScheduler scheduler =
      new NotificationScheduler(
          NotificationScheduler.Style.CHAT, HOUR_MILLIS, false, NotificationScheduler.State.EMPTY);
  private long nowMillis = 1_000_000_000_000L;
  private boolean isAway;
  private long retryAfterMillis;
  private int requests;

  private static Alert alert(String id, int count, long openedAtMillis, long closedAtMillis) {
    Alert.Kind kind = count > 1 ? Alert.Kind.MANY : Alert.Kind.CLIENT;
    return Alert.of(id, kind, id, count, "", openedAtMillis, closedAtMillis);
  }

  private void open(String id) {
    alerts.add(alert(id, 1, nowMillis, 0));
  }

  private void change(String id, int count, long closedAtMillis) {
    alerts.replaceAll(old ->
        old.key().equals(id) && old.isOpen()
            ? alert(id, count, old.openedAtMillis(), closedAtMillis)
            : old);
  }

  private void close(String id) {
    change(id, 1, nowMillis);
  }

  @Test
  void shouldLetNoTenantWaitForAnothersThousandsOfAlerts() {
    beMirror();
    for (int i = 0; i < 5_000; i++) {
      open("shop/" + i);
    }
    open("bank/db");

    assertThat(pass(7).get(0)).contains("bank/db", "shop/0");
  }

  @Test
  void shouldNotGatherNewsAgainOnTheNextNode() {
    open("a");
    assertThat(pass(4)).isEmpty();
    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, HOUR_MILLIS, false, scheduler.state());
    assertThat(pass(1)).hasSize(1);
  }

  @Test
  void shouldTellOfAFailureThatEndedJustBeforeItWasCutOff() {
    open("a");
    close("a");
    scheduler.cutOff(true);
    assertThat(pass(100)).containsExactly("OPENED a");

    scheduler.cutOff(false);
    assertThat(pass(10)).containsExactly("CLOSED a");
  }

  @Test
  void shouldTellOfTheEndAlthoughALaterEpisodeWasNeverTold() {
    open("a");
    assertThat(pass(100)).containsExactly("OPENED a");
    close("a");
    open("a");
    pass(1);
    close("a");
    assertThat(pass(100)).containsExactly("CLOSED a");
  }

  @Test
  void shouldAnnounceNoEndWhileItIsCutOff() {
    open("a");
    assertThat(pass(10)).containsExactly("OPENED a");
    close("a");
    open("b");
    scheduler.cutOff(true);
    assertThat(pass(100)).containsExactly("OPENED b");

    scheduler.cutOff(false);
    assertThat(pass(10)).containsExactly("CLOSED a");
  }

  @Test
  void shouldAnnounceNoEndWhileItsSubjectMayHaveFailedAgain() {
    open("a");
    assertThat(pass(10)).containsExactly("OPENED a");
    close("a");
    scheduler.doubt(Set.of("a"));
    assertThat(pass(100)).isEmpty();

    scheduler.doubt(Set.of());
    assertThat(pass(10)).containsExactly("CLOSED a");
  }

  @Test
  void shouldTellAReceiverSoonAfterALongAbsence() {
    isAway = true;
    open("a");
    pass(130);
    isAway = false;
    assertThat(pass(15)).containsExactly("OPENED a");
  }

  @Test
  void shouldNotGatherNewsAgainWhenTheMajorityIsLostAgain() {
    pass(10);
    alerts.add(alert("a", 1, nowMillis - 10_000, 0));
    scheduler.cutOff(true);
    assertThat(pass(1)).containsExactly("OPENED a");
  }

  private void beMirror() {
    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.MIRROR,
            HOUR_MILLIS,
            false,
            NotificationScheduler.State.EMPTY);
  }

  /** Returns the messages that the receiver accepts in this time. */
  private List<String> pass(int seconds) {
    List<String> messages = new ArrayList<>();
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      List<NotificationScheduler.Notification> notifications = poll();
      requests += notifications.isEmpty() ? 0 : 1;
      if (!notifications.isEmpty() && isAway) {
        scheduler.onFailed(retryAfterMillis, nowMillis);
      } else if (!notifications.isEmpty()) {
        scheduler.onAccepted(nowMillis);
        messages.add(
            notifications.stream()
                .map(notification -> notification.news() + " " + notification.alert().key())
                .collect(Collectors.joining(", ")));
      }
    }
    return messages;
  }

  private List<NotificationScheduler.Notification> poll() {
    return scheduler.poll(alerts, alert -> muted.contains(alert.key()), nowMillis);
  }

  @Test
  void shouldSendOneMessageForTheNewsOfSomeSeconds() {
    open("a");
    assertThat(pass(3)).isEmpty();
    open("b");
    assertThat(pass(60)).containsExactly("OPENED a, OPENED b");
    close("a");
    open("c");
    assertThat(scheduler.isSettled(alerts.get(0))).isFalse();
    assertThat(pass(600)).containsExactly("OPENED c, CLOSED a");
    assertThat(alerts).map(scheduler::isSettled).containsExactly(true, false, false);
  }

  @Test
  void shouldTellAgainWhenAGroupLacksMoreMembersButNotWhileItFlaps() {
    List<Integer> messages = new ArrayList<>();
    for (int missing : List.of(1, 2, 1, 2)) {
      alerts.clear();
      alerts.add(Alert.of("g", Alert.Kind.GROUP, "g", missing, "", 1, 0));
      messages.add(pass(60).size());
    }
    assertThat(messages).containsExactly(1, 1, 0, 0);
  }

  @Test
  void shouldTellOfARelapseIfTheLastSenderHadCalledItResolved() {
    open("a");
    pass(60);
    NotificationScheduler.State saved = scheduler.state();
    close("a");
    assertThat(pass(10)).containsExactly("CLOSED a");

    scheduler =
        new NotificationScheduler(NotificationScheduler.Style.CHAT, HOUR_MILLIS, false, saved);
    open("a");
    assertThat(pass(60)).containsExactly("OPENED a");
  }

  @Test
  void shouldNotSendWhatItKnewBeforeItWasCutOffAsSoonAsTheReceiverIsBack() {
    open("a");
    pass(60);
    close("a");
    open("b");
    scheduler.cutOff(true);
    isAway = true;
    pass(20);
    isAway = false;
    assertThat(pass(20)).isEmpty();
  }

  @Test
  void shouldLeaveAGapBetweenChatMessages() {
    for (int i = 0; i < 9; i++) {
      open("c" + i);
      pass(10);
    }
    assertThat(requests).isEqualTo(3);
  }

  @Test
  void shouldRemindOfAllOpenAlertsTogether() {
    open("a");
    pass(600);
    open("b");
    assertThat(pass(7_200))
        .containsExactly("OPENED b", "REPEATED a, REPEATED b", "REPEATED a, REPEATED b");
  }

  @Test
  void shouldNotRemindWhenRemindersAreOff() {
    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, 0, false, NotificationScheduler.State.EMPTY);
    open("a");
    assertThat(pass(90_000)).containsExactly("OPENED a");
  }

  @Test
  void shouldLoseNothingWhenTheReceiverIsAwayForTenMinutes() {
    open("recovers");
    open("relapses");
    pass(60);
    isAway = true;
    close("recovers");
    close("relapses");
    open("stays");
    for (int i = 0; i < 3; i++) {
      open("flaps");
      pass(100);
      close("flaps");
      pass(100);
    }
    open("relapses");
    assertThat(scheduler.isFailing()).isTrue();
    assertThat(requests).isBetween(35, 45);

    isAway = false;
    assertThat(pass(600))
        .containsExactly("OPENED relapses, OPENED stays, MISSED flaps, CLOSED recovers");
    assertThat(scheduler.isFailing()).isFalse();
    assertThat(alerts).allMatch(alert -> alert.isOpen() || scheduler.isSettled(alert));
    close("relapses");
    assertThat(pass(60)).containsExactly("CLOSED relapses");
  }

  @Test
  void shouldWaitAsLongAsTheReceiverAsksEvenOnAnotherNode() {
    open("a");
    isAway = true;
    retryAfterMillis = 300_000;
    pass(10);
    isAway = false;
    assertThat(scheduler.isFailing()).isTrue();
    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, HOUR_MILLIS, false, scheduler.state());
    assertThat(pass(290)).isEmpty();
    assertThat(scheduler.isFailing()).isTrue();
    assertThat(pass(10)).containsExactly("OPENED a");
  }

  @Test
  void shouldRepeatOnlyAnUnansweredMessageOnAnotherNode() {
    open("told");
    open("closes");
    pass(60);
    open("unanswered");
    pass(5);
    nowMillis += 1_000;
    assertThat(poll()).hasSize(1);
    assertThat(pass(60)).isEmpty();

    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, HOUR_MILLIS, false, scheduler.state());
    close("closes");
    assertThat(pass(600)).containsExactly("OPENED unanswered, CLOSED closes");
  }

  @Test
  void shouldTellOfACloseThatHappensDuringTheRequest() {
    open("a");
    pass(4);
    nowMillis += 1_000;
    assertThat(poll()).hasSize(1);
    close("a");
    scheduler.onAccepted(nowMillis);
    assertThat(pass(60)).containsExactly("CLOSED a");
  }

  @Test
  void shouldSendWhatIsStillWrongWhenAMuteEnds() {
    open("told");
    open("told-and-closes");
    pass(60);
    muted.addAll(List.of("told", "told-and-closes", "stays", "closes"));
    open("stays");
    open("closes");
    assertThat(pass(7_200)).isEmpty();
    close("closes");
    close("told-and-closes");
    assertThat(pass(60)).containsExactly("CLOSED told-and-closes");
    muted.clear();
    assertThat(pass(600)).containsExactly("OPENED told, OPENED stays");
  }

  @Test
  void shouldSayNothingOfAMutedAlertThatAnotherNodeStillHasOpen() {
    beMirror();
    muted.add("a");
    open("a");
    Alert stale = alerts.get(0);
    pass(10);
    close("a");
    pass(1);
    alerts.set(0, stale);

    assertThat(pass(120)).isEmpty();
  }

  @Test
  void shouldTellOfAGroupedAlertAgainOnceItHasStoppedGrowing() {
    alerts.add(alert("shop/", 12, nowMillis, 0));
    assertThat(pass(60)).containsExactly("OPENED shop/");
    change("shop/", 50, 0);
    assertThat(pass(20)).isEmpty();
    change("shop/", 99, 0);
    assertThat(pass(20)).isEmpty();
    assertThat(pass(600)).containsExactly("OPENED shop/");
    change("shop/", 100, 0);
    assertThat(pass(600)).containsExactly("OPENED shop/");
  }

  @Test
  void shouldTellOfASecondMassDeathThatJoinsTheRestOfAGroupedAlert() {
    scheduler =
        new NotificationScheduler(
            NotificationScheduler.Style.CHAT, 0, false, NotificationScheduler.State.EMPTY);
    alerts.add(alert("shop/", 500, nowMillis, 0));
    assertThat(pass(600)).containsExactly("OPENED shop/");
    for (int count : List.of(2, 500, 2, 500, 2)) {
      change("shop/", count, 0);
      assertThat(pass(200)).as("a crash loop").isEmpty();
    }
    assertThat(pass(600)).isEmpty();
    change("shop/", 500, 0);
    assertThat(pass(60)).containsExactly("OPENED shop/");
  }

  @Test
  void shouldRepeatToAMirrorEveryMinuteWithoutChangingTheState() {
    beMirror();
    open("a");
    assertThat(pass(10)).containsExactly("OPENED a");
    NotificationScheduler.State state = scheduler.state();
    assertThat(pass(600)).hasSize(10).containsOnly("REPEATED a");
    assertThat(scheduler.state()).isEqualTo(state);
    muted.add("a");
    assertThat(pass(600)).containsExactly("MUTED a");
    muted.clear();
    assertThat(pass(10)).containsExactly("OPENED a");
    close("a");
    assertThat(pass(600)).containsExactly("CLOSED a");
  }

  @Test
  void shouldSplitManyAlertsForAMirror() {
    beMirror();
    for (int i = 0; i < 450; i++) {
      open("c" + i);
    }
    for (int seconds : List.of(30, 60)) {
      assertThat(pass(seconds))
          .map(message -> message.split(",", -1).length)
          .containsExactly(200, 200, 50);
    }
  }

  @Test
  void shouldForgetAlertsThatAreGone() {
    open("a");
    pass(60);
    alerts.clear();
    pass(1);
    assertThat(scheduler.state().told()).isEmpty();
  }

  @Test
  void shouldGoOnWhenTheClockIsSetBack() {
    open("a");
    pass(10);
    nowMillis -= 100 * HOUR_MILLIS;
    open("b");
    assertThat(pass(60)).containsExactly("OPENED b");
  }
}
