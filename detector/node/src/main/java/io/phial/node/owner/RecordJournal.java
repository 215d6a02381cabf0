package io.phial.node.owner;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * An append-only file of the records that cannot wait for the next snapshot. Records that arrive
 * during a write share the next sync (group commit). Thread-safe; no method blocks.
 *
 * <p>Once a client is in the journal, all its changes must go there too. The journal then always
 * wins over the snapshot, and no clock decides which is newer.
 */
final class RecordJournal {
  private static final long RETRY_MILLIS = 500;
  private static final int WAITING_MAX = 1 << 16;

  /** The file starts anew when it has this many records more than twice its clients. */
  private static final int SLACK_RECORDS = 4_096;

  /** A client's newest record. Each change makes a new entry, which is equal only to itself. */
  static final class Entry {
    volatile byte[] bytes;

    Entry(byte[] bytes) {
      this.bytes = bytes;
    }
  }

  private final Vertx vertx;
  private final SnapshotFile file;
  private final Consumer<AsyncResult<?>> onWrite;
  private final Map<String, Entry> newest = new HashMap<>();
  private final Map<String, Entry> unwritten = new HashMap<>();
  private Promise<Void> nextSync = Promise.promise();
  private int waiting;
  private int recordsInFile;
  private boolean mustStartAnew = true;
  private boolean isWriting;

  /** Creates a journal that reports the outcome of each write, and retries those that fail. */
  RecordJournal(Vertx vertx, SnapshotFile file, Consumer<AsyncResult<?>> onWrite) {
    this.vertx = vertx;
    this.file = file;
    this.onWrite = onWrite;
  }

  /** Takes a record of the previous run. Pass all, in the file's order, before the first append. */
  synchronized void restore(String id, byte[] bytes) {
    newest.put(id, new Entry(bytes));
  }

  /** Completes once the disk has the record. Fails if too many clients or callers are waiting. */
  synchronized Future<Void> append(ClientRecord record) {
    String id = record.spec().id();
    if (newest.size() >= file.entriesMax() && !newest.containsKey(id)) {
      return Future.<Void>failedFuture("the journal is full").onComplete(onWrite::accept);
    }
    Entry entry = new Entry(ClientRecordCodec.encode(record));
    newest.put(id, entry);
    unwritten.put(id, entry);
    return sync();
  }

  /** Appends the record only if the journal has an older one of its client. */
  synchronized void appendIfPresent(ClientRecord record) {
    if (newest.containsKey(record.spec().id())) {
      append(record);
    }
  }

  /** Takes over what plain beats have changed, without a write. */
  synchronized void refresh(String id, byte[] bytes) {
    Entry entry = newest.get(id);
    if (entry != null) {
      entry.bytes = bytes;
    }
  }

  synchronized Map<String, Entry> entries() {
    return new HashMap<>(newest);
  }

  /** Starts the file anew without these entries, which a snapshot now has. Later ones stay. */
  synchronized Future<Void> forget(Map<String, Entry> saved) {
    saved.forEach(newest::remove);
    saved.forEach(unwritten::remove);
    mustStartAnew = true;
    return sync();
  }

  private Future<Void> sync() {
    Future<Void> synced = nextSync.future();
    waiting = Math.min(waiting + 1, WAITING_MAX);
    if (!isWriting) {
      writeNext();
    }
    return waiting < WAITING_MAX ? synced : Future.failedFuture("the disk is behind");
  }

  private synchronized void writeNext() {
    isWriting = waiting > 0;
    if (isWriting) {
      Promise<Void> synced = nextSync;
      nextSync = Promise.promise();
      waiting = 0;
      write(synced);
    }
  }

  private synchronized void write(Promise<Void> synced) {
    boolean isAnew = mustStartAnew || recordsInFile > 2 * newest.size() + SLACK_RECORDS;
    List<byte[]> records =
        (isAnew ? newest : unwritten).values().stream().map(entry -> entry.bytes).toList();
    int firstIndex = isAnew ? 0 : recordsInFile;
    recordsInFile = firstIndex + records.size();
    mustStartAnew = false;
    unwritten.clear();
    vertx
        .executeBlocking(
            () -> {
              if (isAnew) {
                file.write(System.currentTimeMillis(), records);
              } else {
                file.append(firstIndex, records);
              }
              return null;
            },
            /* ordered= */ false)
        .onComplete(
            result -> {
              onWrite.accept(result);
              if (result.succeeded()) {
                synced.complete();
                writeNext();
              } else {
                vertx.setTimer(RETRY_MILLIS, timer -> retry(synced));
              }
            });
  }

  // After a failed sync, nobody knows which parts of the file the disk has.
  private synchronized void retry(Promise<Void> synced) {
    mustStartAnew = true;
    write(synced);
  }
}
