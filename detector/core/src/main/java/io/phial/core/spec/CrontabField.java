package io.phial.core.spec;

import io.phial.protocol.ClientIds;
import java.time.DayOfWeek;
import java.time.Month;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The syntax of each field of a cron expression. */
enum CrontabField {
  MINUTE("minute", 0, 59),
  HOUR("hour", 0, 23),
  DAY("day of the month", 1, 31),
  MONTH("month", 1, 12),
  WEEKDAY("day of the week", 0, 7);

  private static final Pattern ITEM =
      Pattern.compile("(?:[*?](?:-\\w+)?|(\\w+)(?:-(\\w+))?)(?:/(\\d{1,9}))?");
  private static final Pattern COMMAS = Pattern.compile(",+");
  private static final Pattern OUTER_COMMAS = Pattern.compile("^,+|,+$");
  private static final Pattern PLUS = Pattern.compile("\\+(?=\\d)");
  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");
  private static final Pattern NAME = Pattern.compile("[a-z]{3,}");

  /** Debian's cron ignores all from the plus or the dash on. */
  private static final Pattern CUT_SHORT = Pattern.compile("[\\w+]\\+|[*?]-.*/");

  private static final List<String> MONTHS =
      Stream.of(Month.values()).map(month -> month.name().toLowerCase(Locale.ROOT)).toList();
  private static final List<String> WEEKDAYS =
      Stream.iterate(DayOfWeek.SUNDAY, day -> day.plus(1))
          .limit(7)
          .map(day -> day.name().toLowerCase(Locale.ROOT))
          .toList();

  private final String title;
  private final int first;
  private final int last;

  CrontabField(String title, int first, int last) {
    this.title = title;
    this.first = first;
    this.last = last;
  }

  /**
   * Returns one bit for each value. As in Debian's cron, a step may exceed its range.
   *
   * @param field in lower case
   * @param ambiguities told of each item that has no single meaning among schedulers
   * @throws IllegalArgumentException with the item and its fault
   */
  long bits(String field, Consumer<String> ambiguities) {
    long bits = 0;
    for (String item : COMMAS.split(OUTER_COMMAS.matcher(field).replaceAll(""), -1)) {
      Matcher parts = ITEM.matcher(PLUS.matcher(item).replaceAll(""));
      String malformed = "is not a value, a range such as 1-5, or a step such as */2";
      require(parts.matches(), item, malformed);
      if (CUT_SHORT.matcher(item).find()) {
        ambiguities.accept(fault(item, malformed));
      }
      int step = parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3));
      int from = parts.group(1) == null ? first : value(parts.group(1), ambiguities);
      int to = from;
      if (parts.group(2) != null) {
        to = value(parts.group(2), ambiguities);
      } else if (parts.group(1) == null || parts.group(3) != null) {
        // The week ends with Saturday, although 7 is another name of Sunday.
        to = this == WEEKDAY ? Math.max(from, last - 1) : last;
      }
      require(step > 0, item, "has a step of 0");
      if (from > to) {
        // Debian's cron skips such a range, cronie takes sat-sun for 6-7, and BusyBox wraps around.
        String advice = this == WEEKDAY ? "write 5,6,0 for Friday to Sunday" : "write two ranges";
        ambiguities.accept(fault(item, "runs backwards, which crons read differently; " + advice));
      }
      for (int value = from; value <= to; value += step) {
        bits |= 1L << value;
      }
    }
    return bits;
  }

  /** Of a name, only the first three letters count. */
  private int value(String word, Consumer<String> ambiguities) {
    String unknown = "is not " + first + " to " + last;
    if (NUMBER.matcher(word).matches()) {
      int number = Integer.parseInt(word);
      require(number >= first && number <= last, word, unknown);
      return number;
    }
    List<String> names = this == MONTH ? MONTHS : this == WEEKDAY ? WEEKDAYS : List.of();
    unknown += names.isEmpty() ? "" : ", or a name such as " + names.getFirst().substring(0, 3);
    for (String name : names) {
      if (NAME.matcher(word).matches() && name.regionMatches(0, word, 0, 3)) {
        if (!name.startsWith(word)) {
          ambiguities.accept(fault(word, unknown));
        }
        return first + names.indexOf(name);
      }
    }
    throw new IllegalArgumentException(fault(word, unknown));
  }

  private void require(boolean holds, String item, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(fault(item, problem));
    }
  }

  private String fault(String item, String problem) {
    return "the " + title + " " + ClientIds.printable(item) + " " + problem;
  }
}
