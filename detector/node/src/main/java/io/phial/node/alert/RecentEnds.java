package io.phial.node.alert;

import io.phial.common.LruMap;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The ends that one Alertmanager has accepted lately. It keeps alerts only in memory, so its API
 * asks clients to repeat an end for five minutes. Otherwise a restart before its next notification
 * would leave a pager's incident open. Times are those of the alerts. Not thread-safe.
 */
final class RecentEnds {
  private static final long KEEP_MILLIS = 300_000;
  private static final long REPEAT_MILLIS = 60_000;
  private static final int ENDS_MAX = 1_000;

  private record End(JsonObject alert, long acceptedMillis) {}

  private final Map<Map<String, Object>, End> byLabels = new LruMap<>(ENDS_MAX);
  private long repeatedMillis;

  /** Notes a request with an alert's present state. An earlier end must not overwrite that. */
  void onSending(String body) {
    if (!byLabels.isEmpty()) {
      alerts(body).forEach(alert -> byLabels.remove(labels(alert)));
    }
  }

  /** Keeps the ends of an accepted request. */
  void onAccepted(String body, long sentMillis, long toEpochMillis) {
    if (byLabels.isEmpty()) {
      repeatedMillis = sentMillis;
    }
    alerts(body)
        .filter(it -> it.getInstant("endsAt").toEpochMilli() < sentMillis + toEpochMillis)
        .forEach(it -> byLabels.put(labels(it), new End(it, sentMillis)));
  }

  /** Returns the body of a request if one is due, or else none. */
  List<String> poll(long nowMillis) {
    byLabels.values().removeIf(end -> Math.abs(nowMillis - end.acceptedMillis) > KEEP_MILLIS);
    if (byLabels.isEmpty() || Math.abs(nowMillis - repeatedMillis) < REPEAT_MILLIS) {
      return List.of();
    }
    repeatedMillis = nowMillis;
    return List.of(new JsonArray(byLabels.values().stream().map(End::alert).toList()).encode());
  }

  /** Forgets all. Call when another node may have sent one of these alerts as open again. */
  void clear() {
    byLabels.clear();
  }

  private static Stream<JsonObject> alerts(String body) {
    return new JsonArray(body).stream().map(JsonObject.class::cast);
  }

  private static Map<String, Object> labels(JsonObject alert) {
    return alert.getJsonObject("labels").getMap();
  }
}
