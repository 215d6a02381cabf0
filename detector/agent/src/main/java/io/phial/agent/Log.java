package io.phial.agent;

import io.phial.common.PrintableText;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Logs a time, a message and key=value pairs. A logging library would double the jar's size. */
final class Log {
  private final PrintStream out;

  Log(PrintStream out) {
    this.out = out;
  }

  /** Writes one line; keys and values alternate. */
  void line(String words, Object... keysAndValues) {
    StringBuilder text = new StringBuilder();
    text.append(Instant.now().truncatedTo(ChronoUnit.MILLIS)).append(" agent ").append(words);
    for (int i = 0; i + 1 < keysAndValues.length; i += 2) {
      String value = PrintableText.masked(String.valueOf(keysAndValues[i + 1]), '?');
      text.append(' ').append(keysAndValues[i]).append('=');
      text.append(value.indexOf(' ') >= 0 ? '"' + value + '"' : value);
    }
    // The stream's own charset is ASCII in a container without a locale.
    out.writeBytes(text.append('\n').toString().getBytes(StandardCharsets.UTF_8));
  }
}
