package io.phial.node.availability;

import io.phial.core.replication.Row;
import io.phial.node.database.HistoryReader;
import io.phial.node.database.HistoryReader.Step;
import io.phial.node.database.HistoryReader.Timeline;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * The services that are UNKNOWN now, because no node has heard them since a restart or a takeover.
 * The history leaves that verdict out, since one takeover gives it to all clients of a node.
 *
 * <p>Such a service is unknown from the first change among the nodes after its last beat. Like a
 * suspicion, that time later counts as what came of it.
 *
 * @param nodeChangesMillis when a node started, stopped or went blind
 */
public record UnheardServices(
    UnheardServices.LastBeats beats, NavigableSet<Long> nodeChangesMillis) {
  private static final int NODE_ROWS_MAX = 20_000;

  /**
   * The Unix time of the last beat of each UNKNOWN service.
   *
   * @param isPartial whether some may be missing
   */
  public record LastBeats(Map<String, Long> millisById, boolean isPartial) {}

  /** Asks the owners. */
  public interface Source {
    /** Finds none. */
    Source NONE = ids -> Future.succeededFuture(new LastBeats(Map.of(), false));

    /** Returns at least those among some ids, of which there is one or more. Never fails. */
    Future<LastBeats> among(Set<String> ids);
  }

  /** Finds those among some ids. */
  public static Future<UnheardServices> find(
      Source source, Set<String> ids, HistoryReader history) {
    return (ids.isEmpty() ? Source.NONE : source)
        .among(ids)
        .compose(beats ->
            nodeRows(beats, history).map(rows -> new UnheardServices(beats, changes(rows))));
  }

  private static Future<List<Row>> nodeRows(LastBeats beats, HistoryReader history) {
    if (beats.millisById.isEmpty()) {
      return Future.succeededFuture(List.of());
    }
    long fromMillis = Collections.min(beats.millisById.values());
    return history.between(UptimeRecorder.KIND, fromMillis, Long.MAX_VALUE, NODE_ROWS_MAX);
  }

  private static NavigableSet<Long> changes(List<Row> rows) {
    NavigableSet<Long> changes = new TreeSet<>();
    for (Row row : rows) {
      Long sinceMillis = UptimeRecorder.sinceMillis(row);
      if (row.text().state().equals(UptimeRecorder.BLIND) && sinceMillis != null) {
        changes.add(sinceMillis);
      } else if (!row.text().state().equals(UptimeRecorder.RUNNING)) {
        changes.add(row.atMillis());
      }
    }
    return changes;
  }

  /** Returns whether some may be missing. */
  public boolean isPartial() {
    return beats.isPartial;
  }

  /** Returns a client's timeline with its present UNKNOWN, if the history lacks that. */
  public Timeline addTo(String id, Timeline timeline) {
    Long beatMillis = beats.millisById.get(id);
    Step last = timeline.steps().stream().max(Comparator.comparingLong(Step::clock)).orElse(null);
    if (beatMillis == null || last == null || !last.verdict().equals("ALIVE")) {
      return timeline;
    }
    // A takeover may leave no row. All that is certain then is the last beat.
    long heardMillis = Math.max(beatMillis, last.atMillis());
    Long changeMillis = nodeChangesMillis.ceiling(heardMillis);
    List<Step> steps = new ArrayList<>(timeline.steps());
    steps.add(
        new Step(
            changeMillis == null ? heardMillis : changeMillis,
            Long.MAX_VALUE,
            "UNKNOWN",
            0,
            0,
            "ALIVE",
            false));
    return new Timeline(steps, timeline.failedChecks(), timeline.unlisted());
  }
}
