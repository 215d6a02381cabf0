package io.phial.core.check;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.PrintableText;
import io.phial.common.UsageCounts;
import io.phial.core.clock.ShardClock;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.SavedChecks;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checks of those of a shard's services that have failed one lately. Use it only on the shard's
 * thread.
 *
 * <p>Each failed check counts against the availability. It is first saved with the state of its
 * service, and later moves into one row of the history with many others.
 */
public final class CheckTable {
  /** Bounds the work of one {@link #sweep}, and the states that it has saved. */
  private static final int SWEPT_MAX = 500;

  /** Failures in a row continue across a takeover or a restart that takes no longer than this. */
  private static final long ROW_GAP_NANOS = 30_000 * MILLI;

  /**
   * A full entry needs twice what a client may cost. So beyond this many entries of one tenant,
   * each keeps only the start of its cause, and its failures go to the history in smaller groups.
   */
  private static final int FULL_ENTRIES_MAX = 512;

  private static final int LEAN_CAUSE_CHARS = 40;
  private static final int LEAN_UNFLUSHED_MAX = 4;

  private static final class Entry {
    final CheckWindow window;

    /** The count of the last results that were reported. The window may have guessed ahead. */
    long count;

    long incarnation;

    /** True if the service was found ALIVE or UNKNOWN during its present failures in a row. */
    boolean wasInterrupted;

    /** For how long a DEAD service had been passing its checks when it told of that. */
    long passingNanos;

    /**
     * For how long its last results seem to have waited. That dates only the failures that are
     * counted: it proves no outage, because the client may have stood still too.
     */
    long lateNanos;

    /** When the last failure began that was counted, and how much of a further one has added up. */
    long countedMillis;

    int partMillis;
    List<Long> unflushedMillis = new ArrayList<>();

    Entry(CheckWindow window, long incarnation) {
      this.window = window;
      this.count = window.results().count();
      this.incarnation = incarnation;
    }

    /**
     * Whether passes may have followed the last failures in a row. A failing disk can lose those
     * passes, and Phial may not have called for a long time.
     */
    boolean isStale(long atNanos) {
      long periodNanos = window.results().periodMillis() * MILLI;
      return atNanos - window.atNanos() > ROW_GAP_NANOS + 3 * periodNanos;
    }
  }

  private final CheckedClients clients;
  private final ShardClock clock;
  private final BiConsumer<String, SavedChecks> history;
  private final Map<String, Entry> byId = new HashMap<>();
  private final UsageCounts entries = new UsageCounts();
  private final Set<String> unsaved = new LinkedHashSet<>();
  private final ArrayDeque<String> toSweep = new ArrayDeque<>();

  /** Creates an empty table that flushes failed checks to {@code history}, by client id. */
  public CheckTable(
      CheckedClients clients, ShardClock clock, BiConsumer<String, SavedChecks> history) {
    this.clients = clients;
    this.clock = clock;
    this.history = history;
  }

  /** Returns a service's window, or null if none of its last checks has failed. */
  public @Nullable CheckWindow of(int row) {
    Entry entry = entry(row);
    return entry == null || entry.window.results().failed() == 0 ? null : entry.window;
  }

  /** Returns the ids of the services that keep failing. */
  public Stream<String> keepFailing() {
    return byId.entrySet().stream()
        .filter(one -> one.getValue().window.keepsFailing())
        .map(Map.Entry::getKey);
  }

  /** Returns the ids of the services whose latest check has failed. */
  public Stream<String> failing() {
    return byId.entrySet().stream()
        .filter(one -> one.getValue().window.isFailing())
        .map(Map.Entry::getKey);
  }

  private @Nullable Entry entry(int row) {
    return byId.isEmpty() ? null : byId.get(clients.id(row));
  }

