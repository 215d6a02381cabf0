package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.LruMap;
import io.phial.node.store.LogPage;
import io.phial.node.store.SharedLog;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds each cluster event to this node's journal once. Events come from broadcasts or, failing
 * that, from the log. Events missing from both become a gap. Runs on one event loop.
 *
 * <p>Each read starts at the last entry read. If that entry changed, the log was reset (all copies
 * were lost, or a partition healed). The follower then reads from the oldest entry, skips
 * duplicates by key and has this node's lost events appended again.
 */
final class LogFollower {
  private static final Logger LOG = LoggerFactory.getLogger(LogFollower.class);
  private static final int LIVES_MAX = 4_096;
  private static final int GAPS_MAX = 1_024;

  /** Time for a node to notice that the log lost some of its events, and to resend them. */
  static final int GAP_PATIENCE_TICKS = 15;

  /** A node's sequence numbers missing from the log. {@code size} shrinks as they arrive. */
  private record Gap(long dueTick, long position, LongSupplier size) {}

  private final SharedLog log;
  private final BooleanSupplier usable;
  private final EventJournal journal;
  private final EventOutbox outbox;
  private final Counter doubled;
  private final Counter malformed;
  private final Counter restarts;
  private final Map<String, SeenSequenceNumbers> seen = new LruMap<>(LIVES_MAX);
  private final Map<String, VerdictEvent> nodes = new LinkedHashMap<>();

  private final ArrayDeque<Gap> gaps = new ArrayDeque<>();
  private final Set<String> deadJudges = new HashSet<>();
  private long ticks;
  private long next;
  private byte @Nullable [] last;
  private boolean busy;
  private boolean again;
  private boolean restarted;

  /** Entries overwritten unread and not yet matched to a gap in a node's sequence numbers. */
  private long overrun;

  /** Node runs with no log entry since the last overrun. */
  private final Set<String> behind = new HashSet<>();

  LogFollower(
      SharedLog log,
      BooleanSupplier usable,
      EventJournal journal,
      EventOutbox outbox,
      MeterRegistry meters) {
    this.log = log;
    this.usable = usable;
    this.journal = journal;
    this.outbox = outbox;
    this.doubled = Counter.builder("phial.events.doubled").register(meters);
    this.malformed = Counter.builder("phial.events.malformed").register(meters);
    this.restarts = Counter.builder("phial.events.log.restarts").register(meters);
  }

  /** Returns the log's latest verdict about a node, or null. */
  @Nullable VerdictEvent nodeVerdict(String id) {
    return nodes.get(id);
  }

  /**
   * Handles a broadcast event. Ignores node verdicts, which this node observes itself. Also ignores
   * events before the initial read, because the log will supply them.
   */
  void hear(VerdictEvent event) {
    EventOrigin origin = event.origin();
    if (origin != null
        && event.kind() == VerdictEvent.Kind.CLIENT
        && journal.isLoaded()
        && numbersOf(origin).see(origin.number()) != SeenSequenceNumbers.Sight.AGAIN) {
      journal.tell(event);
    }
  }

  private SeenSequenceNumbers numbersOf(EventOrigin origin) {
    return seen.computeIfAbsent(lifeOf(origin), unseen -> new SeenSequenceNumbers());
  }

  private static String lifeOf(EventOrigin origin) {
    return origin.judge() + "/" + origin.life();
  }

  /** Reads new entries. Call only on the follower's event loop. */
  void poll() {
    if (!usable.getAsBoolean()) {
      return;
    }
    if (busy) {
      again = true;
      return;
    }
    busy = true;
    log.readEvents(Math.max(0, next - 1), SharedLog.PAGE_MAX)
        .onComplete(
            read -> {
              busy = false;
              boolean more = again;
              again = false;
              if (read.succeeded()) {
                more |= take(read.result());
              }
              if (more) {
                poll();
              }
            });
  }

  /** Processes a page and returns whether more entries are available. */
  private boolean take(LogPage page) {
    int begin = 0;
    if (last != null) {
      boolean shorter = page.end() < next;
      boolean overlaps = page.first() == next - 1 && !page.entries().isEmpty();
      if (shorter || (overlaps && !Arrays.equals(page.entries().get(0), last))) {
        restart();
        return true;
      }
      begin = overlaps ? 1 : 0;
      if (page.first() > next) {
        overrun(page.first(), page.first() - next);
      }
    }
    for (int i = begin; i < page.entries().size(); i++) {
      take(page.first() + i, page.entries().get(i));
    }
    if (!page.entries().isEmpty()) {
      last = page.entries().get(page.entries().size() - 1);
      next = page.next();
    }
    if (page.next() >= page.end()) {
      caughtUp();
      return false;
    }
    return true;
  }

