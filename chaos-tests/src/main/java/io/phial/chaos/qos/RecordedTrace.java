package io.phial.chaos.qos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A recorded trace. The file is read twice: first to check it and to find each sender's interval
 * and clock offset, then as a stream. One whose arrival times go back is sorted in memory if it is
 * not too long.
 */
final class RecordedTrace implements BeatSource {
  /** The maximum number of senders. */
  static final int CLIENTS_MAX = 100_000;

  /** The maximum number of rows. */
  static final long ROWS_MAX = 200_000_000L;

  /** The maximum number of rows if the file is not sorted by arrival time. */
  static final int UNSORTED_ROWS_MAX = 4_000_000;

  private final String name;
  private final TraceLines lines;
  private Senders scanned = new Senders();
  private final Senders replayed = new Senders();
  private final long givenIntervalNanos;
  private final long usualIntervalNanos;
  private final @Nullable Iterator<TraceLines.Row> sorted;
  private final boolean isCutOff;
  private long rowsLeft;

  /**
   * Checks the file.
   *
   * @param intervalNanos the interval of every sender, or 0 to find it
   * @throws TraceFormatException when a line is wrong
   */
  RecordedTrace(Path file, TimeUnitOfTrace unit, long intervalNanos) throws IOException {
    this.name = String.valueOf(file.getFileName());
    this.givenIntervalNanos = intervalNanos;
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new IOException("must be a regular file, because it is read several times");
    }
    boolean isSorted;
    try (TraceLines first = new TraceLines(file, unit)) {
      isSorted = scan(first);
      isCutOff = first.isCutOff();
    }
    this.lines = new TraceLines(file, unit);
    this.sorted = isSorted ? null : sort().iterator();
    long[] known =
        scanned.all().stream()
            .mapToLong(Sender::intervalNanos)
            .filter(n -> n > 0)
            .sorted()
            .toArray();
    long median = known.length == 0 ? Schedule.SECOND : known[(known.length - 1) / 2];
    this.usualIntervalNanos = intervalNanos > 0 ? intervalNanos : median;
  }

  /** True when arrival times never go back. */
  private boolean scan(TraceLines first) throws IOException {
    long regress = 0;
    long arrivedNanos = Long.MIN_VALUE;
    for (TraceLines.Row row = first.next(); row != null; row = first.next()) {
      scanned.of(row);
      check(++rowsLeft, row.line());
      Long arrived = row.arrivedNanos();
      if (arrived != null && arrived < arrivedNanos && regress == 0) {
        regress = row.line();
      }
      arrivedNanos = arrived == null ? arrivedNanos : Math.max(arrivedNanos, arrived);
      if (regress > 0 && rowsLeft > UNSORTED_ROWS_MAX) {
        throw new TraceFormatException(
            regress,
            "arrival time must not go back in a file of more than "
                + UNSORTED_ROWS_MAX
                + " rows; sort it by arrival time");
      }
    }
    if (arrivedNanos == Long.MIN_VALUE) {
      throw new TraceFormatException(1, "the file must have a beat that arrived");
    }
    return regress == 0;
  }

  private void check(long rows, long line) throws TraceFormatException {
    if (clients() > CLIENTS_MAX) {
      throw new TraceFormatException(
          line, "clients and their restarts must be at most " + CLIENTS_MAX);
    }
    if (rows > ROWS_MAX) {
      throw new TraceFormatException(line, "rows must be at most " + ROWS_MAX);
    }
  }

  /** Sorts the rows that arrived, and assigns them to senders again in that order. */
  private List<TraceLines.Row> sort() throws IOException {
    List<TraceLines.Row> rows = new ArrayList<>();
    for (TraceLines.Row row = lines.next(); row != null && rowsLeft-- > 0; row = lines.next()) {
      if (row.arrivedNanos() != null) {
        rows.add(row);
      }
    }
    rows.sort(Comparator.comparingLong(row -> Objects.requireNonNull(row.arrivedNanos())));
    scanned = new Senders();
    for (TraceLines.Row row : rows) {
      scanned.of(row);
      check(rows.size(), row.line());
    }
    rowsLeft = rows.size();
    return rows;
  }

  /** Returns the next beat that arrived, or null. Ignores rows that a recorder added since. */
  private @Nullable Beat read() throws IOException {
    while (rowsLeft-- > 0) {
      TraceLines.Row row = sorted == null ? lines.next() : sorted.next();
      if (row == null) {
        break;
      }
      Sender sender = scanned.all().get(replayed.of(row).number());
      Long arrived = row.arrivedNanos();
      if (arrived != null) {
        Long sent = sender.hasSendTimes() ? row.sentNanos() : null;
        boolean isOwn = givenIntervalNanos == 0 && sender.intervalNanos() > 0;
        return new Beat(
            sender.number(),
            row.sequence(),
            sent == null ? arrived : sent + sender.clockOffsetNanos(),
            arrived,
            isOwn ? sender.intervalNanos() : usualIntervalNanos,
            Part.STEADY);
      }
    }
    return null;
  }

  /** Explains where the replay departs from the file. */
  List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (scanned.restarts() > 0) {
      notes.add(
          "Counters that restart: "
              + scanned.restarts()
              + ". The gap before a restart is not judged.");
    }
    if (scanned.oldRows() > 0) {
      notes.add(
          "Rows ignored because they repeat a beat or come after a later one: "
              + scanned.oldRows()
              + ".");
    }
    if (isCutOff) {
      notes.add("The last row is cut off and ignored.");
    }
    note(
        notes,
        sender -> !sender.hasSendTimes(),
        "Senders without usable send times: ",
        ". Their detection times start at the last arrival.");
    note(
        notes,
        sender -> sender.hasSendTimes() && sender.clockOffsetNanos() != 0,
        "Senders whose clock differs from the receiver's: ",
        ". Their detection times leave out the delay of their fastest beat.");
    return notes;
  }

  private void note(List<String> notes, Predicate<Sender> applies, String before, String after) {
    long count = scanned.all().stream().filter(applies).count();
    if (count > 0) {
      notes.add(before + count + after);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int clients() {
    return scanned.all().size();
  }

  @Override
  public long intervalNanos() {
    return usualIntervalNanos;
  }

  @Override
  public boolean next(Beats batch) throws IOException {
    batch.clear();
    while (!batch.isFull()) {
      Beat beat = read();
      if (beat == null) {
        break;
      }
      batch.add(beat);
    }
    return batch.size() > 0;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
