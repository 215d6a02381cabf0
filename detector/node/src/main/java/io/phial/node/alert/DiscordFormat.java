package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** Discord's "Execute Webhook". */
final class DiscordFormat implements MessageFormat {
  /** Discord takes 2,000 characters. A text never has more of them than UTF-16 units. */
  private static final int UNITS_MAX = 1_950;

  private static final int SUPPRESS_EMBEDS = 1 << 2;

  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    String text =
        new ChatText(messages, ChatText.Markup.BRACKETED_LINKS, UNITS_MAX, String::length)
            .of(notifications, link -> "<" + link.url() + ">", "\n");
    return List.of(
        JsonObject.of("content", text, "flags", SUPPRESS_EMBEDS)
            .put("allowed_mentions", JsonObject.of("parse", JsonArray.of()))
            .encode());
  }
}
