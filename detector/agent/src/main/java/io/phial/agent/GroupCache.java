package io.phial.agent;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches the members of requested groups and the program's own verdict. Entries are refreshed every
 * poll interval while in use, and less often otherwise. Thread-safe.
 *
 * <p>If an entry is older than {@value #FRESH_MILLIS} ms, a caller waits up to {@value
 * #PATIENCE_MILLIS} ms for a refresh. If that fails, callers get the entry marked stale, without
 * waiting, until a node answers.
 *
 * <p>Holds {@value #GROUPS_MAX} groups and evicts the least recently used. Each group has at most
 * one query in flight. Callers trigger no query while the entry is fresh.
 */
final class GroupCache {
  static final int GROUPS_MAX = 16;

  /** Entries up to this age are served without a refresh. */
  static final long FRESH_MILLIS = 250;

  static final long PATIENCE_MILLIS = 250;
  private static final long FIRST_PATIENCE_MILLIS = 5000;
  private static final long FORGET_NANOS = 300_000_000_000L;

  /** An entry requested within this time counts as in use. */
  private static final long BUSY_NANOS = 10_000_000_000L;

  /** The refresh interval for unused entries. */
  private static final long IDLE_NANOS = 30_000_000_000L;

  /** The refresh interval while the program is not listed, as it may just have started. */
  private static final long UNLISTED_NANOS = 3_000_000_000L;

  private final NodeApiClient nodes;
  private final String own;
  private final String id;
  private final long lateNanos;
  private final LongSupplier clock;
  private final Executor asker;
  private final Map<String, Entry> groups = new LinkedHashMap<>(16, 0.75f, true);
  private final Entry self;
  private final Entry ownGroup;

  /** Asks the nodes. */
  @FunctionalInterface
  private interface Question {
    GroupSnapshot ask() throws IOException;
  }

  private static final class Entry {
    final Question question;

    /** When a caller last requested the entry. */
    long askedNanos;

    /** When the last query finished. */
    long triedNanos;

    @Nullable GroupSnapshot last;

    /** A query is queued or in flight. */
    boolean asking;

    /** The last query failed or timed out. */
    boolean away;

    /** Creates an unused entry that is due for a refresh. */
    Entry(Question question, long nowNanos) {
      this.question = question;
      this.askedNanos = nowNanos - BUSY_NANOS;
      this.triedNanos = nowNanos - IDLE_NANOS;
    }
  }

  /**
   * A cached result.
   *
   * @param group the last answer
   * @param ageNanos the age of that answer
   * @param stale true if no node has confirmed it in time
   */
  record Known(GroupSnapshot group, long ageNanos, boolean stale) {}

  /**
   * Creates the cache.
   *
   * @param own the program's group, which is never evicted
   * @param id the program's id
   * @param pollNanos the time between two calls of {@link #poll}
   * @param asker a single-threaded executor for queries
   */
  GroupCache(
      NodeApiClient nodes,
      String own,
      String id,
      long pollNanos,
      LongSupplier clock,
      Executor asker) {
    this.nodes = nodes;
    this.own = own;
    this.id = id;
    this.lateNanos = pollNanos + TimeUnit.MILLISECONDS.toNanos(FRESH_MILLIS);
    this.clock = clock;
    this.asker = asker;
    this.self = new Entry(() -> nodes.askFor(id), clock.getAsLong());
    this.ownGroup = entry(own);
  }

  private synchronized Entry entry(String group) {
    Entry entry = groups.get(group);
    if (entry == null) {
      if (groups.size() >= GROUPS_MAX) {
        groups.keySet().stream().filter(g -> !g.equals(own)).findFirst().ifPresent(groups::remove);
      }
      entry = new Entry(() -> nodes.ask(group), clock.getAsLong());
      groups.put(group, entry);
    }
    return entry;
  }

  /**
   * Returns a group, waiting briefly for a refresh if needed.
   *
   * @return null when no node has ever answered for it
   */
  synchronized @Nullable Known of(String group) throws InterruptedException {
    Entry entry = entry(group);
    return renewed(entry, entry.last == null ? FIRST_PATIENCE_MILLIS : PATIENCE_MILLIS);
  }

  /**
   * Returns the program's own entry, waiting at most {@value #PATIENCE_MILLIS} ms for a refresh.
   *
   * @return null if no node has ever answered; an empty group if the program is unknown
   */
  synchronized @Nullable Known self() throws InterruptedException {
    return renewed(self, PATIENCE_MILLIS);
  }

  private @Nullable Known renewed(Entry entry, long patienceMillis) throws InterruptedException {
    entry.askedNanos = clock.getAsLong();
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMillis);
    while (!isFresh(entry) && !isAway(entry)) {
      request(entry);
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (left <= 0) {
        entry.away = true;
        break;
      }
      wait(left);
    }
    return known(entry);
  }

  /** Returns the program's cached entry without waiting or querying a node. */
  synchronized @Nullable Known lastOfSelf() {
    return known(self);
  }

  private @Nullable Known known(Entry entry) {
    GroupSnapshot last = entry.last;
    if (last == null) {
      return null;
    }
    long age = clock.getAsLong() - last.atNanos();
    return new Known(last, age, !isFresh(entry) && (isAway(entry) || age > lateNanos));
  }

  /** Only a recent failure suggests that the nodes are still unreachable. */
  private boolean isAway(Entry entry) {
    return entry.away && (entry.asking || clock.getAsLong() - entry.triedNanos <= lateNanos);
  }

  private boolean isFresh(Entry entry) {
    GroupSnapshot last = entry.last;
    return last != null
        && clock.getAsLong() - last.atNanos() <= TimeUnit.MILLISECONDS.toNanos(FRESH_MILLIS);
  }

  private void request(Entry entry) {
    if (!entry.asking) {
      entry.asking = true;
      asker.execute(() -> renew(entry));
    }
  }

  /** Starts all refreshes that are due. Call once per poll interval. */
  synchronized void poll() {
    long now = clock.getAsLong();
    groups
        .entrySet()
        .removeIf(
            group ->
                !group.getKey().equals(own) && now - group.getValue().askedNanos > FORGET_NANOS);
    Stream.concat(Stream.of(self), groups.values().stream())
        .filter(entry -> isDue(entry, now))
        .forEach(this::request);
  }

  private boolean isDue(Entry entry, long now) {
    GroupSnapshot last = entry.last;
    boolean mayListIt = entry == self || entry == ownGroup;
    // A truncated list may never include the program.
    boolean unlisted =
        mayListIt
            && (last == null
                || (last.of(id) == null && last.peers().size() < NodeApiClient.PEERS_MAX));
    return now - entry.askedNanos < BUSY_NANOS
        || now - entry.triedNanos >= (unlisted ? UNLISTED_NANOS : IDLE_NANOS);
  }

  // Runs on the query thread without the lock, because it may take seconds.
  private void renew(Entry entry) {
    GroupSnapshot answer = null;
    try {
      answer = entry.question.ask();
    } catch (IOException e) {
      // Keep the cached entry. It will be marked stale.
      answer = null;
    } finally {
      take(entry, answer);
    }
  }

  private synchronized void take(Entry entry, @Nullable GroupSnapshot answer) {
    entry.asking = false;
    entry.away = answer == null;
    entry.triedNanos = clock.getAsLong();
    if (answer != null) {
      entry.last = answer;
    }
    notifyAll();
  }
}
