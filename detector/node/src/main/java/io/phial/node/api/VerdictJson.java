package io.phial.node.api;

import io.phial.core.record.LastVerdict;
import io.phial.core.replication.Row;
import io.phial.node.replication.RowJsonParser;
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
public record VerdictJson(long at, String verdict, String evidence, String reason) {
  static VerdictJson of(LastVerdict past) {
    return new VerdictJson(
        past.atEpochMillis(), past.verdict().name(), past.evidence().name(), past.reason());
  }

  /** Returns null if the row is unreadable. */
  static @Nullable VerdictJson of(Row row) {
    return RowJsonParser.read(
        row,
        details ->
            new VerdictJson(
                row.atMillis(),
                row.text().state(),
                Objects.requireNonNull(details.getString("evidence")),
                details.getString("reason", "")));
  }
}
