package io.phial.node.events;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * This node's copy of the newest part of the cluster's event log, each event once. What the log
 * held at the node's start comes first, in the log's order; from then on events stand in the order
 * in which this node heard of them, mostly before the log has them. Any number of readers read it
 * at their own pace.
 *
 * <p>Bounded by its capacity; a reader further behind is told how many events it missed. What the
 * log itself lost stands as a gap among the events. Thread-safe; nothing blocks for longer than it
 * takes to copy a page. Before the log was read once there is nothing to read.
 */
/*
 * Ids. {@code 17-5d0c81f2-3k9x2a7b-1z141z9} says: whoever saw this event has seen all entries of
 * the log up to place 17 (from 1), whose key has this check, and read it in the journal 3k9x2a7b at
 * that position. This journal goes on exactly there. Any other one finds entry 17 and begins with
 * the first event that stands beyond it, or that the log does not have yet: so a reader that changes
 * nodes misses nothing and may get some events twice. The check tells whether it is still the same
 * log, for one can begin anew. The place is that of the last reading but one: all nodes have read so
 * far by now.
 */
public final class EventJournal {
  /** The position of the first event that was told after the log had been read. */
  public static final long FIRST = 1L << 32;

  private static final Pattern ID =
      Pattern.compile("([0-9]{1,18})-([0-9a-f]{8})(?:-([0-9a-z]{1,10})-([0-9a-z]{1,12}))?");
  private static final int RADIX = Character.MAX_RADIX;
  private static final int NODES_MAX = 4_096;

  /** The place of an event that the log does not have yet. */
  private static final long AWAITED = Long.MAX_VALUE;

  /** An event that the log does not have after so long will never be there. */
  private static final long AWAITED_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  private final @Nullable Kept[] ring;
  private final String life = Long.toString(ThreadLocalRandom.current().nextLong() >>> 16, RADIX);
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** Told before the log was read; they follow what it holds. */
  private final ArrayDeque<VerdictEvent> early = new ArrayDeque<>();

  /** Events that the log does not have yet, the oldest first. */
  private final Map<EventOrigin, Kept> awaited = new LinkedHashMap<>();

