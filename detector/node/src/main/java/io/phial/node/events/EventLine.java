package io.phial.node.events;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.util.Locale;

/**
 * The JSON line format of {@code --print-events} and the event stream. The keys are, in order: at,
 * kind, id, from, to, reason, phi (three decimals), incarnation, judge, life, number, epoch and
 * partial.
 */
public final class EventLine {
  private static final JsonMapper MAPPER = new JsonMapper();

  private EventLine() {}

  /** Encodes an event as one line without a terminator. Line breaks are escaped. */
  public static String encode(VerdictEvent event) {
    StringBuilder line = new StringBuilder(160 + event.reason().length());
    line.append("{\"at\":").append(event.atEpochMillis());
    text(line, "kind", event.kind().word());
    text(line, "id", event.id());
    text(line, "from", event.from());
    text(line, "to", event.to());
    text(line, "reason", event.reason());
    line.append(",\"phi\":").append(event.roundedPhi());
    EventOrigin origin = event.origin();
    if (origin != null) {
      line.append(",\"incarnation\":").append(event.incarnation());
      text(line, "judge", origin.judge());
      line.append(",\"life\":").append(origin.life());
      line.append(",\"number\":").append(origin.number());
      line.append(",\"epoch\":").append(origin.epoch());
      line.append(",\"partial\":").append(origin.partial());
    }
    return line.append('}').toString();
  }

  /**
   * Decodes a line. A missing incarnation defaults to 0.
   *
   * @throws IllegalArgumentException if the line is malformed
   */
  public static VerdictEvent decode(String line) {
    try {
      JsonNode node = MAPPER.readTree(line);
      return new VerdictEvent(
          node.required("at").longValue(),
          VerdictEvent.Kind.valueOf(text(node, "kind").toUpperCase(Locale.ROOT)),
          text(node, "id"),
          text(node, "from"),
          text(node, "to"),
          text(node, "reason"),
          node.required("phi").doubleValue(),
          node.path("incarnation").longValue(),
          node.has("judge") ? origin(node) : null,
          null);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("not an event line: " + line, e);
    }
  }

  private static EventOrigin origin(JsonNode node) {
    return new EventOrigin(
        text(node, "judge"),
        node.required("life").longValue(),
        node.required("number").longValue(),
        node.required("epoch").longValue(),
        node.required("partial").booleanValue());
  }

  private static String text(JsonNode node, String key) {
    JsonNode value = node.required(key);
    if (!value.isTextual()) {
      throw new IllegalArgumentException(key + " must be a string, was " + value);
    }
    return value.textValue();
  }

  private static void text(StringBuilder line, String key, String value) {
    line.append(",\"").append(key).append("\":\"");
    JsonStringEncoder.getInstance().quoteAsString(value, line);
    line.append('"');
  }
}
