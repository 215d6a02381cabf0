package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An Adaptive Card for a Teams workflow. Each line is a {@code TextRun}, which has no Markdown,
 * unlike a {@code TextBlock}.
 */
final class TeamsFormat implements MessageFormat {
  /** Teams takes about 28 KB. That leaves room for JSON's escapes. */
  private static final int BYTES_MAX = 10_000;

  /** The JSON around one line. */
  private static final int LINE_BYTES = 90;

  /** No line of a client begins like this, because it begins with a quote. */
  private static final String RUNBOOK = "    runbook: ";

  /** An Office 365 connector reports a failure in the body of an answer with status 200. */
  private static final Pattern FAILURE = Pattern.compile("returned HTTP error ([45]\\d\\d)");

  @Override
  public List<String> bodies(
      ReceiverMessages messages, List<Notification> notifications, long nowMillis) {
    var text = new ChatText(messages, ChatText.Markup.QUOTES, BYTES_MAX, TeamsFormat::size);
    List<JsonObject> lines =
        text.entries(notifications, "").lines().map(TeamsFormat::block).toList();
    List<JsonObject> actions =
        text.links(notifications).stream()
            .map(link -> open(link.url()).put("title", link.label()))
            .toList();
    JsonObject card =
        JsonObject.of("type", "AdaptiveCard", "version", "1.2")
            .put("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
            .put("body", new JsonArray(lines))
            .put("actions", new JsonArray(actions))
            .put("msteams", JsonObject.of("width", "Full"));
    JsonObject attachment =
        JsonObject.of("contentType", "application/vnd.microsoft.card.adaptive", "content", card)
            .putNull("contentUrl");
    return List.of(
        JsonObject.of("type", "message", "attachments", JsonArray.of(attachment)).encode());
  }

  private static int size(String text) {
    return ChatText.bytes(plain(text))
        + LINE_BYTES * (int) text.chars().filter(c -> c == '\n').count();
  }

  /** A card would read {@code {{DATE(...)}}} as a function. */
  private static String plain(String text) {
    return text.replace(ChatText.QUOTE, "").replaceAll("\\{(?=\\{)", "{" + ReceiverMessages.BREAK);
  }

  private static JsonObject block(String line) {
    JsonObject run = JsonObject.of("type", "TextRun", "text", plain(line));
    if (line.startsWith(RUNBOOK)) {
      run.put("text", "Runbook").put("selectAction", open(line.substring(RUNBOOK.length())));
    }
    JsonObject block = JsonObject.of("type", "RichTextBlock", "inlines", JsonArray.of(run));
    return line.startsWith(" ") ? block.put("spacing", "None") : block;
  }

  private static JsonObject open(String url) {
    return JsonObject.of("type", "Action.OpenUrl", "url", url);
  }

  @Override
  public Answer interpret(Answer answer) {
    Matcher failure = FAILURE.matcher(answer.body());
    return answer.isOk() && failure.find()
        ? new Answer(
            Integer.parseInt(failure.group(1)),
            answer.text() + ": " + answer.body(),
            answer.retryAfterMillis())
        : answer;
  }
}
