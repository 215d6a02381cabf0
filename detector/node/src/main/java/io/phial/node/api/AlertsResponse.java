package io.phial.node.api;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.Incident;
import io.phial.node.admin.Mutes;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.replication.NotificationRows;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /v1/alerts}.
 *
 * @param partial true if the list may be out of date
 * @param alerts the open alerts, newest first
 */
public record AlertsResponse(boolean partial, List<AlertJson> alerts) {
  /** One open alert; see the schema {@code Alert}. */
  public record AlertJson(
      String key,
      Alert.Kind kind,
      String subject,
      String group,
      int count,
      List<String> examples,
      List<Alert.Member> members,
      boolean warning,
      String reason,
      String details,
      String zone,
      String machine,
      long openedAt,
      @Nullable Long closesAt,
      @Nullable Long mutedUntil,
      String mutedBy,
      String episode,
      long since,
      @Nullable Long recoveredAt,
      @Nullable Long downMs,
      @Nullable Integer outages,
      @Nullable Long unknownMs,
      String description,
      String runbook,
      String severity,
      Map<String, String> labels) {
    /** Converts what a caller may see of an alert, with its saved times. */
    public static AlertJson of(
        Alert a,
        AlertAnnotations notes,
        AlertTable.SavedAlert row,
        long toEpochMillis,
        long steadyMillis,
        Mutes.@Nullable Mute mute) {
      boolean isSteady = row.steadyAtMillis() != 0;
      Incident incident = row.incident();
      return new AlertJson(
          a.key(),
          a.kind(),
          a.subject(),
          a.group(),
          a.count(),
          a.examples(),
          a.members(),
          a.isWarning() || !notes.severityOf(false).equals("critical"),
          a.reason(),
          a.details(),
          a.zone(),
          a.machine(),
          a.openedAtMillis() + toEpochMillis,
          isSteady ? (Long) (row.closesAtMillis(steadyMillis) + toEpochMillis) : null,
          mute == null ? null : (Long) mute.until(),
          mute == null ? "" : mute.author(),
          NotificationRows.episodeOf(a),
          row.beganAtMillis() + toEpochMillis,
          isSteady ? (Long) (row.recoveredAtMillis() + toEpochMillis) : null,
          incident == null ? null : (Long) incident.downMillis(),
          incident == null ? null : (Integer) incident.outages(),
          incident == null ? null : (Long) incident.unknownMillis(),
          notes.description(),
          Runbook.link(a, notes, ""),
          notes.severityOf(a.kind() == Alert.Kind.PHIAL || a.isWarning()),
          notes.labels());
    }
  }
}
