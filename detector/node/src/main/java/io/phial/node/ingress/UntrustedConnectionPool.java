package io.phial.node.ingress;

import io.micrometer.core.instrument.Counter;
import io.netty.channel.EventLoop;
import io.phial.common.TokenBucket;
import io.phial.common.UsageCounts;
import io.phial.node.sockets.AdmissionBacklog;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory, files and time that one protocol spends on connections that have shown no
 * right yet. Confined to their event loop.
 *
 * <p>There is no limit per address, because a whole fleet may sit behind one. Instead, addresses
 * take turns at being read, and the address that holds the most loses a connection when room is
 * short. Time spent on a connection that proves its right is refunded, so good clients are not
 * slowed. When a flood has used up the shared time, an address that has wasted none can still go on
 * credit.
 *
 * <p>The loop reads all its sockets between two slices. Established connections therefore wait for
 * one slice at most, and an overload queues here, where the pool can drop what has become useless.
 */
final class UntrustedConnectionPool {
  // A quarter of the event loop, in slices of at most 25 ms.
  private static final long NANOS_PER_SECOND = 250_000_000;
  private static final long SLICE_NANOS = 25_000_000;
  private static final long PAUSE_MILLIS = 2;
  // The credit of one address, and how far all addresses together may overdraw the shared time.
  private static final long CREDIT_NANOS = 50_000_000;
  private static final long CREDIT_NANOS_PER_SECOND = 10_000_000;
  private static final long OVERDRAFT_NANOS = 100_000_000;
  private static final int CREDITS_MAX = 4_096;
  private static final long PROOF_NANOS = 10_000_000_000L;
  // Beyond this much time without a proof, plus a multiple of that with one, the input is junk.
  private static final long UNPROVEN_NANOS_MAX = 1_000_000_000L;
  private static final int UNPROVEN_MULTIPLE = 3;
  // Enough for a TLS handshake and a token of ordinary length.
  private static final int OPENING_TURNS = 6;

  private final long bytesMax;
  private final LongSupplier connectionsMax;
  private final Counter expelled;
  private final AdmissionBacklog backlog;
  private final TokenBucket time = new TokenBucket(SLICE_NANOS, NANOS_PER_SECOND);
  private final Map<String, NavigableSet<UntrustedConnection>> bySource = new HashMap<>();
  private final NavigableSet<NavigableSet<UntrustedConnection>> largestFirst =
      new TreeSet<>(
          Comparator.<NavigableSet<UntrustedConnection>>comparingInt(group -> -group.size())
              .thenComparingLong(group -> group.first().number));
  // Connections with unread input, in the order in which their addresses get a turn.
  private final Map<String, NavigableSet<UntrustedConnection>> waiting = new LinkedHashMap<>();
  private final Function<String, TokenBucket> credits =
      TokenBucket.perKey(CREDITS_MAX, CREDIT_NANOS, CREDIT_NANOS_PER_SECOND);
  private final UsageCounts bytes = new UsageCounts();

  /** When each address last proved a right, for those that did within {@link #PROOF_NANOS}. */
  private final Map<String, Long> provedNanos = new HashMap<>();

  // The time that was spent lately, and the part that was refunded. Both fade within PROOF_NANOS.
  private double recentNanos;
  private double provenNanos;
  private long fadedNanos = System.nanoTime();

  private long added;
  private int size;
  private boolean isServing;

  UntrustedConnectionPool(
      LongSupplier connectionsMax, long bytesMax, Counter expelled, AdmissionBacklog backlog) {
    this.backlog = backlog;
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
    connection.placeInQueue = connection.number;
    size++;
    regroup(connection.source, group -> group.add(connection));
    grow(connection, weightBytes);
  }

  void grow(UntrustedConnection connection, int moreBytes) {
    connection.weightBytes += moreBytes;
    bytes.add(connection.source, moreBytes);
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
    long sizeMax = connectionsMax.getAsLong();
    while (size > sizeMax || bytes.total() > bytesMax) {
      var group = size > sizeMax ? largestFirst.first() : bySource.get(bytes.largest());
      // If a burst always evicted the oldest, no handshake would ever finish.
      expel(Objects.requireNonNull(group).first().isInProgress() ? group.last() : group.first());
    }
  }

