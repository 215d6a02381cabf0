package io.phial.node.alert;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NotificationScheduler;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Measures the incidents of the alerts in the history, so that an outage has the same length
 * everywhere. No alert waits for that: without a result, it keeps its own estimate. Use it from one
 * thread at a time.
 */
final class IncidentDurations {
  private static final int PER_ROUND_MAX = 200;

  /**
   * Rows may reach this node late, so the measuring is repeated until the alert closes. For this
   * long after a recovery it is repeated at each step, because a survey is faster than the rows.
   */
  private static final long REPEAT_MILLIS = 5_000;

  /** What a node has last measured an alert for, and when. */
  private record Attempt(long steadyAtMillis, long atMillis) {
    /** This node has opened the alert, and not measured it since. */
    static final Attempt OPENED = new Attempt(-1, 0);
  }

  /** See {@link AlertEvaluator.Port#incident}. */
  interface History {
    Future<Optional<Incident>> incident(
        Alert alert, long foundMillis, long wellMillis, long nowMillis);
  }

  private final History history;
  private final Map<Long, Attempt> attempts = new HashMap<>();
  private final Queue<Consumer<AlertTable>> results = new ConcurrentLinkedQueue<>();
  private Future<?> round = Future.succeededFuture();

  IncidentDurations(History history) {
    this.history = history;
  }

  /** Gives the table what has been measured since the last call. */
  void apply(AlertTable table) {
    for (var next = results.poll(); next != null; next = results.poll()) {
      next.accept(table);
    }
  }

  /** Begins to measure the alerts that are opening or have recovered, one after the other. */
  void measure(List<SavedAlert> rows, long nowMillis, long toEpochMillis) {
    List<SavedAlert> open = rows.stream().filter(IncidentDurations::isMeasured).toList();
    open.stream()
        .filter(row -> row.alert().openedAtMillis() == nowMillis)
        .forEach(row -> attempts.putIfAbsent(episode(row), Attempt.OPENED));
    if (!round.isComplete()) {
      return;
    }
    attempts
        .keySet()
        .retainAll(open.stream().map(IncidentDurations::episode).collect(Collectors.toSet()));
    List<SavedAlert> due =
        open.stream()
            .filter(row -> isDue(row, nowMillis))
            .sorted(Comparator.comparing(row -> row.incident() != null))
            .limit(PER_ROUND_MAX)
            .toList();
    for (SavedAlert row : due) {
      attempts.put(episode(row), new Attempt(row.steadyAtMillis(), nowMillis));
      round =
          round
              .transform(done ->
                  history.incident(
                      row.alert(),
                      row.beganAtMillis() + toEpochMillis,
                      row.steadyAtMillis() == 0 ? 0 : row.steadyAtMillis() + toEpochMillis,
                      nowMillis + toEpochMillis))
              .onSuccess(found ->
                  offer(row, found.map(it -> it.plus(-toEpochMillis)).orElse(null), nowMillis));
    }
  }

  private void offer(SavedAlert row, @Nullable Incident incident, long nowMillis) {
    // The history may still lack the recovery, as while the disk is full.
    if (incident == null || row.steadyAtMillis() == 0 || incident.toMillis() < nowMillis) {
      results.add(table -> table.onMeasured(row, incident));
    }
  }

  private static boolean isMeasured(SavedAlert row) {
    return row.alert().isOpen()
        && (row.alert().kind() == Alert.Kind.CLIENT
            || row.alert().kind() == Alert.Kind.GROUP
            || (row.alert().key().startsWith(Alert.NODE) && row.steadyAtMillis() != 0));
  }

  private static long episode(SavedAlert row) {
    return NotificationScheduler.episode(row.alert());
  }

  private boolean isDue(SavedAlert row, long nowMillis) {
    Attempt last = attempts.get(episode(row));
    if (row.alert().openedAtMillis() == 0) {
      // The history's row about its beginning is written when it opens, a few seconds from now.
      // One that its group's alert holds back can open at any time.
      return Math.abs(row.dueAtMillis() - nowMillis) < REPEAT_MILLIS
          || (row.alert().kind() == Alert.Kind.CLIENT
              && (last == null || nowMillis - last.atMillis >= REPEAT_MILLIS));
    }
    // A node that takes an alert over may still lack the history of its beginning.
    return row.steadyAtMillis() == 0
        ? Attempt.OPENED.equals(last)
        : last == null
            || last.steadyAtMillis != row.steadyAtMillis()
            || nowMillis - row.steadyAtMillis() < REPEAT_MILLIS
            || nowMillis - last.atMillis >= REPEAT_MILLIS;
  }
}
