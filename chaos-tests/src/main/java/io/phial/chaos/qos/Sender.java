package io.phial.chaos.qos;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** What the rows of a recorded trace say about one sender's interval and clock. */
final class Sender {
  /** The interval is the median of this many first steps. */
  private static final int STEPS = 32;

  /** If even the fastest beat seems to take longer, the sender's clock is behind. */
  private static final long DELAY_NANOS_MAX = Schedule.SECOND;

  /** The first times between beats on one clock, divided by the number of beats sent. */
  private static final class Steps {
    private long[] nanos = new long[0];
    private long lastSequence;
    private @Nullable Long lastNanos;

    void add(long sequence, @Nullable Long atNanos) {
      if (atNanos == null || nanos.length == STEPS) {
        return;
      }
      if (lastNanos != null && sequence > lastSequence) {
        nanos = Arrays.copyOf(nanos, nanos.length + 1);
        nanos[nanos.length - 1] = (atNanos - lastNanos) / (sequence - lastSequence);
        Arrays.sort(nanos);
      }
      lastSequence = sequence;
      lastNanos = atNanos;
    }

    /** Falls back on the mean for a clock that is coarser than the interval. */
    long typical() {
      long median = nanos.length == 0 ? 0 : nanos[(nanos.length - 1) / 2];
      return median > 0 ? median : (long) Arrays.stream(nanos).average().orElse(0);
    }
  }

  private final int number;
  private final Steps sends = new Steps();
  private final Steps arrivals = new Steps();
  private TraceLines.Row newest;
  private long oldSequence;
  private int risingOldRows;
  private long delayNanosMin = Long.MAX_VALUE;

  Sender(int number, TraceLines.Row first) {
    this.number = number;
    this.newest = first;
    take(first);
  }

  int number() {
    return number;
  }

  /** Returns the row with the highest sequence number. */
  TraceLines.Row newest() {
    return newest;
  }

  /** Returns how many old numbers in a row, each higher than the last, would end with this one. */
  int risingOldRows(TraceLines.Row row) {
    return row.sequence() > oldSequence ? risingOldRows + 1 : 1;
  }

  /** Adds a row after the first. Returns false if its number is old. */
  boolean add(TraceLines.Row row) {
    boolean isNew = row.sequence() > newest.sequence();
    risingOldRows = isNew ? 0 : risingOldRows(row);
    oldSequence = row.sequence();
    if (isNew) {
      take(row);
    }
    return isNew;
  }

  private void take(TraceLines.Row row) {
    newest = row;
    sends.add(row.sequence(), row.sentNanos());
    arrivals.add(row.sequence(), row.arrivedNanos());
    if (row.sentNanos() != null && row.arrivedNanos() != null) {
      delayNanosMin = Math.min(delayNanosMin, row.arrivedNanos() - row.sentNanos());
    }
  }

  /** False if the send times are missing or do not advance. */
  boolean hasSendTimes() {
    return sends.typical() > 0;
  }

  /** Returns the interval, or 0 or less if the rows do not show it. */
  long intervalNanos() {
    return hasSendTimes() ? sends.typical() : arrivals.typical();
  }

  /** Returns what to add to a send time to put it on the receiver's clock. */
  long clockOffsetNanos() {
    boolean isPlausible = delayNanosMin >= 0 && delayNanosMin <= DELAY_NANOS_MAX;
    return isPlausible || delayNanosMin == Long.MAX_VALUE ? 0 : delayNanosMin;
  }
}
