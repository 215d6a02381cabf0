package io.phial.node.config;

/**
 * An invalid setting.
 *
 * @param option the option's name
 * @param bound the allowed values
 * @param value the actual value; the caller masks secrets
 */
public record Violation(String option, String bound, String value) {
  private static final int VALUE_CHARACTERS_MAX = 200;

  /** Truncates long values to keep the message readable. */
  public Violation {
    if (value.length() > VALUE_CHARACTERS_MAX) {
      value = value.substring(0, VALUE_CHARACTERS_MAX) + "…";
    }
  }

  /** Returns the error message. */
  public String message() {
    return option + " must be " + bound + ", was " + (value.isEmpty() ? "empty" : value);
  }
}
