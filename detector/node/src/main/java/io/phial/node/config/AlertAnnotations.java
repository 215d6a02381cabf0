package io.phial.node.config;

import java.util.Map;
import java.util.TreeMap;

/**
 * The annotations that an expectation adds to its alerts, for the person on call. Each text may be
 * empty.
 *
 * @param description one line of at most 200 characters
 * @param runbook an http or https URL of at most 500 characters
 */
public record AlertAnnotations(String description, String runbook) {
  /** No annotations. */
  public static final AlertAnnotations NONE = new AlertAnnotations("", "");

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public AlertAnnotations {
    if (!description.matches("\\P{Cntrl}{0,200}")) {
      throw new IllegalArgumentException("description must be one line of at most 200 characters");
    }
    // Chats get the link as it is, so it must not be able to end their markup.
    if (!runbook.matches("|https?://[!-~&&[^<>|`\"]]{1,492}")) {
      throw new IllegalArgumentException(
          "runbook must be an http or https URL of at most 500 characters");
    }
  }

  Map<String, String> options() {
    Map<String, String> options =
        new TreeMap<>(Map.of("description", description, "runbook", runbook));
    options.values().removeIf(String::isEmpty);
    return options;
  }
}
