package io.phial.node.events;

import static io.phial.node.events.LogMark.AWAITED;

import io.phial.core.LruMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This node's deduplicated copy of the newest part of the event log. Events logged before the node
 * started come first, in log order. Later events follow in arrival order, usually before they reach
 * the log. Any number of readers can read at their own pace.
 *
 * <p>A reader that falls behind by more than the capacity learns how many events it missed. Events
 * that the log lost appear as gaps. The journal is empty until the log has been read once.
 * Thread-safe; no call blocks for longer than it takes to copy a page.
 */
/*
 * The id 17-5d0c81f2-3k9x2a7b-1z141z9 holds a log place (from 1), the checksum of that entry's key,
 * a journal id and a position in that journal. Its reader has seen the log up to entry 17. The same
 * journal resumes at the exact position. Another journal resumes at the first event that follows
 * entry 17 or is not logged yet, so a reader that switches nodes may get duplicates but misses
 * nothing. The checksum detects a log reset. The place comes from the second-to-last read, which
 * all nodes have reached by now. While that place is 0, the checksum is that of the first event.
 */
public final class EventJournal {
  /** The position of the first event after the initial read of the log. */
  public static final long FIRST = 1L << 32;

  private static final Pattern ID =
      Pattern.compile("([0-9]{1,18})-([0-9a-f]{8})(?:-([0-9a-z]{1,10})-([0-9a-z]{1,12}))?");
  private static final int RADIX = Character.MAX_RADIX;
  private static final int NODES_MAX = 4_096;

  /** An event that has not reached the log after this long is considered lost. */
  private static final long AWAITED_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  private final @Nullable JournalItem[] ring;
  private final String life = Long.toString(ThreadLocalRandom.current().nextLong() >>> 16, RADIX);
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** Events received before the initial read of the log. They follow its entries. */
  private final ArrayDeque<VerdictEvent> early = new ArrayDeque<>();

  /** Events that the log does not have yet, the oldest first. */
  private final Map<EventOrigin, JournalItem> awaited = new LinkedHashMap<>();

  /** The latest log entries about nodes. Journals differ in which they drop as duplicates. */
  private final ArrayDeque<LogMark> nodeEntries = new ArrayDeque<>();

  /** The latest verdict about each node. */
  private final Map<String, String> nodes = new LruMap<>(NODES_MAX);

  /** When the newest event in the ring was decided, for each client. */
  private final Map<String, Long> newestEpochMillis = new HashMap<>();

  /** Total items added. The newest has this index minus 1. */
  private long count;

  /** Total events added, including those in gaps. */
  private long position;

  private volatile boolean loaded;
  private LogMark newest = LogMark.NONE;
  private LogMark atLastReading = LogMark.NONE;
  private LogMark complete = LogMark.NONE;

  /** Stands for the start of the log in ids. Its checksum tells this log from a later one. */
  private LogMark beginning = LogMark.NONE;

  private long readNanos;
  private long awaitedSinceNanos;
  private long awaitedBelow;

  /** A handle that removes its listener when closed. */
  @FunctionalInterface
  public interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Where a reader resumes.
   *
   * @param position the first position to read
   * @param missed events lost before that position, or {@link #UNKNOWN}
   */
  public record Start(long position, long missed) {
    /** The id has expired or belongs to another log. */
    public static final long UNKNOWN = -1;
  }

  /**
   * An event or a gap.
   *
   * @param id the reader may resume after it; empty for a gap
   * @param event null for a gap
   * @param missed events lost in a gap; 0 for an event
   * @param late true if a newer event from the same node or about the same client came first
   */
  public record Item(String id, @Nullable VerdictEvent event, long missed, boolean late) {}

  /**
   * The result of a read.
   *
   * @param missed events overwritten before they were read
   * @param items empty when there is nothing new
   * @param next the position of the next read
   */
  public record Page(long missed, List<Item> items, long next) {}

  /**
   * Creates an empty journal.
   *
   * @param capacity events and gaps kept, 1 or more
   */
  public EventJournal(int capacity) {
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity must be at least 1, was " + capacity);
    }
    this.ring = new JournalItem[capacity];
  }

  /** Returns how many events and gaps are kept. */
  public int capacity() {
    return ring.length;
  }

