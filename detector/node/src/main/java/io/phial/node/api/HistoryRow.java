package io.phial.node.api;

import io.phial.core.memory.Row;
import io.phial.core.saved.PastVerdict;
import io.phial.node.memory.Details;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One of a client's last verdicts as the API reports it.
 *
 * @param at Unix time in milliseconds, as in the verdict's event
 * @param verdict the verdict
 * @param evidence the kind of evidence that decided it
 * @param reason its explanation at that time
 */
public record HistoryRow(long at, String verdict, String evidence, String reason) {
  static HistoryRow of(PastVerdict past) {
    return new HistoryRow(
        past.atEpochMillis(), past.verdict().name(), past.evidence().name(), past.reason());
  }

  /** Returns null if the row is unreadable. */
  static @Nullable HistoryRow of(Row row) {
    return Details.read(
        row,
        details ->
            new HistoryRow(
                row.atMillis(),
                row.text().state(),
                Objects.requireNonNull(details.getString("evidence")),
                details.getString("reason", "")));
  }
}
