package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.SenderClock.SECOND;

import io.phial.chaos.benchmark.qos.TraceFile.Row;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the rows of a recorded trace say about one sender's counter, interval and clock. */
final class Sender {
  /** The interval is the median of this many first steps. */
  private static final int STEPS = 32;

  /** This many old numbers in a row, each higher than the last, are not overtaken beats. */
  private static final int RISING_ROWS = 3;

  /** The first times between beats on one clock, divided by the number of beats sent. */
  private static final class Steps {
    private final List<Long> nanos = new ArrayList<>();
    private long lastSequence;
    private @Nullable Long lastNanos;
    private long typical;

    void add(long sequence, @Nullable Long atNanos) {
      if (atNanos == null || nanos.size() == STEPS) {
        return;
      }
      if (lastNanos != null) {
        nanos.add((atNanos - lastNanos) / (sequence - lastSequence));
        long median = median(nanos);
        // A clock that is coarser than the interval needs the mean.
        typical = median > 0 ? median : nanos.stream().mapToLong(n -> n).sum() / nanos.size();
      }
      lastSequence = sequence;
      lastNanos = atNanos;
    }
  }

  final int number;

  /** How many rows repeat a beat or come after a later one. Detectors ignore them. */
  long oldRows;

  private final Steps sends = new Steps();
  private final Steps arrivals = new Steps();
  private @Nullable Row newest;
  private long oldSequence;
  private int risingOldRows;
  private long delayNanosMin = Long.MAX_VALUE;

  Sender(int number) {
    this.number = number;
  }

  static long median(List<Long> values) {
    return values.stream().sorted().toList().get((values.size() - 1) / 2);
  }

  /** Adds the next row. Returns false instead if it shows that the counter has restarted. */
  boolean add(Row row) {
    if (newest != null && row.sequence() <= newest.sequence()) {
      risingOldRows = row.sequence() > oldSequence ? risingOldRows + 1 : 1;
      oldSequence = row.sequence();
      boolean isOld = risingOldRows < RISING_ROWS && !isRestart(row, newest);
      oldRows += isOld ? 1 : 0;
      return isOld;
    }
    newest = row;
    risingOldRows = 0;
    sends.add(row.sequence(), row.sent());
    arrivals.add(row.sequence(), row.arrived());
    if (row.sent() != null && row.arrived() != null) {
      delayNanosMin = Math.min(delayNanosMin, row.arrived() - row.sent());
    }
    return true;
  }

  private static boolean isRestart(Row row, Row newest) {
    Long sent = row.sent();
    if (sent == null) {
      return row.sequence() == 0; // as a node records it
    }
    boolean isSentLater = newest.sent() != null && sent > newest.sent();
    return isSentLater && row.sequence() < newest.sequence() && !sent.equals(row.arrived());
  }

  /** False if the send times are missing or do not advance. */
  boolean hasSendTimes() {
    return sends.typical > 0;
  }

  /** Returns the interval, or 0 or less if the rows do not show it. */
  long intervalNanos() {
    return hasSendTimes() ? sends.typical : arrivals.typical;
  }

  /**
   * Returns what to add to a send time to put it on the receiver's clock. The clocks differ if the
   * fastest beat seems to take less than nothing or more than a second.
   */
  long clockOffsetNanos() {
    boolean isPlausible = delayNanosMin >= 0 && delayNanosMin <= SECOND;
    return isPlausible || delayNanosMin == Long.MAX_VALUE || !hasSendTimes() ? 0 : delayNanosMin;
  }
}