  /** Adds a new event that has not reached the log yet. */
  public void tell(VerdictEvent event) {
    synchronized (this) {
      if (loaded) {
        keepAwaited(event);
      } else {
        early.add(event);
        if (early.size() > ring.length) {
          early.remove();
        }
      }
    }
    listeners.forEach(Runnable::run);
  }

  private void keepAwaited(VerdictEvent event) {
    if (!repeats(event)) {
      JournalItem kept =
          new JournalItem(complete, LogMark.awaited(originOf(event)), event, 0, false);
      keep(kept, 1);
      await(originOf(event), kept);
    }
  }

  private void await(EventOrigin key, JournalItem kept) {
    awaited.put(key, kept);
    if (awaited.size() > ring.length) {
      awaited.remove(awaited.keySet().iterator().next());
    }
  }

  /** Detects duplicate node verdicts: every node observes a change, and one also logs it. */
  private boolean repeats(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE
        && event.to().equals(nodes.put(event.id(), event.to()));
  }

  private static EventOrigin originOf(VerdictEvent event) {
    return Objects.requireNonNull(event.origin(), "origin");
  }

  /**
   * Adds a log entry that the journal does not have yet.
   *
   * @param logPosition its position in the log, from 0
   * @param late true if newer events from the same node came first
   * @return false for a node verdict that is a duplicate or may be stale
   */
  public boolean append(long logPosition, VerdictEvent event, boolean late) {
    synchronized (this) {
      if (isBehindSight(event) || repeats(event)) {
        return false;
      }
      newest = LogMark.of(logPosition, originOf(event));
      keep(
          new JournalItem(loaded ? complete : newest, newest, event, 0, late || isOvertaken(event)),
          1);
    }
    listeners.forEach(Runnable::run);
    return true;
  }

  /** Whether the journal has a change of the same node that the log does not have yet. */
  private boolean isBehindSight(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE
        && awaited.values().stream().anyMatch(kept -> kept.isSightOf(event.id()));
  }

  /** Compares times, because the client may have moved to a node with other sequence numbers. */
  private boolean isOvertaken(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.CLIENT
        && event.atEpochMillis() < newestEpochMillis.getOrDefault(event.id(), Long.MIN_VALUE);
  }

  /**
   * Records the log position of an event that is already in the journal.
   *
   * @return false if the event is not here or already has a position
   */
  public synchronized boolean place(long logPosition, VerdictEvent event) {
    noteBeginning(originOf(event));
    JournalItem told = awaited.remove(originOf(event));
    if (told == null && event.kind() == VerdictEvent.Kind.NODE) {
      told = sightOf(event);
      nodeEntries.add(LogMark.of(logPosition, originOf(event)));
      if (nodeEntries.size() > NODES_MAX) {
        nodeEntries.remove();
      }
    }
    if (told == null) {
      return false;
    }
    newest = LogMark.of(logPosition, originOf(event));
    told.entry = newest;
    told.event = event;
    return true;
  }

  /** Finds this node's own observation of the same change, which then adopts the log's key. */
  private @Nullable JournalItem sightOf(VerdictEvent event) {
    for (Map.Entry<EventOrigin, JournalItem> entry : awaited.entrySet()) {
      VerdictEvent told = entry.getValue().event;
      if (told != null && entry.getValue().isSightOf(event.id()) && told.to().equals(event.to())) {
        return awaited.remove(entry.getKey());
      }
    }
    return null;
  }

  /**
   * Appends a gap: events that the log dropped before anyone could read them here.
   *
   * @param logPosition the position in the log of the entry that follows the gap
   * @param missed how many, 1 or more
   */
  public void appendGap(long logPosition, long missed) {
    synchronized (this) {
      keep(new JournalItem(complete, new LogMark(logPosition + 1, 0), null, missed, false), missed);
    }
    listeners.forEach(Runnable::run);
  }

  /** Returns the events about clients that these nodes decided and the log lacks, oldest first. */
  synchronized List<VerdictEvent> awaitedFrom(Predicate<String> isJudge) {
    return awaited.entrySet().stream()
        .filter(entry -> isJudge.test(entry.getKey().judge()))
        .flatMap(entry -> Stream.ofNullable(entry.getValue().event))
        .filter(event -> event.kind() == VerdictEvent.Kind.CLIENT)
        .toList();
  }