  void expel(UntrustedConnection connection) {
    expelled.increment();
    remove(connection);
    connection.reset();
  }

  /** Delivers a connection's input when its address has a turn. */
  void enqueue(UntrustedConnection connection, EventLoop loop) {
    waiting
        .computeIfAbsent(
            connection.source,
            key -> new TreeSet<>(Comparator.comparingLong(one -> one.placeInQueue)))
        .add(connection);
    if (!isServing) {
      backlog.report(this, waiting.size());
      serveAfter(0, loop);
    }
  }

  /** Unlike a plain task, a timer runs at most once between two polls of the sockets. */
  private void serveAfter(long millis, EventLoop loop) {
    isServing = true;
    var _ = loop.schedule(() -> serve(loop), millis, TimeUnit.MILLISECONDS);
  }

  private void serve(EventLoop loop) {
    long beganNanos = System.nanoTime();
    long nowNanos = beganNanos;
    try {
      while (nowNanos - beganNanos < SLICE_NANOS) {
        UntrustedConnection next = next(nowNanos);
        if (next == null) {
          break;
        }
        if (next.isStale() && waiting.containsKey(next.source)) {
          expel(next);
        } else {
          next.deliver();
        }
        // The cap keeps class loading or a pause of the JVM from blocking newcomers for long.
        long spentNanos = Math.min(CREDIT_NANOS, System.nanoTime() - nowNanos);
        time.spend((double) spentNanos);
        TokenBucket credit = credits.apply(next.source);
        if (credit.left(nowNanos) > -CREDIT_NANOS) {
          credit.spend((double) spentNanos);
        }
        next.spentNanos += spentNanos;
        recentNanos += (double) spentNanos;
        next.proceed();
        trim();
        nowNanos = System.nanoTime();
      }
    } finally {
      isServing = false;
      backlog.report(this, isKeepingClientsWaiting(nowNanos) ? waiting.size() : 0);
      if (!waiting.isEmpty()) {
        serveAfter(PAUSE_MILLIS, loop);
      }
    }
  }

  /**
   * A backlog holds verdicts. So an address that only wastes our time must not count as one, and
   * neither must many addresses that waste most of it together.
   */
  private boolean isKeepingClientsWaiting(long nowNanos) {
    provedNanos.values().removeIf(nanos -> nowNanos - nanos > PROOF_NANOS);
    double left = Math.exp((double) (fadedNanos - nowNanos) / PROOF_NANOS);
    fadedNanos = nowNanos;
    recentNanos *= left;
    provenNanos *= left;
    if (recentNanos - provenNanos > UNPROVEN_NANOS_MAX + UNPROVEN_MULTIPLE * provenNanos) {
      return false;
    }
    return waiting.keySet().stream()
        .anyMatch(source ->
            provedNanos.containsKey(source)
                || credits.apply(source).left(nowNanos) > CREDIT_NANOS / 2);
  }

  private @Nullable UntrustedConnection next(long nowNanos) {
    double shared = time.left(nowNanos);
    for (var group : waiting.values()) {
      UntrustedConnection first = group.first();
      // Only a finished handshake is refunded, so finishing one goes before starting another.
      long extra = first.turns > 0 && first.turns < OPENING_TURNS ? CREDIT_NANOS : 0;
      if (shared > 0
          || (shared + OVERDRAFT_NANOS + extra > 0
              && credits.apply(first.source).left(nowNanos) + extra > 0)) {
        return takeTurn(first.source);
      }
    }
    return null;
  }

  private UntrustedConnection takeTurn(String source) {
    var group = waiting.remove(source);
    UntrustedConnection oldest = Objects.requireNonNull(group).pollFirst();
    if (!group.isEmpty()) {
      waiting.put(source, group);
    }
    if (++oldest.turns >= OPENING_TURNS) {
      // Otherwise a few old connections could take every turn of their address.
      oldest.placeInQueue = added++;
    }
    return oldest;
  }

  void refund(UntrustedConnection connection) {
    if (provedNanos.size() < CREDITS_MAX) {
      provedNanos.put(connection.source, System.nanoTime());
    }
    provenNanos += (double) connection.spentNanos;
    time.spend((double) -connection.spentNanos);
    credits.apply(connection.source).spend((double) -connection.spentNanos);
  }
}
