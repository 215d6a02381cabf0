package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import java.util.List;

/** Plain text, as ntfy reads it. */
final class PlainTextFormat implements MessageFormat {
  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    var text = new ChatText(messages, ChatText.Markup.NONE, ChatText.BYTES_MAX, ChatText::bytes);
    return List.of(text.of(notifications, ChatText.Link::url, "\n"));
  }
}
