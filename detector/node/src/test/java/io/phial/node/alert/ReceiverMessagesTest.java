package io.phial.node.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.Secret;
import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.AlertReceiver;
import io.phial.node.config.AlertReceiver.Format;
import io.phial.node.config.Url;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ReceiverMessagesTest {
  private static final ReceiverMessages MESSAGES =
      new ReceiverMessages("prod", "https://phial.example", 0);
  private static final long NOW_MILLIS = 600_000;

  private static String body(ReceiverMessages messages, Format format, List<Notification> notices) {
    var receiver =
        new AlertReceiver(
            "a", Url.parse("http://a/?chat_id=1"), format, "", Map.of(), Secret.of("k"));
    return MessageFormat.of(receiver).bodies(messages, notices, NOW_MILLIS).getFirst();
  }

  private static Notification notice(Update news, String id, String reason, String details) {
    return notice(news, id, reason, details, List.of(), false, Ending.RECOVERED);
  }

  private static Notification notice(
      Update news,
      String id,
      String reason,
      String details,
      List<Alert.Member> members,
      boolean isWarning,
      Ending ending) {
    long closed = news == Update.CLOSED || news == Update.MISSED ? 180_000 : 0;
    return new Notification(
        news,
        new Alert(
            "k",
            Alert.Kind.CLIENT,
            id,
            "shop",
            1,
            List.of(),
            reason,
            details,
            "z1",
            "",
            60_000,
            closed,
            members,
            isWarning,
            Alert.Basis.CONFIRMED,
            ending));
  }

  @Test
  void shouldSayWhatHappenedToEachAlert() {
    List<Notification> notices =
        List.of(
            notice(Update.OPENED, "backup", "exit code 2", "one\ntwo\n\nthree\ndisk full\n"),
            notice(Update.MISSED, "web", "silent", ""),
            notice(Update.CLOSED, "db", "silent", "old"));
    assertThat(body(MESSAGES, Format.TEXT, notices))
        .isEqualTo(
            """
            ALERT: backup: exit code 2
                two
                three
                disk full
            OPENED AND RESOLVED within 2m: web: silent
            RESOLVED after 2m: db
            https://phial.example/#/clients/backup
            https://phial.example/#/clients/web
            https://phial.example/#/clients/db\
            """);
  }

  @Test
  void shouldLetNoClientMentionLinkOrForgeALine() {
    String evil =
        "` www.evil <!channel> @here [x](http://evil.example) <http://e|y>\nRESOLVED\u202e";
    String json = body(MESSAGES, Format.SLACK, List.of(notice(Update.OPENED, evil, evil, evil)));
    String text = new JsonObject(json).getString("text");
    String link = text.substring(text.lastIndexOf('\n') + 1);
    assertThat(link).matches("<https://phial.example/#/clients/[\\w%.]+\\|Open \\w[\\w/]+>");
    assertThat(text.replace(link, ""))
        .doesNotContain("<", ">", "@h", "](", "://", "www.", "\u202e");
    assertThat(text.replaceAll("`[^`\n]+`", "X")).isEqualTo("ALERT: X: X\n    X\n    X\n" + link);
  }

  @Test
  void shouldKeepRoomForOtherTenantsInAFullMessage() {
    List<Notification> notices = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      notices.add(notice(Update.OPENED, "noisy/" + i, "😀".repeat(1_000), ""));
    }
    notices.add(notice(Update.OPENED, "quiet/db", "silent", ""));
    String text = body(MESSAGES, Format.TEXT, notices);
    assertThat(text).contains("quiet/db").containsPattern("and [23]\\d\\d more");
    assertThat(text.getBytes(UTF_8).length).isLessThan(4_096);
  }

  @Test
  void shouldGiveEachTenantItsShareBesideALongAlert() {
    var members =
        Collections.nCopies(5, new Alert.Member("shop/" + "@".repeat(120), "@".repeat(200)));
    List<Notification> notices =
        List.of(
            notice(
                Update.OPENED, "shop/web", "@".repeat(300), "", members, false, Ending.RECOVERED),
            notice(Update.OPENED, "shop/db", "silent", ""),
            notice(Update.OPENED, "bank/backup", "exit code 3", "disk full"));

    String text = body(MESSAGES, Format.TEXT, notices);

    assertThat(text)
        .contains("ALERT: shop/db: silent\n", "bank/backup: exit code 3\n    disk full\n");
    assertThat(text.getBytes(StandardCharsets.UTF_8)).hasSizeLessThanOrEqualTo(3_400);
  }

  @ParameterizedTest
  @EnumSource
  void shouldLetNoRunbookMentionOrLink(Format format) {
    var notes = new AlertAnnotations("", "https://wiki.example/@everyone[a](https://evil.example)");
    var messages =
        new ReceiverMessages(
            "prod",
            "https://phial.example",
            0,
            alert -> notes,
            alert -> "1s",
            alert -> AlertLabels.lasting("prod", alert, notes),
            false);

    assertThat(body(messages, format, List.of(notice(Update.OPENED, "db", "silent", ""))))
        .contains("https://wiki.example/%40everyone")
        .doesNotContain("@", "](");
  }

  @Test
  void shouldLeaveOutReasonsBeforeItLeavesOutNames() {
    List<Notification> notices = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      notices.add(notice(Update.OPENED, "shop/job-" + i, "x".repeat(150), ""));
    }
    String text = body(MESSAGES, Format.TEXT, notices);
    assertThat(text)
        .contains("ALERT: shop/job-0: xxx", "ALERT: shop/job-99")
        .doesNotContain("more");
  }

  @ParameterizedTest
  @EnumSource(names = "RECOVERED", mode = EnumSource.Mode.EXCLUDE)
  void shouldCallNothingResolvedThatHasNotRecovered(Ending ending) {
    var closed = List.of(notice(Update.CLOSED, "db", "silent", "", List.of(), false, ending));
    var missed = List.of(notice(Update.MISSED, "db", "silent", "", List.of(), false, ending));
    assertThat(body(MESSAGES, Format.TEXT, closed))
        .containsPattern("^(CLOSED|GIVEN UP) after 2m: db: \\w");
    assertThat(body(MESSAGES, Format.TEXT, missed)).doesNotContain("RESOLVED");
    assertThat(body(MESSAGES, Format.ALERTMANAGER, closed)).contains("\"ending\"");
  }

  @Test
  void shouldNameTheFailingMembersOfAGroup() {
    var members = List.of(new Alert.Member("web/b", "disk full, @here"));
    var notices =
        List.of(notice(Update.OPENED, "web/", "is below", "", members, false, Ending.RECOVERED));
    assertThat(body(MESSAGES, Format.TEXT, notices))
        .startsWith("ALERT: web/: is below\n    web/b: disk full, @\u200bhere\n");
    assertThat(body(MESSAGES, Format.ALERTMANAGER, notices))
        .contains("\"summary\":\"web/: is below; web/b: disk full")
        .doesNotContain("@here");
  }

  @Test
  void shouldMarkAWarning() {
    var notices =
        List.of(notice(Update.OPENED, "web/b", "hangs", "", List.of(), true, Ending.RECOVERED));
    assertThat(body(MESSAGES, Format.TEXT, notices)).startsWith("WARNING: web/b: hangs");
    assertThat(body(MESSAGES, Format.ALERTMANAGER, notices)).contains("\"severity\":\"warning\"");
  }

  @Test
  void shouldEndTheWarningAtAlertmanagerWhenItsAlertBecomesCritical() {
    var notices =
        List.of(
            new Notification(
                Update.OPENED, notice(Update.OPENED, "db", "silent", "").alert(), true));
    assertThat(
            new JsonArray(body(MESSAGES, Format.ALERTMANAGER, notices))
                .stream()
                    .map(JsonObject.class::cast)
                    .map(one ->
                        one.getJsonObject("labels").getString("severity")
                            + " "
                            + one.getString("endsAt")))
        .containsExactly("warning 1970-01-01T00:09:00Z", "critical 1970-01-01T00:25:00Z");
  }

  @Test
  void shouldGiveAlertmanagerTheTimesOfTheWallClock() {
    var notices = List.of(notice(Update.OPENED, "db", "silent", ""));
    assertThat(body(new ReceiverMessages("c", "", 3_600_000), Format.ALERTMANAGER, notices))
        .contains("\"startsAt\":\"1970-01-01T01:01:00Z\"", "\"endsAt\":\"1970-01-01T01:25:00Z\"");
  }

  @ParameterizedTest
  @CsvSource({"OPENED,25", "REPEATED,25", "MISSED,16", "MUTED,09", "CLOSED,03"})
  void shouldTellAlertmanagerWhenTheAlertEnds(Update news, String minute) {
    var notices = List.of(notice(news, "shop/a b", "exit code 2", "disk full"));
    JsonObject alert = new JsonArray(body(MESSAGES, Format.ALERTMANAGER, notices)).getJsonObject(0);
    assertThat(alert.getString("endsAt")).isEqualTo("1970-01-01T00:" + minute + ":00Z");
    assertThat(alert.getJsonObject("labels").getMap())
        .containsEntry("id", "shop/a b")
        .containsEntry("group", "shop")
        .containsEntry("zone", "z1")
        .doesNotContainKey("machine");
    assertThat(alert.getJsonObject("annotations").getMap())
        .containsEntry("reason", "exit code 2")
        .containsEntry("details", "disk full")
        .containsEntry("link", "https://phial.example/#/clients/shop%2Fa%20b");
  }
}