  /**
   * Adds the result of one probe, whose call began at an instant. An empty problem is a pass.
   *
   * @param gapNanos for how long calls were missing before this one
   */
  public void add(int row, String problem, long atNanos, long gapNanos) {
    Entry entry = entry(row);
    if (entry != null || !problem.isEmpty()) {
      int periodMillis = (int) (clients.intervalNanos(row) / MILLI);
      CheckResults known = entry == null ? CheckResults.none(1) : entry.window.results();
      CheckResults before =
          entry != null && !isOver(row) && entry.isStale(atNanos)
              ? withoutLastFailures(known, periodMillis)
              : new CheckResults(known.count(), known.failed(), periodMillis, known.cause());
      long missingNanos = 0;
      if (entry != null) {
        entry.lateNanos = 0;
        endLastFailure(clients.id(row), entry, atNanos);
        missingNanos = Math.min(gapNanos, atNanos - entry.window.atNanos() - periodMillis * MILLI);
      }
      CheckWindow window = update(row, before.after(cut(row, problem)), 1, atNanos).window;
      window.onGap(gapNanos);
      if (window.isFailing() && missingNanos >= periodMillis * MILLI) {
        window.onMissingCalls();
      }
    }
  }

  private static CheckResults withoutLastFailures(CheckResults results, int periodMillis) {
    long failed = results.failed() & (results.failed() + 1);
    return new CheckResults(results.count(), failed, periodMillis, results.cause());
  }

  /** A probe is called early after a change or a takeover. No failure outlasts that call. */
  private void endLastFailure(String id, Entry entry, long atNanos) {
    CheckResults known = entry.window.results();
    long millis = (atNanos - entry.window.atNanos()) / MILLI;
    if (entry.window.isFailing()
        && millis < known.periodMillis() / 2
        && !entry.unflushedMillis.isEmpty()) {
      List<Long> last = List.of(entry.unflushedMillis.remove(entry.unflushedMillis.size() - 1));
      var shortened = new CheckResults(0, 0, (int) Math.max(1, millis), known.cause());
      history.accept(id, new SavedChecks(shortened, 0, 0, 0, false, last));
      unsaved.add(id);
    }
    entry.countedMillis = 0;
  }

  /**
   * Returns how long before an instant a service has had these results, if its checks have kept
   * their period.
   */
  private static long lateNanos(Entry entry, CheckResults told, long atNanos) {
    double checks = told.count() - entry.window.results().count();
    double nanos = atNanos - entry.window.atNanos() - checks * told.periodMillis() * MILLI;
    return Math.max(0, (long) (nanos + entry.lateNanos));
  }

  /**
   * Takes the results that a service has reported itself, unless they are old.
   *
   * @param waitedNanos how much earlier the service may have sent them
   * @param blindNanos for how long this node had been blind when they were read
   */
  public void put(int row, CheckResults told, long atNanos, long waitedNanos, long blindNanos) {
    Entry entry = entry(row);
    boolean isNext = entry != null && entry.incarnation == clients.incarnation(row);
    long added = told.count() - (entry != null && isNext ? entry.count : 0);
    if (added > 0 && (entry != null || told.failed() != 0)) {
      var results =
          new CheckResults(
              told.count(), told.failed(), told.periodMillis(), cut(row, told.cause()));
      if (entry != null && isNext && isOver(row) && entry.window.isFailing()) {
        long passes = Math.min(added, Long.numberOfTrailingZeros(told.failed()));
        long periodNanos = told.periodMillis() * MILLI;
        // A client holds a pass back behind its failure. Its latest check is under a period old.
        long lateNanos =
            Math.max(
                0, atNanos - entry.window.atNanos() - Math.min(added, Long.SIZE) * periodNanos);
        long ageNanos = lateNanos < periodNanos ? lateNanos : 0;
        entry.passingNanos = passes == 0 ? 0 : (passes - 1) * periodNanos + ageNanos;
      }
      if (entry != null) {
        entry.lateNanos = isNext ? Math.min(waitedNanos, lateNanos(entry, told, atNanos)) : 0;
      }
      update(row, results, (int) Math.min(added, Long.SIZE), atNanos)
          .window
          .onRegularResults(Math.max(waitedNanos, blindNanos));
    }
  }

  private String cut(int row, String cause) {
    int charsMax = isLean(clients.id(row)) ? LEAN_CAUSE_CHARS : SavedChecks.CAUSE_CHARS_MAX;
    return PrintableText.startInChars(cause, charsMax);
  }

  private boolean isLean(String id) {
    return byId.size() > FULL_ENTRIES_MAX && entries.of(ClientIds.tenant(id)) > FULL_ENTRIES_MAX;
  }

