package io.phial.node.alert;

import io.phial.common.DurationText;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.Incident;
import io.phial.node.api.Runbook;
import io.phial.node.config.AlertAnnotations;
import io.phial.protocol.ClientIds;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What all formats say about an alert. Clients choose their ids, reasons and payloads, so a
 * receiver must treat those as plain characters.
 *
 * @param page the URL of the live page, without a final slash
 * @param toEpochMillis what turns a time of the alerts into one of the wall clock
 * @param notes finds the annotations of an alert's expectation
 * @param lengths finds the {@link #length} of an alert's incident
 * @param labels finds the {@link AlertLabels#lasting} labels with which an alert opened
 * @param isShort true if the receiver has refused these alerts, so that only their names are left
 */
record ReceiverMessages(
    String cluster,
    String page,
    long toEpochMillis,
    Function<Alert, AlertAnnotations> notes,
    Function<Alert, String> lengths,
    Function<Alert, Map<String, String>> labels,
    boolean isShort) {
  /** Shows as nothing, but keeps a chat from recognizing a mention or a link. */
  static final String BREAK = "\u200b";

  /** Creates messages without annotations, in which an outage lasts as long as its alert. */
  ReceiverMessages(String cluster, String page, long toEpochMillis) {
    this(
        cluster,
        page,
        toEpochMillis,
        alert -> AlertAnnotations.NONE,
        alert -> seconds(alert.closedAtMillis() - alert.openedAtMillis()),
        alert -> AlertLabels.lasting(cluster, alert, AlertAnnotations.NONE),
        false);
  }

  /** Says how long an incident has lasted, and how much of that was down if it was not all. */
  static String length(AlertTable.SavedAlert row, long nowMillis) {
    Alert alert = row.alert();
    long endMillis =
        alert.isOpen() && row.steadyAtMillis() == 0 ? nowMillis : row.recoveredAtMillis();
    String whole =
        seconds(
            endMillis - (row.beganAtMillis() == 0 ? alert.openedAtMillis() : row.beganAtMillis()));
    Incident incident = row.incident();
    if (incident != null && incident.downMillis() == 0) {
      return whole + " (unknown for " + seconds(incident.unknownMillis()) + ")";
    } else if (incident == null
        || (incident.outages() <= 1 && whole.equals(seconds(incident.downMillis())))) {
      return whole;
    }
    return whole
        + " (down for "
        + seconds(incident.downMillis())
        + (incident.outages() > 1 ? " in " + incident.outages() + " outages" : "")
        + (incident.unknownMillis() >= 1_000
            ? ", unknown for " + seconds(incident.unknownMillis())
            : "")
        + ")";
  }

  private static String seconds(long millis) {
    return DurationText.rounded(
        TimeUnit.SECONDS.toNanos(Math.max(1, Math.round(millis / 1_000.0))));
  }

  String link(Alert alert) {
    String view =
        switch (alert.kind()) {
          case CLIENT, MACHINE, CERTIFICATE -> "#/clients/";
          case GROUP, MANY -> alert.subject().isEmpty() ? "" : "#/groups/";
          case PHIAL, BLIND -> "";
        };
    String id = URLEncoder.encode(alert.subject(), StandardCharsets.UTF_8).replace("+", "%20");
    return page + "/" + (view.isEmpty() ? "" : view + id);
  }

  String time(long millis) {
    return Instant.ofEpochMilli(millis + toEpochMillis).toString();
  }

  /** A browser reads these escapes like the characters, but a chat finds no mention or link. */
  String runbook(Alert alert) {
    return Runbook.link(alert, notes.apply(alert), page)
        .replace("@", "%40")
        .replace("(", "%28")
        .replace(")", "%29");
  }

  /** Says why an alert has closed without a recovery. */
  static String ending(Alert alert) {
    String who = alert.kind() == Alert.Kind.MANY ? "at least one client " : "";
    return switch (alert.ending()) {
      case RECOVERED -> "";
      case LEFT -> who + "has shut down gracefully without recovering";
      case MINIMUM_MET -> "has its minimum again, but some members are still failing";
      case LEFT_TO_MINIMUM -> who + "has not come back; only the minimum of its group counts now";
      case MACHINE_REMOVED -> who + "has not come back, and its machine no longer exists";
      case NODE_LOST -> "the node no longer answers, so nobody knows whether this is solved";
      case FORGOTTEN -> who + "has not recovered, but is no longer expected";
      case GIVEN_UP ->
          who
              + "has not come back in "
              + Duration.ofMillis(AlertTable.UNLISTED_MILLIS_MAX).toDays()
              + " days";
      case OUTDATED -> "had already closed, but a node that was cut off went on reporting it";
    };
  }

  static String title(Alert alert) {
    if (alert.kind().isAboutPhial()) {
      return ("Phial " + alert.subject()).strip();
    }
    return alert.subject().isEmpty() ? "clients" : alert.subject();
  }

  /** Makes one short line. With a backtick as the quote, a chat reads no markup in it. */
  static String quoted(String text, String quote, int charactersMax) {
    String line = ClientIds.printable(text.replaceAll("\\s+", " ").replace('`', '\'')).strip();
    if (line.codePointCount(0, line.length()) > charactersMax) {
      line = line.substring(0, line.offsetByCodePoints(0, charactersMax)) + "…";
    }
    return line.isEmpty() ? "" : quote + inert(line) + quote;
  }

  /**
   * Breaks mentions and links. Slack reads angle brackets even in code, and Mattermost would show
   * their HTML entities, so they become similar characters.
   */
  static String inert(String text) {
    return text.replace('<', '‹')
        .replace('>', '›')
        .replaceAll("@|:(?=//)|](?=\\()|(?i)www(?=\\.)", "$0" + BREAK);
  }

  /** Says in one text what has failed and why. */
  String summary(Alert alert) {
    return inert(isShort ? title(alert) : title(alert) + ": " + alert.reason() + members(alert));
  }

  static String members(Alert alert) {
    return alert.members().stream()
        .map(member -> "; " + member.id() + ": " + member.reason())
        .collect(Collectors.joining());
  }
}
