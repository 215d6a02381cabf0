package io.phial.node.store;

import io.phial.core.registry.ClientRecord;
import io.phial.node.store.ClusterException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs scans off the event loops and applies this node's unwritten changes to the result. Two scans
 * can run and 16 can wait; more are rejected.
 */
final class RecordReader {
  private final RecordQueue queue;
  private final ClusterOptions options;
  private final ClusterMeters meters;
  private final ExecutorService executor;

  RecordReader(
      RecordQueue queue, ClusterOptions options, ClusterMeters meters, ClusterThreads threads) {
    this.queue = queue;
    this.options = options;
    this.meters = meters;
    this.executor = threads.scan();
  }

  /** Starts a scan. Completes on a scan thread or times out. */
  CompletionStage<List<ClientRecord>> read(RecordScan scan, RecordFilter filter) {
    CompletableFuture<List<ClientRecord>> result =
        new CompletableFuture<List<ClientRecord>>()
            .orTimeout(options.operationTimeout().toMillis(), TimeUnit.MILLISECONDS);
    Supplier<List<ClientRecord>> pass = () -> pass(scan, filter, result);
    try {
      var unused = result.completeAsync(meters.recordScan.wrap(pass), executor);
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(
          new ClusterException(Reason.REFUSED, "read records: too many scans queued"));
    }
    return result;
  }

  /**
   * Applies the changes pending both before and after the scan, because the scan may miss a change
   * written in between.
   */
  private List<ClientRecord> pass(
      RecordScan scan, RecordFilter filter, CompletableFuture<?> result) {
    Map<String, RecordChange> before = queue.pending();
    Map<String, ClientRecord> found = scan.run(filter, result::isDone);
    overlay(found, before, filter);
    overlay(found, queue.pending(), filter);
    return new ArrayList<>(found.values());
  }

  private static void overlay(
      Map<String, ClientRecord> found, Map<String, RecordChange> changes, RecordFilter filter) {
    changes.forEach(
        (id, change) -> {
          if (change.record().filter(filter::matches).isPresent()) {
            found.put(id, change.record().get());
          } else {
            found.remove(id);
          }
        });
  }
}
