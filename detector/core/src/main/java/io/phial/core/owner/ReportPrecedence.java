package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a report is outdated. Reports about one client reach its owner through several
 * nodes, and any of them may have stalled. It remembers the durable reports and deaths of the last
 * minute, because no report is older. Not thread-safe.
 */
final class ReportPrecedence {
  /** A report that took longer is late. A faster one counts from its arrival. */
  static final long LATE_NANOS = 100 * MILLI;

  private static final int ENTRIES_MAX = 1 << 15;

  /** How bad it is to lose a report. The highest priority comes last. */
  enum Priority {
    /** The next beat makes up for it. */
    BEAT,
    /** A registration, an announced silence, a goodbye, or the log of a run. */
    CHANGE,
    START,
    SUCCESS,
    FAILURE;

    static Priority of(Step step) {
      return switch (step) {
        case LOG -> CHANGE;
        case START -> START;
        case SUCCESS -> SUCCESS;
        case FAILURE -> FAILURE;
      };
    }
  }

  /**
   * A durable report, or a death by silence.
   *
   * @param source the durable report's connection or session, whose reports are in order; or null
   * @param priority null for a death, which any report but an old beat may end
   * @param origin the node that read the durable report; empty if unknown
   * @param earliestNanos the earliest time at which the durable report may have been sent
   */
  private record Entry(
      long atNanos,
      @Nullable Object source,
      @Nullable Priority priority,
      String origin,
      long earliestNanos) {
    Entry(long atNanos, boolean isDurable) {
      this(atNanos, null, isDurable ? Priority.FAILURE : null, "", atNanos);
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  private record RunId(String id, long incarnation) {}

  /** When each named run ended. A job repeats its report, perhaps while its next run goes on. */
  private final Map<RunId, Long> endedNanos = new LinkedHashMap<>();

  /** Stands in for the entries that did not fit. */
  private @Nullable Entry evicted;

  void onDurableReport(String id, Delivery durableReport, Priority priority) {
    put(
        id,
        new Entry(
            durableReport.readNanos(),
            source(durableReport),
            priority,
            durableReport.origin(),
            durableReport.earliestNanos()));
  }

  /** Notes a durable report that the previous owner applied. */
  void onRestored(String id, long atNanos) {
    put(id, new Entry(atNanos, true));
  }

  void onDeath(String id, long nowNanos) {
    put(id, new Entry(nowNanos, false));
  }

  void onRunEnded(String id, long incarnation, long atNanos) {
    if (incarnation != 0) {
      endedNanos.put(new RunId(id, incarnation), atNanos);
    }
    if (endedNanos.size() > ENTRIES_MAX) {
      endedNanos.remove(endedNanos.keySet().iterator().next());
    }
  }

  boolean hasRunEnded(String id, long incarnation, long nowNanos) {
    // The runs of a previous owner come out of order, so they may expire late.
    Long atNanos = endedNanos.get(new RunId(id, incarnation));
    return atNanos != null && nowNanos - atNanos <= Report.AGE_NANOS_MAX;
  }

  /** Forgets all durable reports and runs of a client. */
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

  /**
   * The one comparison of reports. A report counts if it follows what the owner knows, because both
   * came over one connection or session, or because it was sent later. If both have waited in the
   * same stall, the higher priority wins. Any other is not confirmed, so its sender repeats it. It
   * must not undo what another node has confirmed meanwhile, which may have been its own repeat.
   *
   * @param silenceNanos since the client's last beat or run, or {@code Shard.SILENCE_UNKNOWN}
   * @param isBeating whether that beat is later than the client's last durable report or death
   * @param followsBeats whether the report has come the same way as that beat
   */
  boolean isOutdated(
      String id,
      Delivery report,
      Priority priority,
      long silenceNanos,
      boolean isBeating,
      boolean followsBeats,
      long nowNanos) {
    Entry last = entries.getOrDefault(id, evicted);
    boolean isBeat = priority == Priority.BEAT;
    boolean isOvertaken =
        !isBeat && !followsBeats && mayPredateBeat(report, silenceNanos, nowNanos);
    if (last == null
        || report.earliestNanos() - last.atNanos >= 0
        || (last.source != null && last.source.equals(source(report)))) {
      return isOvertaken;
    } else if (last.priority == null || isBeat) {
      return isOvertaken || (isBeat && !isBeating);
    }
    boolean isFromOtherStall =
        report.waitedNanos() > StallDetector.STALL_NANOS && !last.origin.equals(report.origin());
    boolean hasHigherPriority =
        priority.compareTo(last.priority) > 0
            && last.earliestNanos - report.earliestNanos() <= LATE_NANOS;
    return (isFromOtherStall && !(isBeating && followsBeats))
        || (!hasHigherPriority && (isOvertaken || !isBeating));
  }

  /** Whether a report may be older than a beat that arrived this long ago. */
  static boolean mayPredateBeat(Delivery delivery, long silenceNanos, long nowNanos) {
    return nowNanos - delivery.earliestNanos() - LATE_NANOS > silenceNanos;
  }

  /**
   * Returns the time since a client's last durable report, or -1 if it made none lately. A start
   * that has waited counts from when it may have been sent, so it loses to a result at another
   * node.
   */
  long durableReportAgeNanos(String id, long nowNanos) {
    Entry entry = entries.get(id);
    if (entry == null || entry.priority == null) {
      return -1;
    }
    long atNanos = entry.priority == Priority.START ? entry.earliestNanos : entry.atNanos;
    return Math.max(0, nowNanos - atNanos);
  }

  /** Whether this is the last durable report that a client's owner has accepted. */
  boolean isLast(String id, Delivery delivery) {
    Entry last = entries.get(id);
    return last != null && last.priority != null && last.atNanos == delivery.readNanos();
  }

  void expire(long nowNanos) {
    Iterator<Entry> oldest = entries.values().iterator();
    while (oldest.hasNext() && nowNanos - oldest.next().atNanos > Report.AGE_NANOS_MAX) {
      oldest.remove();
    }
    Iterator<Long> ends = endedNanos.values().iterator();
    while (ends.hasNext() && nowNanos - ends.next() > Report.AGE_NANOS_MAX) {
      ends.remove();
    }
  }
}