  // Report the gap now, because a dead node sends no later number that would reveal it. Subtract
  // the events already received by broadcast, which are usually the majority.
  private void overrun(long position, long entries) {
    long missed = entries - journal.awaited();
    if (missed > 0) {
      LOG.warn("the event log overwrote {} entries before this node read them", entries);
      journal.appendGap(position, missed);
      overrun += missed;
      behind.clear();
      behind.addAll(seen.keySet());
    }
  }

  /** Returns a node's missing events, minus those already reported as an overrun. */
  private long gap(String life, long missed) {
    long gap = missed;
    if (behind.remove(life) && gap > 0) {
      long told = Math.min(gap, overrun);
      overrun -= told;
      gap -= told;
    }
    if (behind.isEmpty()) {
      overrun = 0;
    }
    return gap;
  }

  private void caughtUp() {
    if (restarted) {
      restarted = false;
      outbox.resend(journal.awaitedFrom(anyJudge -> true));
    }
    journal.caughtUp(System.nanoTime());
  }

  private void restart() {
    LOG.warn("the event log was reset; reading from its oldest entry");
    restarts.increment();
    next = 0;
    last = null;
    restarted = true;
    journal.logBeganAnew();
  }

  private void take(long position, byte[] entry) {
    VerdictEvent event;
    EventOrigin origin;
    try {
      event = EventLine.decode(new String(entry, StandardCharsets.UTF_8));
      origin = event.origin();
    } catch (IllegalArgumentException e) {
      malformed.increment();
      return;
    }
    if (origin == null) {
      malformed.increment();
      return;
    }
    if (event.kind() == VerdictEvent.Kind.NODE) {
      remember(event);
    }
    if (outbox.isOwn(origin)) {
      journal.place(position, event);
      return;
    }
    SeenSequenceNumbers numbers = numbersOf(origin);
    SeenSequenceNumbers.Sight sight = numbers.see(origin.number());
    checkForGap(position, origin, numbers);
    boolean isLate = restarted || sight == SeenSequenceNumbers.Sight.LATE;
    if (!journal.place(position, event)
        && (sight == SeenSequenceNumbers.Sight.AGAIN || !journal.append(position, event, isLate))) {
      doubled.increment();
    }
  }

  private void checkForGap(long position, EventOrigin origin, SeenSequenceNumbers numbers) {
    long before = numbers.logged();
    long missed = numbers.missedBefore(origin.number());
    long untold = gap(lifeOf(origin), missed);
    if (untold > 0 && journal.isLoaded() && gaps.size() < GAPS_MAX) {
      LongSupplier size = () -> numbers.unseenBetween(before, origin.number()) - (missed - untold);
      gaps.add(new Gap(ticks + GAP_PATIENCE_TICKS, position, size));
    } else if (untold > 0) {
      journal.appendGap(position, untold);
    }
  }

  /** Notes that a node will not log the events that it has broadcast. */
  void onJudgeDied(String node) {
    deadJudges.add(node);
  }

  // A node that starts later has only the log. Several nodes may do this; readers skip the copies.
  private void logOrphans() {
    Set<String> judges = Set.copyOf(deadJudges);
    deadJudges.clear();
    List<byte[]> entries =
        journal.awaitedFrom(judges::contains).stream()
            .limit(SharedLog.PAGE_MAX)
            .map(event -> EventLine.encode(event).getBytes(StandardCharsets.UTF_8))
            .toList();
    if (!entries.isEmpty()) {
      log.appendEvents(entries).onFailure(failure -> deadJudges.addAll(judges));
    }
  }

  /** Reports skipped events that have not turned up as missed; call once a second. */
  void tick() {
    ticks++;
    if (!deadJudges.isEmpty() && usable.getAsBoolean()) {
      logOrphans();
    }
    while (!gaps.isEmpty() && gaps.element().dueTick() <= ticks) {
      Gap gap = gaps.remove();
      long missed = gap.size().getAsLong();
      if (missed > 0) {
        journal.appendGap(gap.position(), missed);
      }
    }
  }

  private void remember(VerdictEvent event) {
    nodes.put(event.id(), event);
    if (nodes.size() > LIVES_MAX) {
      nodes.remove(nodes.keySet().iterator().next());
    }
  }
}