  /** Whether the journal has an event about this client. */
  synchronized boolean hasEventAbout(String id) {
    return newestEpochMillis.containsKey(id);
  }

  /** Returns the number of journal events not yet found in the log. */
  public synchronized int awaited() {
    return awaited.size();
  }

  /** Records that the log was read to its end. The first call makes the journal readable. */
  public void caughtUp(long nowNanos) {
    boolean begins = !loaded;
    boolean hasNewId;
    synchronized (this) {
      hasNewId = !complete.equals(atLastReading);
      if (begins) {
        begin();
      }
      complete = begins ? newest : atLastReading;
      atLastReading = newest;
      giveUpAwaited(nowNanos);
    }
    if (begins || hasNewId) {
      listeners.forEach(Runnable::run);
    }
  }

  private void begin() {
    for (long at = oldest(); at < count; at++) {
      kept(at).position += FIRST - position;
    }
    position = FIRST;
    loaded = true;
    early.forEach(this::keepAwaited);
    early.clear();
  }

  // An event never reaches the log if its node died or was declared dead. Stop waiting for it,
  // except in a log outage, or readers that switch nodes would get all later events again.
  private void giveUpAwaited(long nowNanos) {
    boolean wasAway = nowNanos - readNanos > AWAITED_NANOS_MAX;
    readNanos = nowNanos;
    if (!wasAway && nowNanos - awaitedSinceNanos < AWAITED_NANOS_MAX) {
      return;
    }
    Iterator<JournalItem> oldestFirst = awaited.values().iterator();
    while (!wasAway && oldestFirst.hasNext()) {
      JournalItem kept = oldestFirst.next();
      if (kept.position >= awaitedBelow) {
        break;
      }
      kept.entry = newest;
      oldestFirst.remove();
    }
    awaitedSinceNanos = nowNanos;
    awaitedBelow = position;
  }

  /** Handles a reset of the log, which invalidates all log positions. */
  public synchronized void logBeganAnew() {
    awaited.clear();
    nodeEntries.clear();
    for (long at = oldest(); at < count; at++) {
      JournalItem kept = kept(at);
      kept.entry = kept.event == null ? LogMark.NONE : new LogMark(AWAITED, 0);
      if (kept.event != null) {
        await(originOf(kept.event), kept);
      }
    }
    newest = LogMark.NONE;
    atLastReading = LogMark.NONE;
    complete = LogMark.NONE;
    beginning = LogMark.NONE;
  }

  /**
   * Whether the initial read of the log has finished. Until then, ids cannot be resolved and new
   * events cannot be told from old ones. Subscribers are notified when it finishes.
   */
  public boolean isLoaded() {
    return loaded;
  }

  private void keep(JournalItem kept, long weight) {
    JournalItem gone = ring[index(count)];
    if (gone != null && gone.event != null) {
      newestEpochMillis.remove(gone.event.id(), gone.event.atEpochMillis());
    }
    if (kept.event != null && kept.event.kind() == VerdictEvent.Kind.CLIENT) {
      newestEpochMillis.merge(kept.event.id(), kept.event.atEpochMillis(), Math::max);
    }
    if (kept.event != null) {
      noteBeginning(originOf(kept.event));
    }
    kept.position = position;
    ring[index(count)] = kept;
    count++;
    position += weight;
  }

  private void noteBeginning(EventOrigin key) {
    if (beginning.equals(LogMark.NONE) && !key.isSight()) {
      beginning = new LogMark(0, LogMark.awaited(key).check());
    }
  }

  /** Returns the start position for a reader that wants only new events. */
  public synchronized long end() {
    return loaded ? position : FIRST;
  }

  /** Returns the id from which a reader at this position resumes, or null if it is behind. */
  public synchronized @Nullable String idAtEnd(long next) {
    return next == position ? id(complete, next - 1) : null;
  }

  private String id(LogMark seen, long at) {
    return (seen.place() == 0 ? beginning : seen).id(life, at);
  }

  /** Whether the text is a well-formed id, or "0" for all retained events. */
  public boolean isId(String text) {
    return text.equals("0") || ID.matcher(text).matches();
  }

