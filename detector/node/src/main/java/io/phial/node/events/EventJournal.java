package io.phial.node.events;

import io.phial.common.LruMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The latest verdicts of the history, in the order in which they reached this node. Any number of
 * readers can read at their own pace, and none waits for a disk. The last event about a client is
 * always its newest: if an older one arrives late, the newest is repeated.
 *
 * <p>A reader that falls behind by more than the capacity learns how many events it missed. The
 * journal is empty until it is loaded. Thread-safe; no call blocks for longer than it takes to copy
 * a page.
 */
/*
 * The id hf3k2x9a1b-3k9x2a7b-1z141z9 holds a clock, a journal and a position in that journal. The
 * same journal resumes at the exact position. The reader has seen all that any node had at that
 * clock, so another journal resumes at the first event that reached it later. The reader may then
 * get events twice. If that journal cannot be sure, it says that some may be missing.
 */
public final class EventJournal {
  /** The position of the first event after those that were loaded. */
  public static final long FIRST = 1L << 32;

  private static final Pattern ID =
      Pattern.compile("([0-9a-z]{1,12})-([0-9a-z]{1,10})-([0-9a-z]{1,12})");

  /** Other versions may have other ids. A reader with one is told to list again. */
  private static final Pattern ANY_ID = Pattern.compile("[0-9a-z]{1,20}(-[0-9a-z]{1,20}){1,7}");

  private static final int RADIX = Character.MAX_RADIX;
  private static final int NODES_MAX = 4_096;

  /** An event, and the clock that orders it among those about the same client. */
  public record Stamped(VerdictEvent event, long clock) {
    /**
     * Two nodes may use the same clock. All nodes break that tie as the availability does, so the
     * owner sees whether it must correct the last event.
     */
    static final Comparator<Stamped> ORDER =
        Comparator.comparingLong(Stamped::clock)
            .thenComparingLong(it -> it.event.atEpochMillis())
            .thenComparing(it -> it.event.to());
  }

