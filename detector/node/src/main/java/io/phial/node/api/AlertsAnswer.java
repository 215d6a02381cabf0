package io.phial.node.api;

import io.phial.core.alert.Alert;
import io.phial.node.config.Notes;
import io.phial.node.expect.Mutes;
import io.phial.node.memory.Notices;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer of {@code /v1/alerts}.
 *
 * @param partial true if the list may be out of date
 * @param alerts the open alerts, newest first
 */
public record AlertsAnswer(boolean partial, List<Row> alerts) {
  /** One open alert; see the schema {@code Alert}. */
  public record Row(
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
      String description,
      String runbook) {
    /** Converts an alert. The times are those of the wall clock. */
    public static Row of(
        Alert a,
        Notes notes,
        long since,
        long openedAt,
        @Nullable Long recoveredAt,
        long steadyMillis,
        Mutes.@Nullable Mute mute) {
      return new Row(
          a.key(),
          a.kind(),
          a.subject(),
          a.group(),
          a.count(),
          a.examples(),
          a.members(),
          a.isWarning(),
          a.reason(),
          a.details(),
          a.zone(),
          a.machine(),
          openedAt,
          recoveredAt == null ? null : (Long) (recoveredAt + steadyMillis),
          mute == null ? null : (Long) mute.until(),
          mute == null ? "" : mute.author(),
          Notices.episodeOf(a),
          since,
          recoveredAt,
          notes.description(),
          notes.runbook());
    }
  }
}
