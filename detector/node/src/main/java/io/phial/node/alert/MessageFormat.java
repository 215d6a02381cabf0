package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.node.config.AlertReceiver;
import io.phial.node.outbound.ReceiverClient.Answer;
import java.util.List;

/** Writes the requests for one kind of receiver, within its limits. */
interface MessageFormat {
  static MessageFormat of(AlertReceiver receiver) {
    return switch (receiver.format()) {
      case SLACK -> new SlackFormat();
      case TEXT -> new PlainTextFormat();
      case DISCORD -> new DiscordFormat();
      case TEAMS -> new TeamsFormat();
      case TELEGRAM -> new TelegramFormat(receiver.url().parameters());
      case PAGERDUTY -> new PagerDutyFormat(receiver.routingKey());
      case ALERTMANAGER -> new AlertmanagerFormat();
    };
  }

  /** Returns the bodies of one message, to be posted in this order. */
  List<String> bodies(ReceiverMessages messages, List<Notification> notifications, long nowMillis);

  /** Corrects an answer whose status does not tell what the receiver did. */
  default Answer interpret(Answer answer) {
    return answer;
  }
}