  /**
   * An event in the ring.
   *
   * @param addedClock when it reached this node
   * @param completeClock its reader has seen all that any node had by then
   */
  private record Entry(
      VerdictEvent event, long clock, long addedClock, long completeClock, boolean late) {
    Entry(Stamped stamped, long addedClock, long completeClock, boolean late) {
      this(stamped.event, stamped.clock, addedClock, completeClock, late);
    }

    Stamped stamped() {
      return new Stamped(event, clock);
    }
  }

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
    /** The id has expired, or this node cannot tell what its reader has seen. */
    public static final long UNKNOWN = -1;
  }

  /**
   * An event for a reader.
   *
   * @param id the reader may resume after it
   * @param late true if a newer event about the same client came first
   */
  public record Item(String id, VerdictEvent event, boolean late) {}

  /**
   * The result of a read.
   *
   * @param missed events overwritten before they were read
   * @param items empty when there is nothing new
   * @param next the position of the next read
   */
  public record Page(long missed, List<Item> items, long next) {}

  private final @Nullable Entry[] ring;
  private final String journalId =
      Long.toString(ThreadLocalRandom.current().nextLong() >>> 16, RADIX);
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** Events that have come before the load. They follow the loaded ones. */
  private final ArrayDeque<Stamped> early = new ArrayDeque<>();

  /** The latest verdict about each node. */
  private final Map<String, String> nodes = new LruMap<>(NODES_MAX);

  /** The newest event in the ring about each client. */
  private final Map<String, Entry> newest = new HashMap<>();

  private long oldest = FIRST;
  private long position = FIRST;
  private volatile boolean loaded;
  private long completeClock;
  private long addedClock;

  /** A reader from another node may lack events that this one had by then, and cannot give it. */
  private long unsureClock;

  /** The same, for the events that the ring has overwritten. */
  private long overwrittenClock;

  private long overwritten;
  private boolean isPastUnread;

  /** Creates an empty journal that keeps this many events, 1 or more. */
  public EventJournal(int capacity) {
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity must be at least 1, was " + capacity);
    }
    this.ring = new Entry[capacity];
  }

  /** Returns how many events are kept. */
  public int capacity() {
    return ring.length;
  }

  /** Makes the journal readable, with the events from before this process in their order. */
  public void load(List<Stamped> past, long nowClock) {
    synchronized (this) {
      unsureClock = (past.isEmpty() ? nowClock : past.get(0).clock) - 1;
      List<Stamped> shown = past.stream().filter(one -> !repeats(one.event)).toList();
      oldest = FIRST - shown.size();
      position = oldest;
      shown.forEach(one -> keep(new Entry(one, one.clock, completeClock, false)));
      loaded = true;
      early.removeAll(new HashSet<>(past));
      addAll(List.copyOf(early), nowClock);
      early.clear();
    }
    listeners.forEach(Runnable::run);
  }

  /** Notes that the disk did not give the events from before this process. */
  synchronized void onPastUnread() {
    isPastUnread = true;
  }

  /** Adds events that have just reached this node. */
  public void add(List<Stamped> events, long nowClock) {
    synchronized (this) {
      if (loaded) {
        addAll(events, nowClock);
      } else {
        early.addAll(events);
        while (early.size() > ring.length) {
          early.remove();
        }
      }
    }
    listeners.forEach(Runnable::run);
  }

  private void addAll(List<Stamped> events, long nowClock) {
    Map<String, Stamped> overtaking = new LinkedHashMap<>();
    for (Stamped next : events) {
      VerdictEvent event = next.event;
      Entry known = event.kind() == VerdictEvent.Kind.CLIENT ? newest.get(event.id()) : null;
      if (known == null || Stamped.ORDER.compare(known.stamped(), next) < 0) {
        overtaking.remove(event.id());
        if (!repeats(event)) {
          keep(new Entry(next, nowClock, completeClock, false));
        }
      } else if (!known.event.to().equals(event.to())) {
        overtaking.put(event.id(), known.stamped());
        keep(new Entry(next, nowClock, completeClock, true));
      }
    }
    overtaking.values().forEach(last -> keep(new Entry(last, nowClock, completeClock, false)));
  }

  /** A node that starts sees the other nodes in states that the history has already. */
  private boolean repeats(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE
        && event.to().equals(nodes.put(event.id(), event.to()));
  }

  private void keep(Entry entry) {
    if (position - oldest == ring.length) {
      Entry gone = entry(oldest++);
      newest.remove(gone.event.id(), gone);
      overwrittenClock = Math.max(overwrittenClock, gone.addedClock - 1);
      overwritten++;
    }
    if (entry.event.kind() == VerdictEvent.Kind.CLIENT && !entry.late) {
      newest.put(entry.event.id(), entry);
    }
    addedClock = Math.max(addedClock, entry.addedClock);
    ring[index(position++)] = entry;
  }

  /** Notes that the journal has all events that any node had at this clock. */
  public void onComplete(long clock) {
    synchronized (this) {
      // An id that changed without new events would have to be saved and sent again and again.
      if (clock <= completeClock || (completeClock > Math.max(addedClock, unsureClock))) {
        return;
      }
      completeClock = clock;
    }
    listeners.forEach(Runnable::run);
  }

  /** Notes that until this clock, this node may have had events that the others lacked. */
  public synchronized void onCutOff(long clock) {
    unsureClock = Math.max(unsureClock, clock);
  }

  /** Returns the newest event about a client, or null. */
  synchronized @Nullable VerdictEvent newestAbout(String id) {
    Entry entry = newest.get(id);
    return entry == null ? null : entry.event;
  }

  /**
   * Returns the last event about each client by the time of day, as in the history. After a
   * partition, that may not be the newest.
   */
  synchronized Map<String, VerdictEvent> lastInHistory(long nowMillis) {
    // A wrong clock may have dated an event ahead.
    var byTime =
        Comparator.comparingLong(
            (VerdictEvent it) -> it.atEpochMillis() > nowMillis ? 0 : it.atEpochMillis());
    Map<String, VerdictEvent> last = new HashMap<>();
    LongStream.range(oldest, position)
        .mapToObj(at -> entry(at).event)
        .filter(event -> event.kind() == VerdictEvent.Kind.CLIENT)
        .forEach(event -> last.merge(event.id(), event, BinaryOperator.maxBy(byTime)));
    return last;
  }

  /** Returns whether the journal can be read. Subscribers are notified when that begins. */
  public boolean isLoaded() {
    return loaded;
  }

  /** Returns the start position for a reader that wants only new events. */
  public synchronized long end() {
    return position;
  }

  /** Returns the id from which a reader at this position resumes, or null if it is behind. */
  public synchronized @Nullable String idAtEnd(long next) {
    return next == position ? id(completeClock, next - 1) : null;
  }

  private String id(long clock, long at) {
    return Long.toString(clock, RADIX) + "-" + journalId + "-" + Long.toString(at, RADIX);
  }

  /** Whether the text is a well-formed id, or "0" for all retained events. */
  public boolean isId(String text) {
    return text.equals("0") || ANY_ID.matcher(text).matches();
  }

  /** Returns where a reader resumes after the id that it saw last, here or at another node. */
  public synchronized Start after(String lastId) {
    Matcher id = ID.matcher(lastId);
    if (!id.matches()) {
      return new Start(oldest, lastId.equals("0") && !isPastUnread ? overwritten : Start.UNKNOWN);
    }
    long told = Long.parseLong(id.group(3), RADIX);
    if (journalId.equals(id.group(2)) && told < position) {
      // The read reports any missed events.
      return new Start(told + 1, 0);
    }
    long clock = Long.parseLong(id.group(1), RADIX);
    long start = position;
    while (start > oldest && entry(start - 1).addedClock > clock) {
      start--;
    }
    return new Start(start, clock > Math.max(unsureClock, overwrittenClock) ? 0 : Start.UNKNOWN);
  }

  /** Returns whether a reader with this id can have missed only what the ring has overwritten. */
  public synchronized boolean knowsTimeOf(String lastId) {
    Matcher id = ID.matcher(lastId);
    return id.matches() && Long.parseLong(id.group(1), RADIX) > unsureClock;
  }

  /** Returns the position after the events that were decided before a time. */
  public synchronized long skipOlder(long from, long epochMillis) {
    long next = from;
    for (long at = Math.max(from, oldest); at < position; at++) {
      if (entry(at).event.atEpochMillis() >= epochMillis) {
        break;
      }
      next = at + 1;
    }
    return next;
  }

  /** Returns the lowest position in a range that at most this many wanted events follow. */
  public synchronized long skipToLast(
      long from, long until, long wantedMax, Predicate<VerdictEvent> wanted) {
    long found = 0;
    for (long at = Math.min(until, position) - 1; at >= Math.max(from, oldest); at--) {
      if (wanted.test(entry(at).event) && ++found > wantedMax) {
        return at + 1;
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
    long at = Math.max(begin, oldest);
    long missed = at - begin;
    List<Item> items = new ArrayList<>();
    for (; at < position && items.size() < max; at++) {
      Entry entry = entry(at);
      items.add(new Item(id(entry.completeClock, at), entry.event, entry.late));
    }
    return new Page(missed, items, at);
  }

  /** Calls back when there may be something new. The listener must not block or throw. */
  public Subscription subscribe(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  private Entry entry(long at) {
    return Objects.requireNonNull(ring[index(at)]);
  }

  private int index(long at) {
    return (int) (at % ring.length);
  }
}
