package io.phial.node.config;

import io.phial.common.Secret;

/**
 * An invalid setting.
 *
 * @param option the option's name
 * @param bound the allowed values
 * @param value the actual value
 */
public record Violation(String option, String bound, String value) {
  private static final int VALUE_CHARACTERS_MAX = 200;

  /** Masks secrets, and truncates long values to keep the message readable. */
  public Violation {
    value = shown(value);
  }

  /** Prepares a refused value for a message. */
  static String shown(String value) {
    String text = Secret.quote(value).replaceAll("\\p{Cntrl}", "\uFFFD");
    // YAML joins a line that lacks its colon to the value before it.
    text = text.replaceFirst("(?i)(\\s(?:password|secret)\\s).+", "$1" + Secret.MASK);
    return text.length() > VALUE_CHARACTERS_MAX
        ? text.substring(0, VALUE_CHARACTERS_MAX) + "…"
        : text;
  }

  /** Returns the error message. */
  public String message() {
    return option + " must be " + bound + ", was " + (value.isEmpty() ? "empty" : value);
  }
}
