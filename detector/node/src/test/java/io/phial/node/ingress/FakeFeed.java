package io.phial.node.ingress;

import io.phial.node.events.StatusFeed;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A status feed backed by a map. Every update is a verdict change. */
public final class FakeFeed implements StatusFeed {
  private final TreeMap<String, Status> present = new TreeMap<>();
  private final List<Status> changes = new ArrayList<>();

  /** Sets a client's verdict. */
  public void set(String id, String verdict) {
    synchronized (this) {
      Status status = new Status(id, verdict, 0, "set", false);
      present.put(id, status);
      changes.add(status);
    }
  }

  private Future<Statuses> answer(Stream<Status> statuses) {
    return Future.succeededFuture(new Statuses(statuses.toList(), true));
  }

  @Override
  public synchronized long position() {
    return changes.size();
  }

  @Override
  public synchronized Changes read(long from, int max) {
    int begin = (int) from;
    int end = Math.min(changes.size(), begin + max);
    return new Changes(List.copyOf(changes.subList(begin, end)), end);
  }

  @Override
  public synchronized Future<Statuses> page(String after, int limit) {
    return answer(present.tailMap(after, false).values().stream().limit(limit));
  }

  @Override
  public Future<Statuses> dead(String after, int limit) {
    return Future.failedFuture("no protocol asks for this");
  }
}
