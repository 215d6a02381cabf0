package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.routing.StallWatch;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a report is old news. Reports about one client reach its owner through several
 * nodes, and any of them may have stalled. It remembers the statements and deaths of the last
 * minute, because no report is older. Not thread-safe.
 */
final class Precedence {
  /** A report that took longer is late. A faster one counts from its arrival. */
  static final long LATE_NANOS = 100 * MILLI;

  private static final int ENTRIES_MAX = 1 << 15;

  /** The steps of a run, ordered by how bad it is to lose them. The worst comes last. */
  private static final List<Step> BY_GRAVITY =
      List.of(Step.LOG, Step.START, Step.SUCCESS, Step.FAILURE);

  /** How much a report may change. */
  enum Weight {
    /** A plain beat ends neither a statement nor a death that may be newer. */
    BEAT,
    /** A job's run must be newer than its last one. It may end a death, which its delay caused. */
    RUN,
    /** Other statements must be newer than the client's last beat, too. */
    STATEMENT
  }

  /**
   * A statement, or a death by silence.
   *
   * @param source the statement's connection or session, whose reports are in order; or null
   * @param step what a job has reported; or null
   * @param origin the node that read the statement; empty if unknown
   * @param earliestNanos the earliest time at which the statement may have been sent
   */
  private record Entry(
      long atNanos,
      boolean isStatement,
      @Nullable Object source,
      @Nullable Step step,
      String origin,
      long earliestNanos) {
    Entry(long atNanos, boolean isStatement) {
      this(atNanos, isStatement, null, null, "", atNanos);
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  private record Run(String id, long incarnation) {}

  /** When each named run ended. A job repeats its report, perhaps while its next run goes on. */
  private final Map<Run, Long> endedNanos = new LinkedHashMap<>();

  /** Stands in for the entries that did not fit. */
  private @Nullable Entry evicted;

  void onStatement(String id, Delivery statement) {
    onStatement(id, statement, null);
  }

  void onStatement(String id, Delivery statement, @Nullable Step step) {
    put(
        id,
        new Entry(
            statement.readNanos(),
            true,
            source(statement),
            step,
            statement.origin(),
            statement.earliestNanos()));
  }

  /** Notes a statement that the previous owner applied. */
  void onRestored(String id, long atNanos) {
    put(id, new Entry(atNanos, true));
  }

  void onDeath(String id, long nowNanos) {
    put(id, new Entry(nowNanos, false));
  }

  void onRunEnded(String id, long incarnation, long nowNanos) {
    if (incarnation != 0) {
      endedNanos.put(new Run(id, incarnation), nowNanos);
    }
    if (endedNanos.size() > ENTRIES_MAX) {
      endedNanos.remove(endedNanos.keySet().iterator().next());
    }
  }

  boolean hasRunEnded(String id, long incarnation) {
    return endedNanos.containsKey(new Run(id, incarnation));
  }

  /** Forgets all statements and runs of a client. */
  void forget(String id) {
    entries.remove(id);
    endedNanos.keySet().removeIf(run -> run.id.equals(id));
  }

  private void put(String id, Entry entry) {
    entries.remove(id);
    entries.put(id, entry);
    if (entries.size() > ENTRIES_MAX) {
      Entry oldest = entries.remove(entries.keySet().iterator().next());
      if (evicted == null || Objects.requireNonNull(oldest).atNanos - evicted.atNanos > 0) {
        evicted = new Entry(Objects.requireNonNull(oldest).atNanos, true);
      }
    }
  }

  private static @Nullable Object source(Delivery delivery) {
    Sender from = delivery.report().from();
    if (from instanceof Sender.Datagram datagram) {
      return datagram.session();
    }
    return from instanceof Sender.Connected ? List.of(delivery.origin(), from) : null;
  }

  /** Whether a report may be older than the client's last statement or death. */
  boolean mayPredateStatement(String id, Delivery delivery, Weight weight) {
    Entry entry = entries.getOrDefault(id, evicted);
    return entry != null
        && delivery.earliestNanos() - entry.atNanos < 0
        && (entry.isStatement || weight == Weight.BEAT)
        && (entry.source == null || !entry.source.equals(source(delivery)));
  }

  /**
   * Whether another node read a job's last report while this one may have waited in a stall. {@link
   * #LATE_NANOS} gives no leeway here, because that node may have confirmed its report.
   */
  boolean isOvertaken(String id, Delivery delivery) {
    Entry last = entries.get(id);
    return last != null
        && last.step != null
        && !last.origin.equals(delivery.origin())
        && delivery.waitedNanos() > StallWatch.STALL_NANOS
        && delivery.earliestNanos() - last.atNanos < 0;
  }

  /**
   * Whether a job's report counts although it may be older than the last one. Reports that have
   * waited in the same stall have no known order. So a result still ends a start, and a failure
   * still follows a success. A report that may have waited since before that stall does not count.
   */
  boolean outranksLastStep(String id, Delivery delivery, Step step) {
    Entry last = entries.get(id);
    return last != null
        && last.step != null
        && BY_GRAVITY.indexOf(step) > BY_GRAVITY.indexOf(last.step)
        && last.earliestNanos - delivery.earliestNanos() <= LATE_NANOS;
  }

  /** Whether a report may be older than a beat that arrived this long ago. */
  static boolean mayPredateBeat(Delivery delivery, long silenceNanos, long nowNanos) {
    return nowNanos - delivery.earliestNanos() - LATE_NANOS > silenceNanos;
  }

  /** Returns the time since a client's last statement, or -1 if it made none lately. */
  long statementAgeNanos(String id, long nowNanos) {
    Entry entry = entries.get(id);
    return entry != null && entry.isStatement ? Math.max(0, nowNanos - entry.atNanos) : -1;
  }

  void expire(long nowNanos) {
    Iterator<Entry> oldest = entries.values().iterator();
    while (oldest.hasNext() && nowNanos - oldest.next().atNanos > Router.AGE_NANOS_MAX) {
      oldest.remove();
    }
    Iterator<Long> ends = endedNanos.values().iterator();
    while (ends.hasNext() && nowNanos - ends.next() > Router.AGE_NANOS_MAX) {
      ends.remove();
    }
  }
}
