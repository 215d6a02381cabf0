package io.phial.node.events;

import com.fasterxml.jackson.core.io.JsonStringEncoder;

/**
 * The JSON line format of {@code --print-events} and the event stream. The keys are, in order: at,
 * kind, id, from, to, reason, phi (three decimals), incarnation, judge, life, number, epoch and
 * partial.
 */
public final class EventJson {

  private EventJson() {}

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

  private static void text(StringBuilder line, String key, String value) {
    line.append(",\"").append(key).append("\":\"");
    JsonStringEncoder.getInstance().quoteAsString(value, line);
    line.append('"');
  }
}
