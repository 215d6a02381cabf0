package io.phial.node.limits;

import io.phial.common.UsageCounts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs callers' work with limited concurrency (a few <i>places</i>), and lets a bounded amount
 * wait. A <i>holder</i> is a tenant, or the address of an unauthenticated caller. No holder can
 * keep another out:
 *
 * <ul>
 *   <li>It gets at most three quarters of the places that the others leave.
 *   <li>A free place goes to the holder that has the fewest.
 *   <li>When too much waits, the holder with the longest queue loses its newest work.
 * </ul>
 *
 * <p>Thread-safe. Work that had to wait begins on the thread that has completed other work.
 */
public final class FairQueue {
  private static final int MULTIPLE = 3;

  /** Work found no room, or its caller had gone. The message is for the caller. */
  public static final class FullException extends RejectedExecutionException {
    private static final long serialVersionUID = 1;

    FullException(String message) {
      super(message);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  private record Entry<T>(
      String holder, BooleanSupplier isAwaited, Supplier<Future<T>> work, Promise<T> result) {}

  private final String refusal;
  private final int placesMax;
  private final int waitingMax;
  private final UsageCounts places = new UsageCounts();

  /** In the order of the holders' turns. */
  private final Map<String, Deque<Entry<?>>> lines = new LinkedHashMap<>();

  /** These have a place. One thread begins them all, so work that ends at once cannot recurse. */
  private final Deque<Entry<?>> ready = new ArrayDeque<>();

  private boolean isBeginning;
  private int waiting;

  /**
   * Creates an empty queue.
   *
   * @param name of the work, in the plural
   * @param waitingMax may be 0
   */
  public FairQueue(String name, int placesMax, int waitingMax) {
    this.refusal =
        "too many %s: a node runs %s at once and lets %s wait, and each caller has a share of that"
            .formatted(name, placesMax, waitingMax);
    this.placesMax = placesMax;
    this.waitingMax = waitingMax;
  }

  /** As below, for work whose caller does not go away. */
  public <T> Future<T> run(String holder, Supplier<Future<T>> work) {
    return run(holder, () -> true, work);
  }

  /**
   * Runs work when its turn has come. It keeps its place until it completes, even if its caller has
   * gone by then. Fails with {@link FullException} if it is not run.
   *
   * @param isAwaited asked when the turn comes
   */
  public <T> Future<T> run(String holder, BooleanSupplier isAwaited, Supplier<Future<T>> work) {
    Entry<T> entry = new Entry<>(holder, isAwaited, work, Promise.promise());
    if (takePlace(holder)) {
      begin(entry);
    } else {
      Entry<?> lost = await(entry);
      if (lost != null) {
        lost.result.fail(new FullException(refusal));
      }
      beginReady();
    }
    return entry.result.future();
  }

  private synchronized boolean takePlace(String holder) {
    boolean hasRoom = hasRoom(holder);
    places.add(holder, hasRoom ? 1 : 0);
    return hasRoom;
  }

  private boolean hasRoom(String holder) {
    return places.allows(holder, MULTIPLE, placesMax - places.total());
  }

  /** Returns the entry that no longer fits, if any. */
  private synchronized @Nullable Entry<?> await(Entry<?> entry) {
    lines.computeIfAbsent(entry.holder, first -> new ArrayDeque<>()).add(entry);
    waiting++;
    givePlaces();
    if (waiting <= waitingMax) {
      return null;
    }
    Deque<Entry<?>> longest = Collections.max(lines.values(), Comparator.comparingInt(Deque::size));
    Entry<?> lost = longest.removeLast();
    waiting--;
    if (longest.isEmpty()) {
      lines.remove(lost.holder);
    }
    return lost;
  }

  private void givePlaces() {
    while (waiting > 0 && places.total() < placesMax) {
      String holder = Collections.min(lines.keySet(), Comparator.comparingLong(places::of));
      if (!takePlace(holder)) {
        return;
      }
      Deque<Entry<?>> line = Objects.requireNonNull(lines.remove(holder));
      ready.add(line.remove());
      waiting--;
      if (!line.isEmpty()) {
        lines.put(holder, line);
      }
    }
  }

  private <T> void begin(Entry<T> entry) {
    Future.succeededFuture()
        .compose(turn ->
            entry.isAwaited.getAsBoolean()
                ? entry.work.get()
                : Future.<T>failedFuture(new FullException(refusal)))
        .andThen(done -> release(entry.holder))
        .onComplete(entry.result);
  }

  private void release(String holder) {
    synchronized (this) {
      places.add(holder, -1);
      givePlaces();
    }
    beginReady();
  }

  private void beginReady() {
    for (Entry<?> next = nextReady(true); next != null; next = nextReady(false)) {
      begin(next);
    }
  }

  private synchronized @Nullable Entry<?> nextReady(boolean isFirst) {
    if (isFirst && isBeginning) {
      return null;
    }
    isBeginning = !ready.isEmpty();
    return ready.poll();
  }
}
