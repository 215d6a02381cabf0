package io.phial.node.replication;

import io.phial.core.alert.Alert;
import io.phial.core.replication.Row;
import io.vertx.core.json.JsonObject;

/** The history's rows about who was told of an alert, and who muted it. */
public final class NotificationRows {
  /** Their kind. */
  public static final String KIND = "notice";

  private NotificationRows() {}

  /** Returns the name that all rows about one alert share, from its opening to its end. */
  public static String episodeOf(Alert alert) {
    return alert.key() + "@" + alert.openedAtMillis();
  }

  /** A receiver has accepted the notification that an alert has opened or grown. */
  public static Row.Text told(Alert alert, String receiver) {
    JsonObject details = JsonObject.of("episode", episodeOf(alert), "receiver", receiver);
    return new Row.Text(KIND, alert.subject(), "told", details.encode());
  }

  /** A mute has begun to cover an alert. */
  public static Row.Text muted(Alert alert, String reason, String author) {
    JsonObject details = JsonObject.of("episode", episodeOf(alert), "reason", reason);
    return new Row.Text(KIND, alert.subject(), "muted", details.encode(), author);
  }
}
