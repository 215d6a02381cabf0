package io.phial.node.access;

import io.phial.core.wire.ClientIds;
import io.phial.node.events.StatusFeed;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A status feed backed by a map. Every update is a verdict change. */
public final class FakeFeed implements StatusFeed {
  private final TreeMap<String, Status> present = new TreeMap<>();
  private final List<Status> changes = new ArrayList<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private int forgotten;
  private boolean isPartial;
  private int asked;

  /** Whether the node reports that it is ready. */
  public volatile boolean isReady = true;

  /** Sets a client's verdict. */
  public void set(String id, String verdict) {
    synchronized (this) {
      Status status = new Status(id, verdict, 1, 0, "set");
      present.put(id, status);
      changes.add(status);
    }
    listeners.forEach(Runnable::run);
  }

  /** Discards all changes, so that lagging readers miss them. */
  public synchronized void forget() {
    forgotten = changes.size();
  }

  /** Simulates unresponsive nodes. Clients then appear only in changes, not in queries. */
  public synchronized void partial(boolean value) {
    isPartial = value;
  }

  /** Returns the number of queries so far. */
  public synchronized int asked() {
    return asked;
  }

  private Future<Present> answer(Stream<Status> statuses) {
    asked++;
    return Future.succeededFuture(
        new Present(isPartial ? List.of() : statuses.toList(), !isPartial));
  }

  public int listeners() {
    return listeners.size();
  }

  @Override
  public synchronized long position() {
    return changes.size();
  }

  @Override
  public synchronized Changes read(long from, int max) {
    int begin = (int) Math.max(from, forgotten);
    int end = Math.min(changes.size(), begin + max);
    return new Changes(begin - from, List.copyOf(changes.subList(begin, end)), end);
  }

  @Override
  public Subscription subscribe(Runnable wake) {
    listeners.add(wake);
    return () -> listeners.remove(wake);
  }

  @Override
  public synchronized Future<Present> page(String after, int limit) {
    return answer(present.tailMap(after, false).values().stream().limit(limit));
  }

  @Override
  public synchronized Future<Present> alive(String prefix) {
    return answer(
        present.values().stream()
            .filter(
                status ->
                    ClientIds.hasPrefix(status.id(), prefix) && status.verdict().equals("ALIVE"))
            .limit(1));
  }

  @Override
  public synchronized Future<Present> one(String id) {
    return answer(Stream.ofNullable(present.get(id)));
  }

  @Override
  public StatusFeed within(List<String> prefixes) {
    return this;
  }

  @Override
  public Future<Boolean> ready() {
    return Future.succeededFuture(isReady);
  }

  @Override
  public synchronized Future<Present> first(String prefix) {
    return answer(
        present.values().stream()
            .filter(status -> ClientIds.hasPrefix(status.id(), prefix))
            .limit(1));
  }
}
