package io.phial.node.replication;

import io.phial.common.Bounds;
import io.phial.core.placement.Slots;
import io.phial.core.replication.Row;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The states of the services in some whole slots, with their failures and removals.
 *
 * @param slots how many of the wanted slots it covers, from the first on; at least one
 * @param isComplete false if a node that has later rows did not answer
 */
public record ServiceStatePage(List<Row> rows, int slots, boolean isComplete) {
  /** A page ends with the slot that brings it to this many rows. */
  public static final int ROWS_MAX = 2_048;

  /** Rejects missing values, since a page may come from another node. */
  public ServiceStatePage {
    rows = List.copyOf(rows);
    Bounds.check(slots >= 1, "slots", "at least 1", slots);
  }

  /** Returns the winning rows of the slots that both pages cover. */
  ServiceStatePage merge(ServiceStatePage other, int[] wanted) {
    int covered = Math.min(slots, other.slots);
    if (other.rows.isEmpty() && covered == slots) {
      return new ServiceStatePage(rows, slots, isComplete && other.isComplete);
    }
    Map<List<String>, Row> winners = new LinkedHashMap<>();
    Stream.concat(rows.stream(), other.rows.stream())
        .filter(
            row -> Arrays.binarySearch(wanted, 0, covered, Slots.slotOf(row.text().subject())) >= 0)
        .forEach(row -> winners.merge(row.serviceKey(), row, Row::merge));
    return new ServiceStatePage(
        List.copyOf(winners.values()), covered, isComplete && other.isComplete);
  }
}
