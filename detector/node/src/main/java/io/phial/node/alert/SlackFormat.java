package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** The incoming webhooks of Slack and Mattermost. */
final class SlackFormat implements MessageFormat {
  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    String text =
        new ChatText(messages, ChatText.Markup.BRACKETED_LINKS, ChatText.BYTES_MAX, ChatText::bytes)
            .of(notifications, link -> "<" + link.url() + "|" + link.label() + ">", " · ");
    return List.of(JsonObject.of("text", text, "parse", "none", "unfurl_links", false).encode());
  }
}
