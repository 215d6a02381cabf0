package io.phial.chaos.qos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A recorded trace. The file is read once to check it and to find each sender's interval and clock
 * offset, and again for each replay. One whose arrival times go back is sorted in memory if it is
 * not too long.
 */
final class RecordedTrace implements Trace {
  /** The maximum number of senders. */
  static final int CLIENTS_MAX = 100_000;

  /** The maximum number of rows. */
  static final long ROWS_MAX = 200_000_000L;

  /** The maximum number of rows if the file is not sorted by arrival time. */
  static final int UNSORTED_ROWS_MAX = 4_000_000;

  private final Path file;
  private final TimeUnitOfTrace unit;
  private final long givenIntervalNanos;
  private final long usualIntervalNanos;
  private final boolean isCutOff;

  /** The rows that arrived, if the file is not in that order; otherwise empty. */
  private final List<TraceLines.Row> sorted = new ArrayList<>();

  private Senders scanned = new Senders();
  private long rows;

  /**
   * Checks the file.
   *
   * @param intervalNanos the interval of every sender, or 0 to find it
   * @throws IOException when a line is wrong
   */
  RecordedTrace(Path file, TimeUnitOfTrace unit, long intervalNanos) throws IOException {
    this.file = file;
    this.unit = unit;
    this.givenIntervalNanos = intervalNanos;
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new IOException("must be a regular file, because it is read several times");
    }
    boolean isSorted;
    try (TraceLines first = new TraceLines(file, unit)) {
      isSorted = scan(first);
      isCutOff = first.isCutOff();
    }
    if (!isSorted) {
      sort();
    }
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
      rows++;
      check(row.line());
      Long arrived = row.arrivedNanos();
      if (arrived != null && arrived < arrivedNanos && regress == 0) {
        regress = row.line();
      }
      arrivedNanos = arrived == null ? arrivedNanos : Math.max(arrivedNanos, arrived);
      if (regress > 0 && rows > UNSORTED_ROWS_MAX) {
        throw TraceLines.error(
            regress,
            "arrival time must not go back in a file of more than "
                + UNSORTED_ROWS_MAX
                + " rows; sort it by arrival time");
      }
    }
    if (arrivedNanos == Long.MIN_VALUE) {
      throw TraceLines.error(1, "the file must have a beat that arrived");
    }
    return regress == 0;
  }

  private void check(long line) throws IOException {
    if (clients() > CLIENTS_MAX) {
      throw TraceLines.error(line, "clients and their restarts must be at most " + CLIENTS_MAX);
    }
    if (rows > ROWS_MAX) {
      throw TraceLines.error(line, "rows must be at most " + ROWS_MAX);
    }
  }

  /** Sorts the rows that arrived, and assigns them to senders again in that order. */
  private void sort() throws IOException {
    read(sorted::add);
    sorted.removeIf(row -> row.arrivedNanos() == null);
    sorted.sort(Comparator.comparingLong(row -> Objects.requireNonNull(row.arrivedNanos())));
    scanned = new Senders();
    for (TraceLines.Row row : sorted) {
      scanned.of(row);
      check(row.line());
    }
  }

  /** Reads the file again, without the rows that a recorder has added since the check. */
  private void read(Consumer<TraceLines.Row> sink) throws IOException {
    try (TraceLines lines = new TraceLines(file, unit)) {
      for (long n = 0; n < rows; n++) {
        Optional.ofNullable(lines.next()).ifPresent(sink);
      }
    }
  }

  @Override
  public void replay(Consumer<Beat> sink) throws IOException {
    Senders replayed = new Senders();
    Consumer<TraceLines.Row> replay = row -> pass(row, replayed.of(row).number(), sink);
    if (sorted.isEmpty()) {
      read(replay);
    } else {
      sorted.forEach(replay);
    }
  }

  private void pass(TraceLines.Row row, int client, Consumer<Beat> sink) {
    Sender sender = scanned.all().get(client);
    Long arrived = row.arrivedNanos();
    if (arrived != null) {
      Long sent = sender.hasSendTimes() ? row.sentNanos() : null;
      long sentNanos = sent == null ? arrived : sent + sender.clockOffsetNanos();
      boolean isOwn = givenIntervalNanos == 0 && sender.intervalNanos() > 0;
      long interval = isOwn ? sender.intervalNanos() : usualIntervalNanos;
      sink.accept(new Beat(client, row.sequence(), sentNanos, arrived, interval, ""));
    }
  }

  /** Explains where the replay departs from the file. */
  List<String> notes() {
    List<String> notes = new ArrayList<>();
    note(
        notes,
        "Counters that restart: %d. The gap before a restart is not judged.",
        scanned.restarts());
    note(
        notes,
        "Rows ignored because they repeat a beat or come after a later one: %d.",
        scanned.oldRows());
    if (isCutOff) {
      notes.add("The last row is cut off and ignored.");
    }
    List<Sender> timed = scanned.all().stream().filter(Sender::hasSendTimes).toList();
    note(
        notes,
        "Senders without usable send times: %d. Their detection times start at the last arrival.",
        clients() - timed.size());
    note(
        notes,
        "Senders whose clock differs from the receiver's: %d."
            + " Their detection times leave out the delay of their fastest beat.",
        timed.stream().filter(sender -> sender.clockOffsetNanos() != 0).count());
    return notes;
  }

  private static void note(List<String> notes, String text, long count) {
    if (count > 0) {
      notes.add(QosReport.format(text, count));
    }
  }

  @Override
  public String name() {
    return String.valueOf(file.getFileName());
  }

  int clients() {
    return scanned.all().size();
  }

  @Override
  public long intervalNanos() {
    return usualIntervalNanos;
  }
}
