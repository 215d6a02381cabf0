package io.phial.node.importer;

import io.phial.node.config.Durations;
import io.phial.node.config.ForeignYaml;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads single values as Gatus does. Gatus replaces environment variables before it parses a file.
 * The import cannot know their values, so it marks them at that point, and finds them later.
 */
final class GatusValues {
  private static final Pattern REFERENCE = Pattern.compile("\\$(?:\\$|\\{([^${}\\s]++)}|(\\w++))");

  /** Characters for private use, which mean nothing to YAML. The first stands for braces. */
  private static final Pattern MARKED =
      Pattern.compile("([\uE000\uE001])([^\uE000-\uE002]++)\uE002");

  private GatusValues() {}

  static String markVariables(String file) {
    return REFERENCE
        .matcher(file)
        .replaceAll(it ->
            it.group(1) != null
                ? "\uE000$1\uE002"
                : it.group(2) != null ? "\uE001$2\uE002" : "\\$");
  }

  /** Returns a text with its variables as they were written. */
  static String unmarked(String text) {
    return MARKED
        .matcher(text)
        .replaceAll(it -> it.group(1).equals("\uE000") ? "\\${$2}" : "\\$$2");
  }

  /** Returns the names of the variables in a text. */
  static List<String> variables(String text) {
    return MARKED.matcher(text).results().map(it -> it.group(2)).distinct().toList();
  }

  /** Returns a value that is of no use while it has a variable. */
  static String known(ForeignYaml map, String key) {
    String text = map.get(key).text().strip();
    Matcher variable = MARKED.matcher(text);
    if (variable.find()) {
      throw new IllegalArgumentException(
          key
              + " depends on the environment variable "
              + variable.group(2)
              + "; put its value in, and import again");
    }
    return text;
  }

  static boolean truth(ForeignYaml map, String key, boolean usual) {
    String text = known(map, key);
    if (!text.matches("(?i)|true|yes|y|on|false|no|n|off")) {
      throw new IllegalArgumentException(key + " must be true or false, was " + text);
    }
    return text.isEmpty() ? usual : text.matches("(?i)true|yes|y|on");
  }

  /** As in Gatus, zero stands for the default. */
  static Duration duration(ForeignYaml map, String key, Duration usual) {
    String text = known(map, key);
    try {
      Duration value = text.matches("0?") ? Duration.ZERO : Durations.parse(text);
      return value.isZero() ? usual : value;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(key + " must be a duration such as 30s, was " + text, e);
    }
  }

  /** Returns 0 if it is absent. */
  static int count(ForeignYaml map, String key) {
    String text = known(map, key);
    if (!text.matches("\\d{0,9}")) {
      throw new IllegalArgumentException(key + " must be a number, was " + text);
    }
    return text.isEmpty() ? 0 : Integer.parseInt(text);
  }
}
