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
 * The last known members of the groups that were asked for, and what is said of the program itself:
 * renewed once a poll interval while somebody asks, and else often enough to have something to
 * answer when the nodes are away. When the nodes are away the last knowledge stays, marked stale
 * from the first answer on: whoever asks for knowledge older than {@value #FRESH_MILLIS} ms waits
 * {@value #PATIENCE_MILLIS} ms for a node to renew it, once, and not at all while none answers.
 * Thread-safe.
 *
 * <p>Bounds: {@value #GROUPS_MAX} groups; the one not asked for longest makes room. However often
 * it is asked, a group costs the nodes one question at a time, each {@value #FRESH_MILLIS} ms after
 * the last answer or later.
 */
final class GroupCache {
  static final int GROUPS_MAX = 16;

  /** Knowledge up to this age is handed out as it is. */
  static final long FRESH_MILLIS = 250;

  static final long PATIENCE_MILLIS = 250;
  private static final long FIRST_PATIENCE_MILLIS = 5000;
  private static final long FORGET_NANOS = 300_000_000_000L;

  /** Who asked so lately is going to ask again. */
  private static final long BUSY_NANOS = 10_000_000_000L;

  /** Between two renewals of what nobody asks for. */
  private static final long IDLE_NANOS = 30_000_000_000L;

  /** The same while the nodes do not list the program: it may just have come. */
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

    /** When somebody wanted to know last. */
    long askedNanos;

    /** When the last question to the nodes ended. */
    long triedNanos;

    @Nullable GroupSnapshot last;

    /** A question to the nodes is under way or about to be. */
    boolean asking;

    /** The last question was not answered, or not in time. */
    boolean away;

    /** Nobody has asked yet, and the nodes are to be asked soon. */
    Entry(Question question, long nowNanos) {
      this.question = question;
      this.askedNanos = nowNanos - BUSY_NANOS;
      this.triedNanos = nowNanos - IDLE_NANOS;
    }
  }

  /**
   * What is known of a group.
   *
   * @param group the last answer
   * @param ageNanos since then
   * @param stale the nodes are away: none has confirmed this when asked
   */
  record Known(GroupSnapshot group, long ageNanos, boolean stale) {}

  /**
   * Creates it.
   *
   * @param own the group that is never forgotten
   * @param id the program's own
   * @param pollNanos the time between two calls of {@link #poll}
   * @param asker one thread, on which nodes are asked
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
   * What a node says now, or said last; waits as described above.
   *
   * @return null when no node has ever answered for it
   */
  synchronized @Nullable Known of(String group) throws InterruptedException {
    Entry entry = entry(group);
    return renewed(entry, entry.last == null ? FIRST_PATIENCE_MILLIS : PATIENCE_MILLIS);
  }

  /**
   * What a node says now, or said last, of the program itself; waits for {@value #PATIENCE_MILLIS}
   * ms at most.
   *
   * @return null when no node has ever answered; without a member when they do not know it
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

  /** What a node said last of the program itself; never waits, and has no node asked. */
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

  /** That nobody answered long ago says nothing about now. */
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

  /** Has the nodes asked for all that is due. Call once a poll interval. */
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
    // In a large group it may never be among those listed.
    boolean unlisted =
        mayListIt
            && (last == null
                || (last.of(id) == null && last.peers().size() < NodeApiClient.PEERS_MAX));
    return now - entry.askedNanos < BUSY_NANOS
        || now - entry.triedNanos >= (unlisted ? UNLISTED_NANOS : IDLE_NANOS);
  }

  // On the asker's thread alone, and without the lock: it may take seconds.
  private void renew(Entry entry) {
    GroupSnapshot answer = null;
    try {
      answer = entry.question.ask();
    } catch (IOException e) {
      // The last knowledge stays, and is marked.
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
