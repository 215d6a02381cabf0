package io.phial.node.availability;

import io.phial.core.record.SavedChecks;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.database.HistoryReader;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Writes and reads the rows of the history that each hold many failed checks. */
public final class FailedCheckRows {
  private FailedCheckRows() {}

  /** Adds the unflushed failed checks of a service to the history. There must be some. */
  public static void append(ReplicatedStore replicatedStore, String id, SavedChecks checks) {
    List<Long> times = checks.unflushedMillis();
    long firstMillis = Collections.min(times);
    String reason =
        (times.size() == 1
                ? "failed a check: "
                : "failed " + times.size() + " checks; last failure: ")
            + checks.results().cause();
    JsonObject details =
        JsonObject.of("reason", reason, "since", firstMillis)
            .put("intervalMs", checks.lengthMillis())
            .put("afterMs", times.stream().map(millis -> millis - firstMillis).toList());
    replicatedStore.append(
        ReplicationLane.HISTORY,
        new Row.Text(HistoryReader.CHECKS, id, "", details.encode()),
        Collections.max(times));
  }

  /**
   * Returns the ends of the times that a client's failed checks cover, by their beginnings. So a
   * check that a crash has left both in a row and in the state counts once.
   */
  static NavigableMap<Long, Long> stretches(HistoryReader.Timeline timeline) {
    NavigableMap<Long, Long> checks = new TreeMap<>();
    for (Row row : timeline.failedChecks()) {
      var _ =
          RowJsonParser.read(
              row,
              details -> {
                for (Object after : details.getJsonArray("afterMs")) {
                  long millis = details.getLong("since") + ((Number) after).longValue();
                  // One owner may have ended it early, and another listed it in full.
                  checks.merge(millis, millis + details.getLong("intervalMs"), Math::min);
                }
                return true;
              });
    }
    SavedChecks rest = timeline.unlisted();
    if (rest != null) {
      rest.unflushedMillis().forEach(at -> checks.putIfAbsent(at, at + rest.lengthMillis()));
    }
    NavigableMap<Long, Long> stretches = new TreeMap<>();
    checks.forEach((from, to) -> {
      var last = stretches.lastEntry();
      stretches.merge(
          last != null && last.getValue() >= from ? last.getKey() : from, to, Math::max);
    });
    return stretches;
  }
}
