package io.phial.node.alert;

import io.phial.common.Secret;
import io.phial.core.alert.Alert;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** PagerDuty's Events API v2, which takes one event in each request. */
record PagerDutyFormat(Secret routingKey) implements MessageFormat {
  /** PagerDuty takes 1,024 characters. This stays below that in UTF-8 bytes, too. */
  private static final int SUMMARY_BYTES_MAX = 1_000;

  private static final int FIELD_BYTES_MAX = 250;

  /** An event may have 512 KB. All of its details together stay far below that. */
  private static final int DETAIL_BYTES_MAX = 4_096;

  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    return notifications.stream()
        .flatMap(it -> events(messages, it))
        .map(event -> event.put("routing_key", routingKey.text()).encode())
        .toList();
  }

  private static Stream<JsonObject> events(ReceiverMessages messages, Notification notification) {
    Alert alert = notification.alert();
    Map<String, String> labels = AlertLabels.graded(messages, alert, alert.isWarning());
    String own = dedupKey(labels);
    Stream<JsonObject> endOfOtherSeverity =
        Stream.of(dedupKey(AlertLabels.graded(messages, alert, !alert.isWarning())))
            .filter(other -> !other.equals(own))
            .map(PagerDutyFormat::resolve);
    return switch (notification.news()) {
      case OPENED, EASED, REPEATED ->
          Stream.concat(
              Stream.of(trigger(messages, alert, labels)),
              notification.isRegraded() ? endOfOtherSeverity : Stream.empty());
      case MISSED -> Stream.of(trigger(messages, alert, labels), resolve(own));
      // An incident never expires, and a request that timed out may have opened the other one.
      case CLOSED, MUTED -> Stream.concat(Stream.of(resolve(own)), endOfOtherSeverity);
    };
  }

  /** Every node finds the same key. It is a digest, because PagerDuty takes only 255 characters. */
  private static String dedupKey(Map<String, String> labels) {
    String identity =
        String.join("\n", labels.get("phial_cluster"), labels.get("severity"), labels.get("key"));
    return "phial-" + HexFormat.of().formatHex(Secret.of(identity).digest());
  }

  private static JsonObject resolve(String dedupKey) {
    return JsonObject.of("event_action", "resolve", "dedup_key", dedupKey);
  }

  private static JsonObject trigger(
      ReceiverMessages messages, Alert alert, Map<String, String> labels) {
    JsonObject payload =
        JsonObject.of("summary", line(messages.summary(alert), SUMMARY_BYTES_MAX))
            .put(
                "source",
                line(ReceiverMessages.inert(ReceiverMessages.title(alert)), FIELD_BYTES_MAX))
            .put("severity", labels.get("severity"))
            .put("class", labels.get("alertname"))
            .put("timestamp", messages.time(alert.openedAtMillis()));
    JsonObject event =
        JsonObject.of("event_action", "trigger", "dedup_key", dedupKey(labels), "payload", payload);
    if (messages.isShort()) {
      return event;
    }
    JsonObject details = AlertmanagerFormat.annotations(messages, alert);
    labels.forEach(
        (name, value) -> details.getMap().putIfAbsent(name, ReceiverMessages.inert(value)));
    details.getMap().replaceAll((_, value) -> cut(value.toString(), DETAIL_BYTES_MAX));
    payload.put("custom_details", details);
    String runbook = messages.runbook(alert);
    if (!runbook.isEmpty()) {
      event.put("links", JsonArray.of(JsonObject.of("href", runbook, "text", "Runbook")));
    }
    return event.put("client", "Phial").put("client_url", messages.link(alert));
  }

  private static String line(String text, int bytesMax) {
    return cut(text.replaceAll("[\\s\\p{Cc}]+", " "), bytesMax);
  }

  /** The encoder stops before the first character that does not fit. */
  private static String cut(String text, int bytesMax) {
    var rest = CharBuffer.wrap(text);
    StandardCharsets.UTF_8.newEncoder().encode(rest, ByteBuffer.allocate(bytesMax), true);
    return rest.hasRemaining() ? text.substring(0, rest.position()) + "…" : text;
  }
}
