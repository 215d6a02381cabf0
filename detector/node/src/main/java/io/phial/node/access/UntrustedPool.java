package io.phial.node.access;

import io.micrometer.core.instrument.Counter;
import io.netty.channel.EventLoop;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Bounds the memory, files and time that one protocol spends on connections that have shown no
 * right yet. Confined to their event loop.
 *
 * <p>There is no limit per address, because a whole fleet may sit behind one. Instead, addresses
 * take turns at being read, and the address with the most connections loses one when room is short.
 * Time spent on a connection that proves its right is refunded, so good clients are not slowed.
 */
final class UntrustedPool {
  // A quarter of the event loop, in slices of at most 25 ms.
  private static final long NANOS_PER_SECOND = 250_000_000;
  private static final long SLICE_NANOS = 25_000_000;
  private static final long PAUSE_MILLIS = 2;

  private final long bytesMax;
  private final int connectionsMax;
  private final Counter expelled;
  private final Allowance time = new Allowance(SLICE_NANOS, NANOS_PER_SECOND, System.nanoTime());
  private final Map<String, NavigableSet<UntrustedConnection>> bySource = new HashMap<>();
  private final NavigableSet<NavigableSet<UntrustedConnection>> largestFirst =
      new TreeSet<>(
          Comparator.<NavigableSet<UntrustedConnection>>comparingInt(group -> -group.size())
              .thenComparingLong(group -> group.first().number));
  // Connections with unread input, in the order in which their addresses get a turn.
  private final Map<String, NavigableSet<UntrustedConnection>> waiting = new LinkedHashMap<>();
  private long added;
  private long bytes;
  private int size;
  private boolean isServing;

  UntrustedPool(int connectionsMax, long bytesMax, Counter expelled) {
    this.connectionsMax = connectionsMax;
    this.bytesMax = bytesMax;
    this.expelled = expelled;
  }

  /** Returns the number of connections that can be evicted. */
  int size() {
    return size;
  }

  void add(UntrustedConnection connection, int weightBytes) {
    connection.number = added++;
    size++;
    regroup(connection.source, group -> group.add(connection));
    grow(connection, weightBytes);
  }

  void grow(UntrustedConnection connection, int moreBytes) {
    connection.weightBytes += moreBytes;
    bytes += moreBytes;
  }

  /** Stops counting a connection's memory and exempts it from eviction. */
  void exempt(UntrustedConnection connection) {
    if (connection.weightBytes > 0) {
      size--;
      regroup(connection.source, group -> group.remove(connection));
      grow(connection, -connection.weightBytes);
    }
  }

  void remove(UntrustedConnection connection) {
    exempt(connection);
    var group = waiting.get(connection.source);
    if (group != null && group.remove(connection) && group.isEmpty()) {
      waiting.remove(connection.source);
    }
  }

  private void regroup(String source, Consumer<NavigableSet<UntrustedConnection>> change) {
    var group = bySource.computeIfAbsent(source, key -> oldestFirst());
    if (!group.isEmpty()) {
      largestFirst.remove(group);
    }
    change.accept(group);
    if (group.isEmpty()) {
      bySource.remove(source);
    } else {
      largestFirst.add(group);
    }
  }

  private static NavigableSet<UntrustedConnection> oldestFirst() {
    return new TreeSet<>(Comparator.comparingLong(connection -> connection.number));
  }

  /** Evicts connections until the rest fit. */
  void trim() {
    while (size > connectionsMax || bytes > bytesMax) {
      var group = largestFirst.first();
      // If a storm always evicted the oldest, no handshake would ever finish.
      expel(group.first().isInProgress() ? group.last() : group.first());
    }
  }

  void expel(UntrustedConnection connection) {
    expelled.increment();
    remove(connection);
    connection.reset();
  }

  /** Delivers a connection's input now, or when its address has a turn. */
  void enqueue(UntrustedConnection connection, EventLoop loop) {
    waiting.computeIfAbsent(connection.source, key -> oldestFirst()).add(connection);
    if (!isServing) {
      serve(loop);
    }
  }

  private void serve(EventLoop loop) {
    isServing = true;
    long beganNanos = System.nanoTime();
    long nowNanos = beganNanos;
    try {
      while (!waiting.isEmpty() && time.left(nowNanos) > 0 && nowNanos - beganNanos < SLICE_NANOS) {
        UntrustedConnection next = next();
        if (next.isStale() && waiting.containsKey(next.source)) {
          expel(next);
        } else {
          next.deliver();
        }
        // The cap keeps class loading or a pause of the JVM from blocking newcomers for long.
        long spentNanos = Math.min(SLICE_NANOS, System.nanoTime() - nowNanos);
        time.spend((double) spentNanos);
        next.spentNanos += spentNanos;
        next.proceed();
        nowNanos = System.nanoTime();
      }
    } finally {
      isServing = !waiting.isEmpty();
      if (isServing) {
        var unused = loop.schedule(() -> serve(loop), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
  }

  private UntrustedConnection next() {
    String source = waiting.keySet().iterator().next();
    var group = waiting.remove(source);
    UntrustedConnection oldest = group.pollFirst();
    if (!group.isEmpty()) {
      waiting.put(source, group);
    }
    return oldest;
  }

  void refund(UntrustedConnection connection) {
    time.spend((double) -connection.spentNanos);
  }
}
