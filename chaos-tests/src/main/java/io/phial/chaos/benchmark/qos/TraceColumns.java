package io.phial.chaos.benchmark.qos;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Where a recording has its values, and in which units. Columns count from 0.
 *
 * @param sent -1 if the file has no send times
 */
record TraceColumns(
    int count,
    int client,
    int sequence,
    int sent,
    int arrived,
    TimeUnit sentUnit,
    TimeUnit arrivedUnit) {
  private static final Map<TimeUnit, String> UNITS =
      Map.of(
          TimeUnit.NANOSECONDS, "ns|nsecs?|nanos|nanoseconds?",
          TimeUnit.MICROSECONDS, "[u\u00b5\u03bc](s|secs?)|micros|microseconds?",
          TimeUnit.MILLISECONDS, "ms|msecs?|millis|milliseconds?",
          TimeUnit.SECONDS, "s|secs?|seconds?");
  private static final String OTHER_UNIT =
      ".*\\b(mins?|minutes?|h|hrs?|hours?|d|days?|ticks?)\\b.*";

  /** The columns in their usual order. A pattern matches the words of a name. */
  private enum Column {
    CLIENT("client", "(client|sender|device|host)( ?(id|name))?|id|name"),
    SEQUENCE("sequence", "seq(uence)?( ?(no|nr|num|number))?"),
    SENT("sent", "(.* )?(sent|send(?!er)).*"),
    ARRIVED("arrived", "(.* )?(arriv|receive(?!r)|recv).*");

    final String word;
    final String pattern;

    Column(String word, String pattern) {
      this.word = word;
      this.pattern = pattern;
    }
  }

  /** Returns the columns of a file without a header. */
  static TraceColumns usual(TimeUnit unit) {
    return new TraceColumns(4, 0, 1, 2, 3, unit, unit);
  }

  /**
   * Finds the columns by their names. Four columns may have any names that fit the usual order.
   *
   * @param unit that of the times if the header names none
   * @throws IllegalArgumentException if a column is missing or ambiguous, or has an unknown unit
   */
  static TraceColumns of(List<String> header, TimeUnit unit) {
    List<List<Integer>> found = new ArrayList<>();
    boolean isUsual = header.size() == 4;
    for (Column column : Column.values()) {
      List<Integer> named =
          IntStream.range(0, header.size())
              .filter(i -> words(header.get(i)).matches(column.pattern))
              .boxed()
              .toList();
      isUsual &= named.isEmpty() || named.contains(found.size());
      found.add(named);
    }
    int[] at = new int[found.size()];
    for (int i = 0; i < at.length; i++) {
      at[i] = isUsual ? i : only(Column.values()[i], found.get(i), header);
    }
    // A time column without a unit has that of the other.
    Optional<TimeUnit> sent = at[2] < 0 ? Optional.empty() : unitOf(header.get(at[2]));
    Optional<TimeUnit> arrived = unitOf(header.get(at[3]));
    return new TraceColumns(
        header.size(),
        at[0],
        at[1],
        at[2],
        at[3],
        sent.or(() -> arrived).orElse(unit),
        arrived.or(() -> sent).orElse(unit));
  }

  private static int only(Column column, List<Integer> named, List<String> header) {
    // Beside "client", a column "id" or "name" is about something else.
    List<Integer> exact =
        named.stream().filter(i -> words(header.get(i)).startsWith(column.word)).toList();
    List<Integer> best = column == Column.CLIENT && !exact.isEmpty() ? exact : named;
    if (best.size() == 1 || (best.isEmpty() && column == Column.SENT)) {
      return best.isEmpty() ? -1 : best.getFirst();
    }
    String has =
        best.isEmpty() ? "none in " + header : best.stream().map(header::get).toList().toString();
    throw new IllegalArgumentException(
        "the header must have one column '" + column.word + "', has " + has);
  }

  /** Turns both {@code Arrived (ms)} and {@code arrivedMs} into {@code arrived ms}. */
  private static String words(String name) {
    return name.replaceAll("(?<=[a-z]{2})(?=[A-Z])|[^\\p{L}\\d]+", " ")
        .strip()
        .toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the unit that a column's name gives.
   *
   * @throws IllegalArgumentException if it gives several, or one that is unknown
   */
  static Optional<TimeUnit> unitOf(String name) {
    // The unit may follow without a gap, as in "sentms".
    String words =
        words(name)
            .replaceAll(
                "(sent|send|arrived|arrival|received|recv|time|stamp|[rt]x)(?=[mnu]|sec)", "$1 ")
            .replaceAll("(nano|micro|milli) (?=second)", "$1");
    List<TimeUnit> units =
        UNITS.keySet().stream()
            .filter(unit -> words.matches("(.* )?(" + UNITS.get(unit) + ")( .*)?"))
            .toList();
    if (units.size() > 1
        || words.matches(OTHER_UNIT)
        || (units.isEmpty() && name.matches(".*[(\\[].*"))) {
      throw new IllegalArgumentException(
          "the unit of a time must be ns, us, ms or s, was '" + name + "'");
    }
    return units.stream().findAny();
  }
}
