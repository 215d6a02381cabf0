package io.phial.node.query;

import io.phial.common.Nanos;
import io.phial.node.api.GroupsAnswer;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts this node's clients, one scan at a time, and reuses a result for twenty times as long as
 * its scan took, unless slots move. Nothing runs between requests. Thread-safe.
 */
final class GroupScan {
  private static final int REUSE_FACTOR = 20;
  private static final long REUSE_NANOS_MIN = 300 * Nanos.MILLI;
  private static final long REUSE_NANOS_MAX = 30 * Nanos.SECOND;

  /** After this wait, the previous result stands in for a running scan. */
  private static final long WAIT_MILLIS = 100;

  private Future<Part<GroupsAnswer>> scan = Future.failedFuture("no scan has run");
  private GroupTally.@Nullable Query scanned;
  private @Nullable Part<GroupsAnswer> last;
  private long validUntilNanos;

  /** Returns the counts. If the query has just changed, they may be those of the previous one. */
  synchronized Future<Part<GroupsAnswer>> get(ClientPages pages, GroupTally.Query query) {
    long nowNanos = System.nanoTime();
    long overdueNanos = nowNanos - validUntilNanos;
    boolean isOld = overdueNanos > 0 || last == null || last.slots() != pages.loadedSlots();
    if (scan.failed() || (scan.succeeded() && (isOld || !query.equals(scanned)))) {
      scanned = query;
      scan = pages.count(query).map(counts -> keep(counts, nowNanos));
    }
    // A shard that hangs must not keep an old count looking current.
    return scan.isComplete() || last == null || overdueNanos > REUSE_NANOS_MAX
        ? scan
        : scan.timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS).otherwise(last);
  }

  private synchronized Part<GroupsAnswer> keep(Part<GroupsAnswer> counts, long startNanos) {
    long nowNanos = System.nanoTime();
    long reuseNanos = Math.min(REUSE_NANOS_MAX, REUSE_FACTOR * (nowNanos - startNanos));
    validUntilNanos = nowNanos + Math.max(REUSE_NANOS_MIN, reuseNanos);
    last = counts;
    return counts;
  }
}
