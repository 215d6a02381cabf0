package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;

/**
 * Telegram's {@code sendMessage}. The text has no markup that could be malformed. Entities mark the
 * texts of clients as code, where Telegram looks for no links, mentions or commands.
 *
 * @param parameters those of the URL, which name the chat
 */
record TelegramFormat(Map<String, String> parameters) implements MessageFormat {
  /** Telegram takes 4,096 characters. A text never has more of them than UTF-16 units. */
  private static final int UNITS_MAX = 4_000;

  /** Telegram ignores further ones. */
  private static final int ENTITIES_MAX = 100;

  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    String[] parts =
        new ChatText(messages, ChatText.Markup.QUOTES, UNITS_MAX, String::length)
            .of(notifications, ChatText.Link::url, "\n")
            .split(ChatText.QUOTE, -1);
    StringBuilder text = new StringBuilder();
    JsonArray entities = new JsonArray();
    int end = 0;
    for (int i = 0; i < parts.length; i++) {
      if (i % 2 == 1) {
        entities.add(entity("code", text.length(), parts[i].length()));
        end = text.length() + parts[i].length();
      }
      text.append(parts[i]);
    }
    JsonObject body =
        JsonObject.of("chat_id", parameters.get("chat_id"), "text", text.toString())
            .put(
                "entities",
                entities.size() > ENTITIES_MAX ? JsonArray.of(entity("pre", 0, end)) : entities)
            .put("link_preview_options", JsonObject.of("is_disabled", true));
    return List.of(body.encode());
  }

  /** Both numbers count UTF-16 units. */
  private static JsonObject entity(String type, int offset, int length) {
    return JsonObject.of("type", type, "offset", offset, "length", length);
  }
}
