package io.phial.node.store;

import com.hazelcast.map.IMap;
import io.phial.core.saved.ClientRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes queued record changes one batch at a time. Load therefore makes batches larger rather than
 * more frequent, and changes to one id stay in order. A failed batch is retried with exponential
 * backoff.
 */
final class RecordWriter {
  private static final Logger LOG = LoggerFactory.getLogger(RecordWriter.class);
  private static final long PAUSE_MILLIS_MIN = 250;
  private static final long PAUSE_MILLIS_MAX = 4_000;

  /** Each group sends its own backups, so a small batch pays them for each record. */
  private static final int BATCH_MAX = 4_096;

  /** An unanswered batch fails after this many operation timeouts. */
  private static final int HUNG_TIMEOUTS = 4;

  /** The map, and Hazelcast's cluster time at this moment. */
  record Target(IMap<String, RecordGroup> clients, long clusterMillis) {}

  private final RecordQueue queue;
  private final ClusterOptions options;
  private final ClusterSeal seal;
  private final ClusterMeters meters;
  private final Supplier<@Nullable Target> session;
  private final ExecutorService worker;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile long pauseMillis;

  RecordWriter(
      RecordQueue queue,
      ClusterOptions options,
      ClusterSeal seal,
      ClusterMeters meters,
      Supplier<@Nullable Target> session,
      ClusterThreads threads) {
    this.queue = queue;
    this.options = options;
    this.seal = seal;
    this.meters = meters;
    this.session = session;
    this.worker = threads.records();
    this.timer = threads.timer();
  }

  /** Starts a batch unless one is in flight, the queue is empty or the store is unavailable. */
  void kick() {
    if (session.get() != null && queue.size() > 0 && busy.compareAndSet(false, true)) {
      worker.execute(this::write);
    }
  }

  /**
   * Drains the queue within a time limit, while the condition holds. Blocks the lifecycle thread.
   */
  void flush(long millisMax, BooleanSupplier sensible) {
    long begun = System.nanoTime();
    while (queue.size() > 0
        && sensible.getAsBoolean()
        && System.nanoTime() - begun < TimeUnit.MILLISECONDS.toNanos(millisMax)) {
      kick();
      try {
        TimeUnit.MILLISECONDS.sleep(10);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private void write() {
    Target joined = session.get();
    Map<String, RecordChange> batch = joined == null ? Map.of() : queue.take(BATCH_MAX);
    if (joined == null || batch.isEmpty()) {
      busy.set(false);
      kick();
      return;
    }
    CompletableFuture<Void> written;
    try {
      written = send(joined, batch);
    } catch (RuntimeException e) {
      written = CompletableFuture.failedFuture(e);
    }
    var unused =
        written
            .orTimeout(HUNG_TIMEOUTS * options.operationTimeout().toMillis(), TimeUnit.MILLISECONDS)
            .whenCompleteAsync((none, failure) -> written(batch.size(), failure), worker);
  }

  private CompletableFuture<Void> send(Target joined, Map<String, RecordChange> batch) {
    Map<String, RecordChunk> chunks = new HashMap<>();
    batch.forEach(
        (id, change) -> {
          RecordChunk chunk =
              chunks.computeIfAbsent(RecordGroup.keyOf(id), key -> new RecordChunk());
          ClientRecord record = change.record().orElse(null);
          try {
            if (record == null) {
              chunk.remove(id);
            } else {
              chunk.put(record, change.isRetired() ? joined.clusterMillis + keptMillis(record) : 0);
            }
          } catch (IllegalArgumentException e) {
            // A record that cannot be encoded is dropped, or it would block the others.
            meters.recordsMalformed.increment();
          }
        });
    // One by one, because submitToKeys would not wait for the backups.
    List<CompletableFuture<?>> stages = new ArrayList<>();
    chunks.forEach(
        (key, chunk) -> {
          var append = new RecordAppend(seal.pack(key, chunk));
          stages.add(joined.clients().submitToKey(key, append).toCompletableFuture());
        });
    return CompletableFuture.allOf(stages.toArray(CompletableFuture[]::new));
  }

  private long keptMillis(ClientRecord record) {
    long wholeNanos = options.deadRetention().toNanos();
    return record.retentionLeftNanos(wholeNanos, System.currentTimeMillis()) / 1_000_000;
  }

  private void written(int count, @Nullable Throwable failure) {
    if (failure == null) {
      queue.done();
      meters.recordsWritten.increment(count);
      if (pauseMillis > 0) {
        LOG.info("writing client records again, {} queued", queue.size());
      }
      pauseMillis = 0;
      busy.set(false);
      kick();
      return;
    }
    meters.recordBatchesFailed.increment();
    meters.recordsDropped.increment(queue.giveBack());
    if (pauseMillis == 0) {
      LOG.warn(
          "cannot write client records, {} queued: {}",
          queue.size(),
          ClusterException.brief(failure));
    }
    pauseMillis = Math.min(PAUSE_MILLIS_MAX, Math.max(PAUSE_MILLIS_MIN, 2 * pauseMillis));
    busy.set(false);
    var unused = timer.schedule(this::kick, pauseMillis, TimeUnit.MILLISECONDS);
  }
}
