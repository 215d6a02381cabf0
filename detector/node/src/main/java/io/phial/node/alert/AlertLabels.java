package io.phial.node.alert;

import io.phial.core.alert.Alert;
import io.phial.node.config.AlertAnnotations;
import java.util.Map;
import java.util.TreeMap;

/** The labels by which Alertmanager and PagerDuty know an alert. */
final class AlertLabels {
  private AlertLabels() {}

  /**
   * Returns the labels that an alert keeps while it is open. Their severity is the highest that it
   * can have.
   */
  static Map<String, String> lasting(String cluster, Alert alert, AlertAnnotations notes) {
    Map<String, String> labels = new TreeMap<>(notes.labels());
    labels.put("phial_cluster", cluster);
    labels.put("key", alert.key());
    labels.put("severity", notes.severityOf(alert.kind() == Alert.Kind.PHIAL));
    labels.put("id", alert.subject());
    labels.put("group", alert.group());
    labels.put("namespace", namespace(alert));
    // Clients elsewhere may join a group's alert. A silence for one machine must not hide them.
    if (alert.kind() != Alert.Kind.MANY && alert.kind() != Alert.Kind.GROUP) {
      labels.put("zone", alert.zone());
      labels.put("machine", alert.machine());
    }
    labels.values().removeIf(String::isEmpty);
    return labels;
  }

  /**
   * Adds the labels that depend on whether the alert is a warning. Receivers route an alert only
   * once, so another severity has to be another alert for them.
   */
  static Map<String, String> graded(ReceiverMessages messages, Alert alert, boolean isWarning) {
    Map<String, String> labels = new TreeMap<>(messages.labels().apply(alert));
    labels.put(
        "alertname",
        switch (alert.kind()) {
          case CLIENT -> "PhialClientDead";
          case GROUP -> isWarning ? "PhialGroupDegraded" : "PhialGroupBelowMinimum";
          case MANY -> "PhialManyClientsDead";
          case MACHINE -> "PhialMachineDark";
          case PHIAL -> "PhialProblem";
          case BLIND -> "PhialCannotTell";
          case CERTIFICATE -> "PhialCertificateExpires";
        });
    if (isWarning) {
      labels.replace("severity", "critical", "warning");
    }
    return labels;
  }

  /** In Kubernetes, the first part of an id is a namespace. No namespace begins with "_". */
  private static String namespace(Alert alert) {
    return alert.kind().isAboutPhial()
        ? ""
        : alert.subject().replaceFirst("(?s)^(?:([a-z0-9-]+)/)?.*", "$1");
  }
}
