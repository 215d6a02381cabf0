package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.Verdict;
import io.phial.chaos.check.History;
import io.phial.core.owner.Takeover;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One node's events, as {@code EventLogService} handles them. They go to its own readers, to the
 * other nodes and to the log. What is not yet sent is lost with the node.
 */
final class SimEvents {
  private static final long GATHER_NANOS = 20 * MILLI;
  private static final long READ_SOON_NANOS = 300 * MILLI;
  private static final long STALL_NANOS = 3 * SECOND;
  private static final long HOLD_NANOS = 2 * SECOND;

  // As in StaleVerdictRepair.
  private static final int SETTLE_TICKS = 5;
  private static final int RETRY_TICKS = 10;

  private static final Comparator<Entry> ORDER =
      Comparator.<Entry>comparingLong(entry -> entry.verdict.atEpochMillis())
          .thenComparingLong(Entry::number);

  /**
   * One event.
   *
   * @param atMillis the true time of its verdict, whatever the judge's clock said
   */
  record Entry(
      String key,
      long number,
      String judge,
      String id,
      PastVerdict verdict,
      boolean isPartial,
      long atMillis) {}

  private final SimProcess process;
  private final Scheduler time;
  private final Inbox.Source loop;
  private final Map<String, History.Event> journal = new LinkedHashMap<>();
  private final Map<String, Entry> newest = new HashMap<>();
  private final List<Entry> unsent = new ArrayList<>();

  private final List<Entry> unlogged = new ArrayList<>();
  private final Set<String> deadJudges = new HashSet<>();

  /** The clients whose last event may be stale, with the tick of their next lookup. */
  private final Map<String, Long> unconfirmed = new LinkedHashMap<>();

  private long number;
  private long ticks;
  private long tickedNanos;
  private int wholeTicks;
  private int position;
  private long flushedNanos;
  private long heldUntilNanos;
  private boolean isHeld;
  private boolean isLoaded;

  SimEvents(SimProcess process) {
    this.process = process;
    this.time = process.cluster.time;
    loop = process.inbox.source();
    flushedNanos = time.now();
    process.inbox.every(SECOND, this::tick);
    process.inbox.every(10 * SECOND, this::read);
  }

  private List<Entry> log() {
    return process.store.shared().log;
  }

  Map<String, Takeover.LastEvent> lastEvents() {
    Map<String, Takeover.LastEvent> last = new HashMap<>();
    newest.forEach((id, entry) -> last.put(id, lastEvent(entry)));
    return last;
  }

  /** An event does not carry its evidence. */
  private static Takeover.LastEvent lastEvent(Entry entry) {
    PastVerdict past = entry.verdict;
    Evidence evidence =
        switch (past.verdict()) {
          case LEFT -> Evidence.GOODBYE;
          case ALIVE -> Evidence.BEAT;
          default -> Evidence.SILENCE;
        };
    return new Takeover.LastEvent(
        entry.judge,
        new PastVerdict(past.atEpochMillis(), past.verdict(), evidence, past.reason()));
  }

  List<History.Event> journal() {
    return List.copyOf(journal.values());
  }

  int count() {
    return journal.size();
  }

  void publish(String id, PastVerdict verdict, boolean isOutOfSight) {
    Entry entry = entry(id, verdict, isOutOfSight);
    unsent.add(entry);
    loop.later(Math.max(0, flushedNanos + GATHER_NANOS - time.now()), this::flush);
  }

  private Entry entry(String id, PastVerdict verdict, boolean isOutOfSight) {
    String key = process.id + "/" + process.birth + "/" + ++number;
    long atMillis = process.run.nowMillis() - (process.epochMillis() - verdict.atEpochMillis());
    return new Entry(
        key, number, process.id, id, verdict, process.isPartial(isOutOfSight), atMillis);
  }

  void onJudgeDied(String node) {
    deadJudges.add(node);
  }

