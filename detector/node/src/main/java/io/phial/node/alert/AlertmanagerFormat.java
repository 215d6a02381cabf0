package io.phial.node.alert;

import io.phial.core.alert.Alert;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Alertmanager's API v2. */
final class AlertmanagerFormat implements MessageFormat {
  /** Alertmanager ends an alert that is not repeated. This outlasts a restart of all nodes. */
  private static final long OPEN_MILLIS = 900_000;

  /**
   * Alertmanager tells nobody of an alert that arrives closed. So a missed one fires for longer
   * than the default {@code group_interval} of five minutes.
   */
  private static final long MISSED_MILLIS = 360_000;

  /** Alertmanager ignores an earlier end if that is still in the future by its own clock. */
  private static final long SKEW_MILLIS = 60_000;

  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    return List.of(
        new JsonArray(
                notifications.stream().flatMap(it -> alerts(messages, it, nowMillis)).toList())
            .encode());
  }

  /** Alertmanager knows an alert by its labels, so one with the earlier severity must end. */
  private static Stream<JsonObject> alerts(
      ReceiverMessages messages, Notification notification, long nowMillis) {
    Alert alert = notification.alert();
    JsonObject present = alert(messages, notification.news(), alert, alert.isWarning(), nowMillis);
    if (!notification.isRegraded()) {
      return Stream.of(present);
    }
    JsonObject earlier = alert(messages, Update.MUTED, alert, !alert.isWarning(), nowMillis);
    // An expectation's own severity can make both the same.
    return earlier.getValue("labels").equals(present.getValue("labels"))
        ? Stream.of(present)
        : Stream.of(earlier, present);
  }

  private static JsonObject alert(
      ReceiverMessages messages, Update news, Alert alert, boolean isWarning, long nowMillis) {
    long endMillis =
        switch (news) {
          case OPENED, EASED, REPEATED -> nowMillis + OPEN_MILLIS;
          case MISSED -> nowMillis + MISSED_MILLIS;
          case CLOSED -> Math.min(alert.closedAtMillis(), nowMillis - SKEW_MILLIS);
          case MUTED -> nowMillis - SKEW_MILLIS;
        };
    return JsonObject.of(
            "labels", new JsonObject(new TreeMap<>(AlertLabels.graded(messages, alert, isWarning))))
        .put("annotations", annotations(messages, alert))
        .put("generatorURL", messages.isShort() ? "" : messages.link(alert))
        // Another node's clock may have set the start, and it must not be after the end.
        .put("startsAt", messages.time(Math.min(alert.openedAtMillis(), endMillis)))
        .put("endsAt", messages.time(endMillis));
  }

  /** Alertmanager's templates pass annotations on to chats as they are. */
  static JsonObject annotations(ReceiverMessages messages, Alert alert) {
    JsonObject all =
        JsonObject.of("summary", messages.summary(alert))
            .put("ending", alert.isOpen() ? "" : ReceiverMessages.ending(alert))
            .put("closed", alert.isOpen() ? "" : messages.time(alert.closedAtMillis()));
    if (!messages.isShort()) {
      all.put("link", messages.link(alert))
          .put("reason", ReceiverMessages.inert(alert.reason()))
          .put("description", ReceiverMessages.inert(messages.notes().apply(alert).description()))
          .put("runbook_url", messages.runbook(alert))
          .put("details", ReceiverMessages.inert(alert.details()))
          .put("machine", ReceiverMessages.inert(alert.machine()))
          .put("examples", ReceiverMessages.inert(String.join(", ", alert.examples())))
          .put(
              "members",
              ReceiverMessages.inert(ReceiverMessages.members(alert).replaceFirst("; ", "")));
    }
    all.getMap().values().removeIf(""::equals);
    return all;
  }
}
