package io.phial.node.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.slf4j.event.KeyValuePair;

/**
 * The human-readable format: {@code time LEVEL logger message key=value…}. A stack trace follows on
 * separate lines. Control characters are escaped, so that a client cannot forge log lines through
 * its name.
 */
final class TextLine implements LineFormat {
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  @Override
  public String of(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(160);
    line.append(TIME.format(event.getInstant())).append(' ');
    String level = event.getLevel().toString();
    line.append(level).append(level.length() < 5 ? "  " : " ");
    line.append(LineFormat.shortName(event.getLoggerName())).append(' ');
    escape(event.getFormattedMessage(), line);
    for (KeyValuePair pair : LineFormat.pairs(event)) {
      line.append(' ').append(pair.key).append('=');
      value(String.valueOf(pair.value), line);
    }
    line.append('\n');
    if (event.getThrowableProxy() != null) {
      line.append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return line.toString();
  }

  /** Appends a value, quoting it unless it is a single word. */
  private static void value(String text, StringBuilder line) {
    boolean isWord = !text.isEmpty() && text.chars().allMatch(c -> c > ' ' && c != '"' && c != '=');
    if (isWord) {
      escape(text, line);
    } else {
      line.append('"');
      escape(text.replace("\\", "\\\\").replace("\"", "\\\""), line);
      line.append('"');
    }
  }

  private static void escape(String text, StringBuilder line) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isISOControl(c)) {
        line.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
      } else {
        line.append(c);
      }
    }
  }
}
