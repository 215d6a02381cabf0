package io.phial.node.query;

import io.phial.core.alert.FailureScan;
import io.phial.node.api.GroupsResponse;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts this node's clients, one scan at a time, and reuses a result for a time that grows with
 * their number, unless slots move. Nothing runs between requests. Thread-safe.
 */
final class GroupScan {
  /** After this wait, the previous result stands in for a running scan. */
  private static final long WAIT_MILLIS = 100;

  /** The clients of a node. */
  interface Source {
    /** Counts them by group. */
    Future<NodeResult<GroupsResponse>> count(GroupCounts.Query query);

    /** Returns how many slots a scan would cover. The number may be a tick old. */
    int loadedSlots();

    /** Returns how many clients a scan would look at. The number may be a tick old. */
    int size();
  }

  private record Result(GroupCounts.Query query, NodeResult<GroupsResponse> counts) {
    /** The counts of another query may lack a group, so they cover no slot. */
    NodeResult<GroupsResponse> as(GroupCounts.Query wanted) {
      return query.equals(wanted) ? counts : new NodeResult<>(counts.value(), 0);
    }
  }

  private Future<Result> scan = Future.failedFuture("no scan has run");
  private @Nullable Result last;
  private long validUntilNanos;

  /** Returns the counts. If the query has just changed, they may be those of the previous one. */
  synchronized Future<NodeResult<GroupsResponse>> get(Source source, GroupCounts.Query query) {
    long overdueNanos = System.nanoTime() - validUntilNanos;
    boolean isOld =
        overdueNanos > 0
            || last == null
            || last.counts.slots() != source.loadedSlots()
            || !last.query.equals(query);
    if (scan.failed() || (scan.succeeded() && isOld)) {
      scan = source.count(query).map(counts -> keep(new Result(query, counts), source.size()));
    }
    // A shard that hangs must not keep an old count looking current.
    Future<Result> result =
        scan.isComplete() || last == null || overdueNanos > FailureScan.COUNT_REUSE_NANOS_MAX
            ? scan
            : scan.timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS).otherwise(last);
    return result.map(found -> found.as(query));
  }

  private synchronized Result keep(Result result, int clients) {
    validUntilNanos = System.nanoTime() + FailureScan.countReuseNanos(clients);
    last = result;
    return result;
  }
}