  void onOwnDeath() {
    unsent.clear();
    newest.values().stream()
        .filter(entry -> entry.verdict.verdict() == Verdict.SUSPECT)
        .forEach(entry -> unconfirmed.put(entry.id, ticks));
    position = 0; // it may have read a log of its own
  }

  private void flush() {
    if (time.now() - flushedNanos > STALL_NANOS) {
      isHeld = true;
      heldUntilNanos = time.now() + HOLD_NANOS;
    }
    flushedNanos = time.now();
    isHeld &= time.now() < heldUntilNanos || process.gossip().impaired();
    if (isHeld || unsent.isEmpty()) {
      return;
    }
    List<Entry> batch = List.copyOf(unsent);
    unsent.clear();
    batch.forEach(this::tell);
    process.store.call(() -> log().addAll(batch)).onSuccess(done -> readSoon());
    Network network = process.cluster.network;
    for (SimProcess other : process.run.processes()) {
      if (!other.equals(process) && !network.isBlocked(process.node, other.node)) {
        other.events.loop.later(
            network.segmentNanos(process.node, other.node), () -> other.events.hear(batch));
      }
    }
  }

  private void hear(List<Entry> batch) {
    if (isLoaded && process.store.members() > 0) {
      batch.stream().filter(entry -> !journal.containsKey(entry.key)).forEach(unlogged::add);
      batch.forEach(this::tell);
      readSoon();
    }
  }

  private void readSoon() {
    loop.later(READ_SOON_NANOS, this::read);
  }

  /** Reads the new part of the log. */
  void read() {
    process
        .store
        .call(() -> log().size())
        .onSuccess(
            end -> {
              while (position < end) {
                unlogged.remove(log().get(position));
                tell(log().get(position++));
              }
              isLoaded = true;
            });
  }

  /** Passes an event to this node's readers, unless they have it. */
  private void tell(Entry entry) {
    if (journal.containsKey(entry.key)) {
      return;
    }
    PastVerdict past = entry.verdict;
    History.Event event =
        new History.Event(
            entry.key,
            entry.id,
            past.verdict().name(),
            entry.isPartial,
            past.reason(),
            entry.atMillis,
            process.run.nowMillis());
    journal.put(entry.key, event);
    process.run.history.add(event);
    Entry last = newest.get(entry.id);
    boolean isLate = last != null && ORDER.compare(last, entry) > 0;
    if (!isLate) {
      newest.put(entry.id, entry);
    }
    unconfirmed.remove(entry.id);
    if ((isLate || entry.isPartial) && past.verdict() != Verdict.ALIVE) {
      unconfirmed.put(entry.id, ticks);
    }
  }

  private void tick() {
    flush();
    ticks++;
    if (!deadJudges.isEmpty() && process.store.isUsable()) {
      List<Entry> orphans = unlogged.stream().filter(e -> deadJudges.contains(e.judge)).toList();
      deadJudges.clear();
      process.store.call(() -> log().addAll(orphans));
    }
    boolean isWhole =
        process.store.isUsable() && !process.gossip().impaired() && !process.isPartial(false);
    boolean hasStalled = time.now() - tickedNanos > 2 * SECOND;
    tickedNanos = time.now();
    wholeTicks = isWhole && !hasStalled ? wholeTicks + 1 : 0;
    if (wholeTicks >= SETTLE_TICKS) {
      List.copyOf(unconfirmed.keySet()).forEach(this::repair);
    }
  }

  private void repair(String id) {
    if (unconfirmed.getOrDefault(id, Long.MAX_VALUE) > ticks) {
      return;
    }
    unconfirmed.put(id, ticks + RETRY_TICKS);
    if (process.lookUp(id) == Verdict.ALIVE) {
      String reason = "beats are arriving; the previous verdict came from a node that missed them";
      long atMillis = process.epochMillis();
      tell(entry(id, new PastVerdict(atMillis, Verdict.ALIVE, Evidence.BEAT, reason), false));
    }
  }
}