  private Entry keep(String id, Entry entry) {
    entries.add(ClientIds.tenant(id), byId.put(id, entry) == null ? 1 : 0);
    return entry;
  }

  private void drop(String id) {
    entries.add(ClientIds.tenant(id), byId.remove(id) == null ? 0 : -1);
  }

  private Entry update(int row, CheckResults results, int added, long atNanos) {
    String id = clients.id(row);
    Entry entry = byId.get(id);
    if (entry == null) {
      entry = keep(id, new Entry(new CheckWindow(CheckResults.none(1), atNanos, 0, false), 0));
    }
    if (results.periodMillis() != entry.window.results().periodMillis()) {
      flush(id, entry);
    }
    boolean wasFailing = entry.window.isFailing();
    boolean keptFailing = entry.window.keepsFailing();
    entry.window.update(results, atNanos);
    entry.wasInterrupted &= entry.window.isFailing();
    entry.count = results.count();
    entry.incarnation = clients.incarnation(row);
    if (wasFailing != entry.window.isFailing() || keptFailing != entry.window.keepsFailing()) {
      unsaved.add(id);
    }
    // While it is DEAD, all time counts against it anyway.
    for (int age = added - 1; age >= 0 && !isOver(row); age--) {
      if ((results.failed() >>> age & 1) != 0) {
        long latestMillis = clock.epochMillisAt(atNanos - entry.lateNanos);
        count(id, entry, latestMillis - (long) age * results.periodMillis());
      }
    }
    if (entry.unflushedMillis.size() > LEAN_UNFLUSHED_MAX && isLean(id)) {
      flush(id, entry);
    }
    return entry;
  }

  /** Counts a failure, unless its client claims more of them than there was time for. */
  private void count(String id, Entry entry, long millis) {
    int periodMillis = entry.window.results().periodMillis();
    entry.partMillis += Math.min(periodMillis, SavedChecks.LENGTH_MILLIS_MIN);
    if (entry.partMillis < SavedChecks.LENGTH_MILLIS_MIN) {
      return;
    }
    entry.partMillis -= SavedChecks.LENGTH_MILLIS_MIN;
    if (Math.abs(millis - entry.countedMillis) < periodMillis) {
      // The one before was dated by a repetition of its results, which is up to a period late.
      millis = entry.countedMillis + periodMillis;
    }
    long sinceMillis = millis - entry.countedMillis;
    // Only a step of the clock goes back by more than the window is long.
    if (sinceMillis >= SavedChecks.LENGTH_MILLIS_MIN / 2
        || sinceMillis < -(long) Long.SIZE * periodMillis - 1_000) {
      flushIfDue(id, entry, millis);
      entry.countedMillis = millis;
      entry.unflushedMillis.add(millis);
      unsaved.add(id);
    }
  }

  private boolean isOver(int row) {
    return clients.verdict(row).isOver();
  }

  /** Returns how long ago a DEAD service recovered, by its own results; or 0. */
  public long passingNanos(int row) {
    Entry entry = entry(row);
    return entry == null ? 0 : entry.passingNanos;
  }

  /** No outage reaches back beyond an ALIVE or UNKNOWN, so earlier failures count by themselves. */
  public void onInterrupted(int row) {
    Entry entry = entry(row);
    if (entry != null) {
      entry.wasInterrupted = entry.window.isFailing();
      entry.passingNanos = 0;
    }
  }

  /** Flushes the failed checks of a service that is DEAD or LEFT from an instant on. */
  public void onEnd(int row, long sinceNanos) {
    Entry entry = entry(row);
    if (entry != null) {
      long halfMillis = entry.window.results().periodMillis() / 2;
      long sinceMillis = clock.epochMillisAt(sinceNanos) - halfMillis;
      entry.unflushedMillis.removeIf(millis -> millis > sinceMillis && !entry.wasInterrupted);
      flush(clients.id(row), entry);
    }
  }

  /** Flushes the failed checks of the services with these ids. */
  public void flush(Predicate<String> ids) {
    byId.forEach((id, entry) -> {
      if (ids.test(id)) {
        flush(id, entry);
      }
    });
  }

