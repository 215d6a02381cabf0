package io.phial.core.alert;

import io.phial.core.alert.AlertTable.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * All that the next evaluating node needs.
 *
 * @param version the time of the last change, if the whole cluster was seen. Otherwise it only
 *     grows by one, so a node that was cut off cannot replace the alerts of the others.
 * @param node the one that made the last change
 */
public record AlertCopy(
    long version, String node, List<Row> rows, Map<String, Notifier.State> told) {
  /** The copy of a node that has never had an alert. */
  public static final AlertCopy EMPTY = new AlertCopy(0, "", List.of(), Map.of());

  /** A replaced copy adds no alert that opened longer ago. */
  private static final long MERGED_MILLIS_MAX = 86_400_000;

  /** A copy on its way, with the sender's {@link AlertClock} and wall clock when it left. */
  public record Stamped(AlertCopy copy, long clockMillis, long epochMillis) {
    /** Rejects a missing copy. */
    public Stamped {
      Objects.requireNonNull(copy, "copy");
    }
  }

  /** Rejects missing values, since a copy may come from another node. */
  public AlertCopy {
    rows = List.copyOf(rows);
    told = Map.copyOf(told);
  }

  /**
   * Adds the alerts that a node opened while it did not see the whole cluster. Its view of groups
   * and nodes is outdated, so those count only if a receiver waits for their end. What it told the
   * receivers always counts: if it called an alert open that has closed here, they hear so again.
   */
  public AlertCopy with(AlertCopy other, long nowMillis) {
    long apartMillis = Math.max(other.version, nowMillis - MERGED_MILLIS_MAX);
    Map<String, Notifier.State> heard = new HashMap<>(told);
    other.told.forEach((name, state) -> heard.merge(name, state, Notifier.State::with));
    List<Row> both = new ArrayList<>(rows);
    for (Row row : other.rows) {
      Alert alert = row.alert();
      if (rows.stream().anyMatch(own -> standsFor(own, alert))) {
        continue;
      }
      Predicate<Notifier.State> isMisled = state -> state.hasHeardOpenAfter(alert, apartMillis);
      if (alert.openedAtMillis() <= apartMillis) {
        if (heard.values().stream().anyMatch(isMisled)) {
          both.add(AlertTable.outdated(row, nowMillis));
          heard.replaceAll((name, it) -> isMisled.test(it) ? it : it.settled(alert, nowMillis));
        }
      } else if (alert.kind().isAboutClients()
          || other.told.values().stream().anyMatch(state -> state.hasHeard(alert))) {
        both.removeIf(own -> own.alert().key().equals(alert.key()) && isHidden(own));
        both.add(row);
        heard.replaceAll(
            (name, it) -> it.overtakenBy(told.getOrDefault(name, Notifier.State.EMPTY), alert));
      }
    }
    boolean isBehind =
        told.entrySet().stream()
            .anyMatch(it -> it.getValue().isBehind(Objects.requireNonNull(heard.get(it.getKey()))));
    return both.equals(rows) && !isBehind ? this : new AlertCopy(version, node, both, heard);
  }

  /** A hidden alert about clients will open. Any other may vanish, and nobody would hear of it. */
  private static boolean standsFor(Row own, Alert other) {
    return own.alert().key().equals(other.key())
        && (!isHidden(own) || own.isRetired() || other.kind().isAboutClients());
  }

  private static boolean isHidden(Row row) {
    return row.alert().openedAtMillis() == 0;
  }
}