  /**
   * Returns where a reader resumes after this id.
   *
   * @param lastId what the reader saw last, here or at another node
   */
  public Start after(String lastId) {
    Matcher id = ID.matcher(lastId);
    if (!id.matches()) {
      Start all = beyond(LogMark.NONE);
      return new Start(all.position, lastId.equals("0") ? Math.max(0, all.missed) : Start.UNKNOWN);
    }
    if (life.equals(id.group(3))) {
      long told = Long.parseLong(id.group(4), RADIX);
      if (told < end()) {
        // The read reports any missed events.
        return new Start(told + 1, 0);
      }
    }
    return beyond(new LogMark(Long.parseLong(id.group(1)), HexFormat.fromHexDigits(id.group(2))));
  }

  /** Finds the first item that may be new to a reader that has seen the log up to this entry. */
  private synchronized Start beyond(LogMark seen) {
    long start = position;
    long lowest = AWAITED;
    boolean isFound = false;
    for (long at = count - 1; at >= oldest(); at--) {
      JournalItem kept = kept(at);
      isFound |= kept.entry.isNamedBy(seen);
      if (kept.entry.place() > seen.place()) {
        start = kept.position;
      }
      if (kept.event != null) {
        lowest = Math.min(lowest, kept.entry.place());
      }
    }
    if (oldest() == 0 && !nodeEntries.isEmpty()) {
      // The log may begin with a node verdict that this journal has from another source.
      lowest = Math.min(lowest, nodeEntries.element().place());
    }
    isFound |=
        (oldest() == 0 || lowest <= seen.place())
            && nodeEntries.stream().anyMatch(entry -> entry.isNamedBy(seen));
    long missed = lowest == AWAITED ? 0 : lowest - 1 - seen.place();
    if (isFound && (seen.place() > 0 || missed == 0)) {
      return new Start(start, 0);
    }
    // Only an entry that is found proves that the id is of this log, and that nothing is missing.
    return new Start(
        count == 0 ? position : kept(oldest()).position, missed > 0 ? missed : Start.UNKNOWN);
  }

  /**
   * Returns the position after the events that were decided before a time. It skips a gap only if
   * such an event follows the gap, and that event was not late.
   */
  public synchronized long skipOlder(long from, long epochMillis) {
    long next = from;
    for (long at = firstAtOrAfter(from); at < count; at++) {
      JournalItem kept = kept(at);
      if (kept.event != null && kept.event.atEpochMillis() >= epochMillis) {
        break;
      }
      if (kept.event != null && !kept.late) {
        next = kept.position + 1;
      }
    }
    return next;
  }

  /** Returns the lowest position in a range that at most this many wanted events or gaps follow. */
  public synchronized long skipToLast(
      long from, long until, long wantedMax, Predicate<VerdictEvent> wanted) {
    long found = 0;
    long first = firstAtOrAfter(from);
    for (long at = firstAtOrAfter(until) - 1; at >= first; at--) {
      JournalItem kept = kept(at);
      if ((kept.event == null || wanted.test(kept.event)) && ++found > wantedMax) {
        return kept.position + Math.max(1, kept.missed);
      }
    }
    return from;
  }

  /** Reads at most {@code max} items in order, starting at a position. */
  public synchronized Page read(long from, int max) {
    if (!loaded) {
      return new Page(0, List.of(), from);
    }
    long begin = Math.min(from, position);
    long at = firstAtOrAfter(begin);
    if (at == count) {
      return new Page(0, List.of(), position);
    }
    long missed = kept(at).position - begin;
    List<Item> items = new ArrayList<>();
    while (at < count && items.size() < max) {
      JournalItem kept = kept(at);
      String id = kept.event == null ? "" : id(kept.seen, kept.position);
      items.add(new Item(id, kept.event, kept.missed, kept.late));
      at++;
    }
    return new Page(missed, items, at == count ? position : kept(at).position);
  }

  private long firstAtOrAfter(long wanted) {
    long low = oldest();
    long high = count;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (kept(middle).position < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Calls back when there may be something new.
   *
   * @param listener runs on the publisher's thread and must not block or throw
   */
  public Subscription subscribe(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  private long oldest() {
    return Math.max(0, count - ring.length);
  }

  private JournalItem kept(long at) {
    return Objects.requireNonNull(ring[index(at)]);
  }

  private int index(long at) {
    return (int) (at % ring.length);
  }
}
