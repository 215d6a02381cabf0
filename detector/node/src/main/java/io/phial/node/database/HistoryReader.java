package io.phial.node.database;

import io.phial.core.record.SavedChecks;
import io.phial.core.replication.Row;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the parts of the history that availability needs. Times are Unix milliseconds. No method
 * blocks.
 */
public interface HistoryReader {
  /** The kind of the rows with failed checks. The time of each is that of its last one. */
  String CHECKS = "checks";

  /** The kind of the rows about operators' changes. */
  String CHANGE = "change";

  /** The kind of the rows that say when Phial itself was running, or blind. */
  String UPTIME = "phial";

  /**
   * A client got a verdict. The clock gives the order.
   *
   * @param knownUntilMillis the previous verdict is known to have held only until then; or 0
   * @param sinceMillis when the new state began; 0 if the row does not say
   * @param before the verdict that its node had before
   */
  record Step(
      long atMillis,
      long clock,
      String verdict,
      long knownUntilMillis,
      long sinceMillis,
      String before,
      boolean isViaBroker) {}

  /**
   * What has happened to one client.
   *
   * @param steps in any order
   * @param failedChecks rows of the kind {@link #CHECKS}
   * @param unlisted what its present state has of its checks
   */
  record Timeline(List<Step> steps, List<Row> failedChecks, @Nullable SavedChecks unlisted) {}

  /** Returns for each client at least what can have decided its states between two times. */
  Future<Map<String, Timeline>> timelines(IdRanges clients, long fromMillis, long toMillis);

  /** Returns the newest rows of a kind between two times, newest first. */
  Future<List<Row>> between(String kind, long fromMillis, long toMillis, int countMax);

  /** Returns a subject's last rows of a kind, newest first. */
  Future<List<Row>> latest(String kind, String subject, int count);

  /** Returns the time before which rows about some ids may have been pruned, or 0. */
  long keptSinceMillis(IdRanges ids);
}
