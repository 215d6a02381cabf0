package io.phial.node.owner;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Rewrites the file of this node's jobs soon after each change. The next checkpoint would be too
 * late: a nightly job whose beat is lost in a crash becomes DEAD although it ran. Thread-safe.
 */
final class JobSnapshots {
  private static final long PAUSE_MILLIS_MIN = 200;
  private static final long RETRY_MILLIS = 5_000;

  /** Lengthens the pause between writes when there are many jobs. */
  private static final int JOBS_PER_MILLI = 10;

  private final Vertx vertx;
  private final Shards clients;

  private final SnapshotFile file;
  private final Consumer<Throwable> onFailure;
  private Future<Long> writing = Future.succeededFuture(0L);
  private boolean changed;
  private boolean busy;
  private boolean stopped;

  JobSnapshots(Vertx vertx, Shards clients, SnapshotFile file, Consumer<Throwable> onFailure) {

    this.vertx = vertx;
    this.clients = clients;

    this.file = file;
    this.onFailure = onFailure;
  }

  SnapshotFile file() {
    return file;
  }

  synchronized void onChange() {
    changed = busy;
    if (!busy && !stopped) {
      busy = true;
      writing = write().onSuccess(pause -> vertx.setTimer(pause, timer -> onPauseEnded()));
    }
  }

  private synchronized void onPauseEnded() {
    busy = false;
    if (changed) {
      onChange();
    }
  }

  /** Writes for the last time, so that the file keeps the jobs that a stopping node drops. */
  synchronized Future<Void> stop() {
    if (!stopped) {
      stopped = true;
      writing = writing.compose(pause -> write());
    }
    return writing.mapEmpty();
  }

  /** Completes with the pause before the next write, in milliseconds. Never fails. */
  private Future<Long> write() {
    List<Future<List<ClientRecord>>> parts =
        clients.all().stream().map(shard -> shard.ask(this::records)).toList();
    return Future.all(parts)
        .compose(
            all ->
                vertx.executeBlocking(
                    () -> {
                      List<byte[]> entries =
                          parts.stream()
                              .flatMap(part -> part.result().stream())
                              .filter(record -> !record.spec().anonymous())
                              .map(ClientRecordCodec::encode)
                              .toList();
                      file.write(System.currentTimeMillis(), entries);
                      return Math.max(PAUSE_MILLIS_MIN, entries.size() / JOBS_PER_MILLI);
                    }))
        .otherwise(this::retry);
  }

  private synchronized long retry(Throwable cause) {
    onFailure.accept(cause);
    changed = true;
    return RETRY_MILLIS;
  }

  private List<ClientRecord> records(ShardLoop shard, long nowNanos) {
    List<ClientRecord> records = new ArrayList<>();

    shard.shard().jobs().forEachRow(row -> records.add(shard.record(row, nowNanos)));
    return records;
  }
}
