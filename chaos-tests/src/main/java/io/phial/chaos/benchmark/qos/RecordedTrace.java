package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.QosReport.format;
import static io.phial.chaos.benchmark.qos.SenderClock.SECOND;
import static io.phial.chaos.benchmark.qos.TraceFile.error;

import io.phial.chaos.benchmark.qos.TraceFile.Row;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A recorded trace. The file is read once to check it and to find each sender's interval and clock
 * offset, and again for each replay. One whose arrival times go back is sorted in memory if it is
 * not too long.
 */
final class RecordedTrace implements Trace {
  /** The maximum number of rows if the file is not sorted by arrival time. */
  static final int UNSORTED_ROWS_MAX = 4_000_000;

  private static final int CLIENTS_MAX = 100_000;
  private static final long ROWS_MAX = 200_000_000L;

  /**
   * Assigns rows to numbered senders. A client whose counter restarts becomes a new sender, as a
   * new incarnation does in a node. Its downtime is then not a mistake.
   */
  private static final class Senders {
    final Map<String, Sender> latest = new HashMap<>();
    final List<Sender> all = new ArrayList<>();

    Sender add(Row row) {
      Sender sender = latest.get(row.client());
      while (sender == null || !sender.add(row)) {
        if (all.size() == CLIENTS_MAX) {
          throw error(row.line(), "clients and their restarts must be at most " + CLIENTS_MAX);
        }
        sender = new Sender(all.size());
        latest.put(row.client(), sender);
        all.add(sender);
      }
      return sender;
    }
  }

  private final Path file;
  private final TimeUnit unit;
  private final boolean isIntervalGiven;
  private final long usualIntervalNanos;
  private final boolean isCutOff;

  /** The rows that arrived, if the file is not in that order; otherwise empty. */
  private final List<Row> sorted = new ArrayList<>();

  private Senders senders = new Senders();
  private long rows;
  private long lastLine;
  private long lastArrivalNanos = Long.MIN_VALUE;
  private long firstUnsortedLine;

  /**
   * Checks the file.
   *
   * @param intervalNanos the interval of every sender, or 0 to find it
   * @throws IllegalArgumentException if the file is unreadable or a line is wrong
   */
  RecordedTrace(Path file, TimeUnit unit, long intervalNanos) {
    this.file = file;
    this.unit = unit;
    if (!Files.isRegularFile(file)) {
      String problem = "must be a regular file, because it is read several times";
      throw new IllegalArgumentException(Files.exists(file) ? problem : "no such file");
    }
    TraceFile first = new TraceFile(unit);
    first.read(file, Long.MAX_VALUE, this::scan);
    isCutOff = first.isCutOff;
    if (lastArrivalNanos == Long.MIN_VALUE) {
      throw error(1, "the file must have a beat that arrived");
    }
    if (firstUnsortedLine > 0) {
      new TraceFile(unit).read(file, lastLine, sorted::add);
      sorted.removeIf(row -> row.arrived() == null);
      sorted.sort(Comparator.comparingLong(row -> Objects.requireNonNull(row.arrived())));
      senders = new Senders();
      sorted.forEach(senders::add);
    }
    List<Long> known = senders.all.stream().map(Sender::intervalNanos).filter(n -> n > 0).toList();
    isIntervalGiven = intervalNanos > 0;
    usualIntervalNanos =
        isIntervalGiven ? intervalNanos : known.isEmpty() ? SECOND : Sender.median(known);
  }

  private void scan(Row row) {
    senders.add(row);
    lastLine = row.line();
    if (row.arrived() != null && firstUnsortedLine == 0) {
      firstUnsortedLine = row.arrived() < lastArrivalNanos ? lastLine : 0;
      lastArrivalNanos = row.arrived();
    }
    if (++rows > ROWS_MAX) {
      throw error(lastLine, "rows must be at most " + ROWS_MAX);
    }
    if (firstUnsortedLine > 0 && rows > UNSORTED_ROWS_MAX) {
      String problem = "a file of more than " + UNSORTED_ROWS_MAX + " rows must be sorted";
      throw error(firstUnsortedLine, "the arrival time goes back, but " + problem);
    }
  }

  @Override
  public void replay(Consumer<Beat> sink) {
    Senders replayed = new Senders();
    Consumer<Row> replay = row -> pass(row, senders.all.get(replayed.add(row).number), sink);
    if (sorted.isEmpty()) {
      // A recorder may have added rows since the check.
      new TraceFile(unit).read(file, lastLine, replay);
    } else {
      sorted.forEach(replay);
    }
  }

  private void pass(Row row, Sender sender, Consumer<Beat> sink) {
    Long arrived = row.arrived();
    if (arrived != null) {
      Long sent = sender.hasSendTimes() ? row.sent() : null;
      long sentNanos = sent == null ? arrived : sent + sender.clockOffsetNanos();
      boolean isOwn = !isIntervalGiven && sender.intervalNanos() > 0;
      long interval = isOwn ? sender.intervalNanos() : usualIntervalNanos;
      sink.accept(new Beat(sender.number, row.sequence(), sentNanos, arrived, interval));
    }
  }

  /** Explains where the replay departs from the file. */
  List<String> notes() {
    int restarts = clients() - senders.latest.size();
    long old = senders.all.stream().mapToLong(sender -> sender.oldRows).sum();
    long untimed = senders.all.stream().filter(sender -> !sender.hasSendTimes()).count();
    long shifted = senders.all.stream().filter(sender -> sender.clockOffsetNanos() != 0).count();
    return Stream.of(
            note(restarts, "Counters that restart: %d. The gap before a restart is not judged."),
            note(old, "Rows ignored because they repeat a beat or come after a later one: %d."),
            isCutOff ? "The last row is cut off and ignored." : "",
            note(untimed, "Senders without usable send times: %d. Their beats count as instant."),
            note(shifted, "Senders with a clock offset: %d. Their fastest beat counts as instant."))
        .filter(note -> !note.isEmpty())
        .toList();
  }

  private static String note(long count, String text) {
    return count > 0 ? format(text, count) : "";
  }

  @Override
  public String name() {
    return String.valueOf(file.getFileName());
  }

  int clients() {
    return senders.all.size();
  }

  @Override
  public long intervalNanos() {
    return usualIntervalNanos;
  }
}
