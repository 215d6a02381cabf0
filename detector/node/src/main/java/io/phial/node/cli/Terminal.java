package io.phial.node.cli;

import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;

/**
 * What standard output can show. Ids, payloads and reasons come from the network, so they must pass
 * {@link #escape} before they are printed.
 *
 * @param columns the width; unlimited for a pipe or a file
 */
record Terminal(boolean hasColours, int columns) {
  static final Terminal PIPE = new Terminal(false, Integer.MAX_VALUE);

  /** Text is not wrapped into fewer columns than this. */
  private static final int WRAP_COLUMNS_MIN = 20;

  static Terminal of(boolean isAttached, Map<String, String> environment) {
    if (!isAttached) {
      return PIPE;
    }
    String columns = environment.getOrDefault("COLUMNS", "");
    columns = columns.isEmpty() ? askStty() : columns;
    return new Terminal(
        environment.getOrDefault("NO_COLOR", "").isEmpty()
            && !"dumb".equals(environment.get("TERM")),
        columns.matches("[1-9][0-9]{0,4}") ? Integer.parseInt(columns) : PIPE.columns);
  }

  /** Returns whether standard input and output are both a terminal. */
  @SuppressWarnings("SystemConsoleNull") // Java 25 again returns null without a terminal.
  static boolean isAttached() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }

  private static String askStty() {
    ProcessBuilder stty =
        new ProcessBuilder("stty", "size").redirectInput(ProcessBuilder.Redirect.INHERIT);
    try (InputStream out = stty.start().getInputStream()) {
      String rowsAndColumns = new String(out.readNBytes(32), StandardCharsets.US_ASCII).strip();
      return rowsAndColumns.substring(rowsAndColumns.indexOf(' ') + 1);
    } catch (IOException e) {
      // The image and Windows have no stty.
      return "";
    }
  }

  /** Escapes, as JSON does, characters that control a terminal or hide or reorder text. */
  static String escape(String text) {
    StringBuilder safe = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (Character.getType(c)) {
        case Character.CONTROL,
            Character.FORMAT,
            Character.LINE_SEPARATOR,
            Character.PARAGRAPH_SEPARATOR ->
            safe.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
        default -> safe.append(c);
      }
    }
    return safe.toString();
  }

  /** Escapes and colours a verdict or the state of a node. */
  String verdict(String word) {
    return switch (word) {
      case "ALIVE" -> styled("32", word);
      case "SUSPECT", "UNREACHABLE" -> styled("33", word);
      case "DEAD" -> styled("1;31", word);
      case "LEFT", "UNKNOWN" -> styled("36", word);
      default -> escape(word);
    };
  }

  String bold(String text) {
    return styled("1", text);
  }

  private String styled(String code, String text) {
    return hasColours ? "\033[" + code + "m" + escape(text) + "\033[0m" : escape(text);
  }

  /** Escapes a text that starts in a given column, and wraps it so that all lines start there. */
  String wrap(String text, int indent) {
    int room = columns - indent;
    if (room < WRAP_COLUMNS_MIN) {
      return escape(text);
    }
    StringBuilder lines = new StringBuilder();
    int used = 0;
    for (String word : escape(text).split(" ", -1)) {
      if (used > 0 && used + word.length() > room) {
        lines.append('\n').append(" ".repeat(indent));
        used = 0;
      }
      lines.append(used > 0 ? " " : "").append(word);
      used += word.length() + 1;
    }
    return lines.toString();
  }
}