  private void flushIfDue(String id, Entry entry, long nowMillis) {
    List<Long> unflushed = entry.unflushedMillis;
    if (unflushed.size() >= SavedChecks.UNFLUSHED_MAX
        || (!unflushed.isEmpty()
            && Math.abs(nowMillis - unflushed.get(0)) >= SavedChecks.UNFLUSHED_MILLIS_MAX)) {
      flush(id, entry);
    }
  }

  private void flush(String id, Entry entry) {
    if (!entry.unflushedMillis.isEmpty()) {
      history.accept(id, saved(entry));
      entry.unflushedMillis = new ArrayList<>();
      unsaved.add(id);
    }
  }

  /** Sweeps some services, and adds the ids of some whose states must be saved. */
  public void sweep(Collection<String> toSave) {
    if (toSweep.isEmpty()) {
      toSweep.addAll(byId.keySet());
    }
    for (int i = 0; i < SWEPT_MAX && !toSweep.isEmpty(); i++) {
      sweep(toSweep.remove());
    }
    List<String> first = unsaved.stream().limit(SWEPT_MAX).toList();
    first.forEach(unsaved::remove);
    toSave.addAll(first);
  }

  private void sweep(String id) {
    Entry entry = byId.get(id);
    if (entry == null) {
      return;
    }
    int row = clients.rowOf(id);
    if (clients.lastArrivalNanos(row) - clock.nowNanos() <= 0 && !clients.isProbed(row)) {
      entry.window.onBeat(clients.lastArrivalNanos(row));
    }
    flushIfDue(id, entry, clock.epochMillisAt(clock.nowNanos()));
    if (entry.window.results().failed() == 0 && entry.unflushedMillis.isEmpty()) {
      drop(id);
    }
  }

  /** Adds the ids of all services whose states must be saved. */
  public void takeUnsaved(Collection<String> toSave) {
    toSave.addAll(unsaved);
    unsaved.clear();
  }

  /** Returns the checks to save with a service's state, or null if none has failed lately. */
  public @Nullable SavedChecks saved(int row) {
    Entry entry = entry(row);
    return entry == null ? null : saved(entry);
  }

  private SavedChecks saved(Entry entry) {
    CheckResults results = entry.window.results();
    return new SavedChecks(
        new CheckResults(entry.count, results.failed(), results.periodMillis(), results.cause()),
        clock.epochMillisAt(entry.window.atNanos()),
        entry.window.isFailing() ? clock.epochMillisAt(entry.window.failingSinceNanos()) : 0,
        entry.window.gapNanos() / MILLI,
        entry.window.keepsFailing(),
        List.copyOf(entry.unflushedMillis));
  }

  /** Goes on from a saved state. Call it once the row has its last beat. */
  public void restore(int row, SavedChecks saved, boolean isOver, long nowEpochMillis) {
    CheckResults results = saved.results();
    if (saved.atMillis() - nowEpochMillis > ROW_GAP_NANOS / MILLI && !isOver) {
      // A wrong clock has dated them, so they may be of any age.
      results = withoutLastFailures(results, results.periodMillis());
    }
    var window =
        new CheckWindow(
            results,
            clock.nowNanos() - ClientRecord.nanosSince(saved.atMillis(), nowEpochMillis),
            clock.nowNanos() - ClientRecord.nanosSince(saved.failingSinceMillis(), nowEpochMillis),
            saved.keepsFailing());
    window.onGap(saved.gapMillis() * MILLI);
    Entry entry = new Entry(window, clients.incarnation(row));
    entry.unflushedMillis.addAll(saved.unflushedMillis());
    if (!window.isFailing() && clients.lastArrivalNanos(row) - clock.nowNanos() <= 0) {
      window.onBeat(clients.lastArrivalNanos(row));
    }
    keep(clients.id(row), entry);
  }

  /** Drops a service's checks. A probed one's are flushed first, as another state may lack them. */
  public void remove(int row) {
    Entry entry = entry(row);
    if (entry != null && clients.isProbed(row)) {
      flush(clients.id(row), entry);
    }
    if (!byId.isEmpty()) {
      drop(clients.id(row));
      unsaved.remove(clients.id(row));
    }
  }
}