  /** The last word about each node. */
  private final Map<String, String> nodes =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
          return size() > NODES_MAX;
        }
      };

  /** When the newest event in the ring was decided, for each client. */
  private final Map<String, Long> newestEpochMillis = new HashMap<>();

  /** Items ever kept; the newest one is at this minus 1. */
  private long count;

  /** Events ever told, those in gaps included. */
  private long position;

  private volatile boolean loaded;
  private Mark newest = Mark.NONE;
  private Mark atLastReading = Mark.NONE;
  private Mark complete = Mark.NONE;
  private long readNanos;
  private long awaitedSinceNanos;
  private long awaitedBelow;

  /** An entry of the log: its place, from 1, and a check over its key. */
  private record Mark(long place, int check) {
    static final Mark NONE = new Mark(0, 0);

    static Mark of(long logPosition, EventOrigin key) {
      int check = 31 * key.judge().hashCode() + Long.hashCode(key.life());
      return new Mark(logPosition + 1, 31 * check + Long.hashCode(key.number()));
    }
  }

  private static final class Kept {
    /** Up to where a reader of this item has the log. */
    final Mark seen;

    final long missed;
    final boolean late;
    long position;
    Mark entry;
    @Nullable VerdictEvent event;

    Kept(Mark seen, Mark entry, @Nullable VerdictEvent event, long missed, boolean late) {
      this.seen = seen;
      this.entry = entry;
      this.event = event;
      this.missed = missed;
      this.late = late;
    }
  }

  /** A listener that can be taken away. */
  @FunctionalInterface
  public interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Where to begin.
   *
   * @param position the first position to read
   * @param missed events between what was seen and there; {@link #UNKNOWN} when nobody can tell
   */
  public record Start(long position, long missed) {
    /** The id is not known any more, or not from here. */
    public static final long UNKNOWN = -1;
  }

  /**
   * One thing to tell.
   *
   * @param id the reader may resume after it; empty for a gap
   * @param event null for a gap
   * @param missed events lost in a gap; 0 for an event
   * @param late true when newer events of its judge or about its client were told before
   */
  public record Item(String id, @Nullable VerdictEvent event, long missed, boolean late) {}

  /**
   * What was read.
   *
   * @param missed events that were gone before they could be read
   * @param items empty when there is nothing new
   * @param next where to read on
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
    this.ring = new Kept[capacity];
  }

  /** Takes an event that was decided just now and will be in the log, if all goes well. */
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
      Kept kept = new Kept(complete, new Mark(AWAITED, 0), event, 0, false);
      keep(kept, 1);
      await(originOf(event), kept);
    }
  }

  private void await(EventOrigin key, Kept kept) {
    awaited.put(key, kept);
    if (awaited.size() > ring.length) {
      awaited.remove(awaited.keySet().iterator().next());
    }
  }

  /** Every node sees for itself what happens to the others, and one of them writes it down. */
  private boolean repeats(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE
        && event.to().equals(nodes.put(event.id(), event.to()));
  }

  private static EventOrigin originOf(VerdictEvent event) {
    return Objects.requireNonNull(event.origin(), "origin");
  }

  /**
   * Takes an entry of the log that was not told yet.
   *
   * @param logPosition its position in the log, from 0
   * @param late true when newer ones of its judge were told
   * @return false when it says of a node what was said last, or what may be outdated here
   */
  public boolean append(long logPosition, VerdictEvent event, boolean late) {
    synchronized (this) {
      if (isBehindSight(event) || repeats(event)) {
        return false;
      }
      newest = Mark.of(logPosition, originOf(event));
      keep(new Kept(loaded ? complete : newest, newest, event, 0, late || isOvertaken(event)), 1);
    }
    listeners.forEach(Runnable::run);
    return true;
  }

  /** True when this node has told a change of the same node that the log has not reached yet. */
  private boolean isBehindSight(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE
        && awaited.values().stream()
            .map(kept -> kept.event)
            .anyMatch(
                told -> told != null && originOf(told).isSight() && told.id().equals(event.id()));
  }

  /** The client may have moved to another judge, whose numbers say nothing about this event. */
  private boolean isOvertaken(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.CLIENT
        && event.atEpochMillis() < newestEpochMillis.getOrDefault(event.id(), Long.MIN_VALUE);
  }

  /**
   * Takes an entry of the log that may have been told already.
   *
   * @return false when it was not, or was found in the log before
   */
  public synchronized boolean place(long logPosition, VerdictEvent event) {
    Kept told = awaited.remove(originOf(event));
    if (told == null && event.kind() == VerdictEvent.Kind.NODE) {
      told = sightOf(event);
    }
    if (told == null) {
      return false;
    }
    newest = Mark.of(logPosition, originOf(event));
    told.entry = newest;
    told.event = event;
    return true;
  }

  /** The same change of a node as this one saw it; from now on it has the key of the log. */
  private @Nullable Kept sightOf(VerdictEvent event) {
    for (Map.Entry<EventOrigin, Kept> entry : awaited.entrySet()) {
      VerdictEvent told = entry.getValue().event;
      if (entry.getKey().isSight()
          && told != null
          && told.id().equals(event.id())
          && told.to().equals(event.to())) {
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
      keep(new Kept(complete, new Mark(logPosition + 1, 0), null, missed, false), missed);
    }
    listeners.forEach(Runnable::run);
  }

  /** Events that were told and not yet found in the log. */
  public synchronized int awaited() {
    return awaited.size();
  }

  /** The log was read to its end. After the first time there is something to read here. */
  public void caughtUp(long nowNanos) {
    boolean begins = !loaded;
    synchronized (this) {
      if (begins) {
        begin();
      }
      complete = begins ? newest : atLastReading;
      atLastReading = newest;
      giveUpAwaited(nowNanos);
    }
    if (begins) {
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

  // Its judge may have died first, or was held dead. Else a reader that changes nodes would get all
  // that was told since once more. While the log is away nobody is given up.
  private void giveUpAwaited(long nowNanos) {
    boolean wasAway = nowNanos - readNanos > AWAITED_NANOS_MAX;
    readNanos = nowNanos;
    if (!wasAway && nowNanos - awaitedSinceNanos < AWAITED_NANOS_MAX) {
      return;
    }
    Iterator<Kept> oldestFirst = awaited.values().iterator();
    while (!wasAway && oldestFirst.hasNext()) {
      Kept kept = oldestFirst.next();
      if (kept.position >= awaitedBelow) {
        break;
      }
      kept.entry = newest;
      oldestFirst.remove();
    }
    awaitedSinceNanos = nowNanos;
    awaitedBelow = position;
  }

  /** The log began anew: no event has its place any more. */
  public synchronized void logBeganAnew() {
    awaited.clear();
    for (long at = oldest(); at < count; at++) {
      Kept kept = kept(at);
      kept.entry = kept.event == null ? Mark.NONE : new Mark(AWAITED, 0);
      if (kept.event != null) {
        await(originOf(kept.event), kept);
      }
    }
    newest = Mark.NONE;
    atLastReading = Mark.NONE;
    complete = Mark.NONE;
  }

  /**
   * False while the log is still being read for the first time: nobody can tell yet what is new,
   * nor find an id. Subscribers are called back when that ends.
   */
  public boolean isLoaded() {
    return loaded;
  }

  private void keep(Kept kept, long weight) {
    Kept gone = ring[index(count)];
    if (gone != null && gone.event != null) {
      newestEpochMillis.remove(gone.event.id(), gone.event.atEpochMillis());
    }
    if (kept.event != null && kept.event.kind() == VerdictEvent.Kind.CLIENT) {
      newestEpochMillis.merge(kept.event.id(), kept.event.atEpochMillis(), Math::max);
    }
    kept.position = position;
    ring[index(count)] = kept;
    count++;
    position += weight;
  }

  /** Where a reader begins that wants only what is new. */
  public synchronized long end() {
    return loaded ? position : FIRST;
  }

  /** True when a text has the form of an id, or is "0" for all that is held. */
  public boolean isId(String text) {
    return text.equals("0") || ID.matcher(text).matches();
  }

  /**
   * Where a reader goes on that has seen this id.
   *
   * @param lastId what the reader saw last, here or at another node
   */
  public Start after(String lastId) {
    Matcher id = ID.matcher(lastId);
    if (!id.matches()) {
      return beyond(lastId.equals("0") ? Mark.NONE : new Mark(-1, 0));
    }
    if (life.equals(id.group(3))) {
      long told = Long.parseLong(id.group(4), RADIX);
      if (told < end()) {
        // Reading tells how much of it is gone.
        return new Start(told + 1, 0);
      }
    }
    return beyond(new Mark(Long.parseLong(id.group(1)), HexFormat.fromHexDigits(id.group(2))));
  }

  /** The first item that a reader may not have seen who has seen the log up to this entry. */
  private synchronized Start beyond(Mark seen) {
    long start = position;
    long lowest = AWAITED;
    boolean isFound = false;
    for (long at = count - 1; at >= oldest(); at--) {
      Kept kept = kept(at);
      isFound |= kept.entry.equals(seen);
      if (kept.entry.place() > seen.place()) {
        start = kept.position;
      }
      if (kept.event != null) {
        lowest = Math.min(lowest, kept.entry.place());
      }
    }
    if (isFound || (seen.place() == 0 && lowest == AWAITED)) {
      return new Start(start, 0);
    }
    long missed = lowest - 1 - seen.place();
    boolean isKnown = seen.place() >= 0 && lowest != AWAITED && missed >= 0;
    return new Start(
        count == 0 ? position : kept(oldest()).position, isKnown ? missed : Start.UNKNOWN);
  }

  /**
   * Some items in order.
   *
   * @param from a position
   * @param max items at most
   */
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
      items.add(item(kept(at)));
      at++;
    }
    return new Page(missed, items, at == count ? position : kept(at).position);
  }

  private Item item(Kept kept) {
    if (kept.event == null) {
      return new Item("", null, kept.missed, false);
    }
    String check = HexFormat.of().toHexDigits(kept.seen.check());
    String local = life + "-" + Long.toString(kept.position, RADIX);
    return new Item(kept.seen.place() + "-" + check + "-" + local, kept.event, 0, kept.late);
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

  private Kept kept(long at) {
    return Objects.requireNonNull(ring[index(at)]);
  }

  private int index(long at) {
    return (int) (at % ring.length);
  }
}
