package io.phial.node.replication;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.core.replication.Replica;
import io.phial.core.replication.SequenceRange;
import io.phial.core.routing.Router;
import io.phial.node.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Writes a replica's new rows to the disk, one transaction at a time. Rows that arrive meanwhile
 * share the next one (group commit). Use it only on the loop.
 */
final class DiskWriter {
  /** Rows that nobody waits for gather for this long, because each sync costs. */
  private static final long GATHER_MILLIS = 200;

  /** In a flood, they gather for this long, because many rows share their pages. */
  static final long GAP_MILLIS_MAX = 400;

  private static final long RETRY_MILLIS = 500;

  /** A write must fail while the report's access node still waits for the answer. */
  private static final long WAIT_NANOS_MAX = Router.CONFIRMATION_NANOS / 2;

  /** The disk also keeps for how long the node has run, and when it was last seen. */
  private static final long IDLE_NANOS_MAX = 10 * SECOND;

  private record Waiter(List<SequenceRange> ranges, long sinceNanos, Promise<Void> saved) {}

  private final Replica replica;
  private final Disk disk;
  private final Loop loop;
  private final Runnable onWritten;
  private final List<Waiter> waiters = new ArrayList<>();

  private volatile boolean isWriting;
  private boolean isPlanned;
  private volatile boolean hasFailed;
  private volatile long begunNanos;

  DiskWriter(Replica replica, Disk disk, Loop loop, Runnable onWritten) {
    this.replica = replica;
    this.disk = disk;
    this.loop = loop;
    this.onWritten = onWritten;
    this.begunNanos = loop.nowNanos();
  }

  /** Returns whether the disk takes writes. */
  boolean isSaving() {
    return !hasFailed
        && !(isWriting && loop.nowNanos() - begunNanos > Peers.TIMEOUT_MILLIS * MILLI);
  }

  /** Returns whether the disk fails or hangs, rather than being slow. Thread-safe. */
  boolean isBroken() {
    return hasFailed || (isWriting && loop.nowNanos() - begunNanos > IDLE_NANOS_MAX);
  }

  /** Completes when the disk has these rows. Fails if a write fails, or after a few seconds. */
  Future<Void> whenSaved(List<SequenceRange> ranges) {
    if (replica.isSaved(ranges)) {
      return Future.succeededFuture();
    }
    Waiter waiter = new Waiter(ranges, loop.nowNanos(), Promise.promise());
    waiters.add(waiter);
    write();
    return waiter.saved.future();
  }

  /** Writes the new rows soon. */
  void onRows() {
    plan(GATHER_MILLIS);
  }

  /** Call once a second. */
  void onTick() {
    long nowNanos = loop.nowNanos();
    take(waiter -> nowNanos - waiter.sinceNanos >= WAIT_NANOS_MAX)
        .forEach(waiter -> waiter.saved.fail(new NotDurableException("the disk does not answer")));
    if (nowNanos - begunNanos >= IDLE_NANOS_MAX) {
      write();
    }
  }

  private void plan(long millis) {
    if (!isPlanned && !isWriting) {
      isPlanned = true;
      loop.later(
          millis,
          () -> {
            isPlanned = false;
            write();
          });
    }
  }

  private void write() {
    if (isWriting) {
      return;
    }
    isWriting = true;
    begunNanos = loop.nowNanos();
    Replica.Write next = replica.nextWrite(begunNanos);
    disk.write(next.state()).onComplete(done -> onSuccess(next), this::onFailure);
  }

  private void onSuccess(Replica.Write written) {
    isWriting = false;
    hasFailed = false;
    replica.onWritten(written);
    List<Waiter> done = take(waiter -> replica.isSaved(waiter.ranges));
    if (!replica.unsaved().isEmpty() || !replica.isSaved(List.of())) {
      if (waiters.isEmpty() && replica.hasRoom()) {
        long gapMillis = Math.min(GAP_MILLIS_MAX, written.state().rows().size() * 4L);
        plan(Math.max(GATHER_MILLIS / 10, gapMillis - replica.unsavedMillis(loop.nowNanos())));
      } else {
        write();
      }
    }
    done.forEach(waiter -> waiter.saved.complete());
    onWritten.run();
  }

  private void onFailure(Throwable cause) {
    isWriting = false;
    hasFailed = true;
    plan(RETRY_MILLIS);
    take(any -> true).forEach(waiter -> waiter.saved.fail(cause));
  }

  private List<Waiter> take(Predicate<Waiter> isOver) {
    List<Waiter> over = new ArrayList<>();
    waiters.removeIf(waiter -> isOver.test(waiter) && over.add(waiter));
    return over;
  }
}
