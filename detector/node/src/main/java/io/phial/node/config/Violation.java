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
    value = Secret.quote(value);
    if (value.length() > VALUE_CHARACTERS_MAX) {
      value = value.substring(0, VALUE_CHARACTERS_MAX) + "…";
    }
  }

  /** Returns the error message. */
  public String message() {
    return option + " must be " + bound + ", was " + (value.isEmpty() ? "empty" : value);
  }
}
