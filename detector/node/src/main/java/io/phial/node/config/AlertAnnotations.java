package io.phial.node.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What an expectation adds to its alerts, for the person on call and for routing. Each part may be
 * empty.
 *
 * @param description one line of at most 200 characters
 * @param runbook an http or https URL of at most 500 characters
 * @param severity the highest that its alerts have; one of {@link #SEVERITIES}
 * @param labels for Alertmanager, besides Phial's own
 */
public record AlertAnnotations(
    String description, String runbook, String severity, Map<String, String> labels) {
  /** The gravest comes first. */
  private static final List<String> SEVERITIES = List.of("critical", "warning", "info");

  private static final List<String> OWN_LABELS =
      List.of(
          "alertname",
          "id",
          "key",
          "phial_cluster",
          "severity",
          "namespace",
          "group",
          "zone",
          "machine");

  private static final int LABELS_MAX = 16;
  private static final Pattern DESCRIPTION = Pattern.compile("\\P{Cntrl}{0,200}");
  private static final Pattern RUNBOOK = Pattern.compile("|https?://[!-~&&[^<>|`\"]]{1,492}");
  private static final Pattern LABEL_NAME = Pattern.compile("(?!__)[A-Za-z_]\\w{0,62}");
  private static final Pattern LABEL_VALUE = Pattern.compile("\\P{Cntrl}{1,128}");

  /** No annotations. */
  public static final AlertAnnotations NONE = new AlertAnnotations("", "");

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public AlertAnnotations {
    if (!DESCRIPTION.matcher(description).matches()) {
      throw new IllegalArgumentException("description must be one line of at most 200 characters");
    }
    // Chats get the link as it is, so it must not be able to end their markup.
    if (!RUNBOOK.matcher(runbook).matches()) {
      throw new IllegalArgumentException(
          "runbook must be an http or https URL of at most 500 characters");
    } else if (!severity.isEmpty() && !SEVERITIES.contains(severity)) {
      throw new IllegalArgumentException("severity must be critical, warning or info");
    } else if (labels.size() > LABELS_MAX) {
      throw new IllegalArgumentException("labels must be at most " + LABELS_MAX);
    }
    labels.forEach(AlertAnnotations::checkLabel);
    labels = labels.isEmpty() ? Map.of() : Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  /** Creates annotations without a severity and labels. */
  public AlertAnnotations(String description, String runbook) {
    this(description, runbook, "", Map.of());
  }

  /** The names are those of Prometheus' data model, which reserves two leading underscores. */
  private static void checkLabel(String name, String value) {
    if (!LABEL_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "labels must have names of letters, digits and _ that begin with a letter, was "
              + Violation.shown(name));
    } else if (OWN_LABELS.contains(name)) {
      throw new IllegalArgumentException(
          "labels must not have a name that Phial sets ("
              + String.join(", ", OWN_LABELS)
              + "), was "
              + name);
    } else if (!LABEL_VALUE.matcher(value).matches()) {
      throw new IllegalArgumentException(
          "labels must have values of 1 to 128 characters on one line, but " + name + " has not");
    }
  }

  /** Reads the {@link #options}, and ignores others. */
  static AlertAnnotations of(Map<String, String> options) {
    var notes =
        new AlertAnnotations(
            options.getOrDefault("description", ""),
            options.getOrDefault("runbook", ""),
            options.getOrDefault("severity", ""),
            parseLabels(options.getOrDefault("labels", "")));
    return notes.equals(NONE) ? NONE : notes;
  }

  /** Reads lines of {@code name=value}. */
  static SortedMap<String, String> parseLabels(String lines) {
    SortedMap<String, String> labels = new TreeMap<>();
    for (String line : lines.isEmpty() ? new String[0] : lines.split("\n", -1)) {
      String[] pair = line.split("=", 2);
      if (pair.length < 2 || labels.put(pair[0], pair[1]) != null) {
        throw new IllegalArgumentException(
            "labels must each be NAME=VALUE with a name of its own, was " + Violation.shown(line));
      }
    }
    return labels;
  }

  /** Returns the severity of an alert, given whether Phial itself takes it for a warning. */
  public String severityOf(boolean isWarning) {
    return SEVERITIES.get(Math.max(isWarning ? 1 : 0, SEVERITIES.indexOf(severity)));
  }

  Map<String, String> options() {
    String lines =
        labels.entrySet().stream()
            .map(it -> it.getKey() + "=" + it.getValue())
            .collect(Collectors.joining("\n"));
    Map<String, String> options =
        new TreeMap<>(
            Map.of(
                "description",
                description,
                "runbook",
                runbook,
                "severity",
                severity,
                "labels",
                lines));
    options.values().removeIf(String::isEmpty);
    return options;
  }
}
