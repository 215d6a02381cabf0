package io.phial.core.spec;

import io.phial.protocol.ClientIds;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads one calendar event of systemd.time(7): weekdays, date, time and zone, each optional. */
final class CalendarEventParser {
  private static final Pattern BLANKS = Pattern.compile("[ \\t]+");
  private static final Pattern WEEKDAY_RANGE = Pattern.compile("\\.\\.|-");
  private static final Pattern DATE = Pattern.compile("(?:([^-~]+)-)?([^-~]+)([-~])([^-~]+)");
  private static final Pattern ITEM =
      Pattern.compile("(\\d{1,9})(?:\\.\\.(\\d{1,9}))?(?:/(\\d{1,9}))?");
  private static final Pattern ZERO_FRACTION = Pattern.compile("(?<=\\d)\\.0+(?!\\d)");
  private static final Pattern FRACTION = Pattern.compile("\\d\\.\\d");
  private static final Set<String> ZONES = ZoneId.getAvailableZoneIds();
  private static final long EVERY_WEEKDAY = 0b1111_1110;
  private static final List<String> WEEKDAYS =
      List.of("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday");

  /** The manual leaves out the last four, but systemd accepts them. */
  private static final Map<String, String> SHORTHANDS =
      Map.ofEntries(
          Map.entry("minutely", "*:*"),
          Map.entry("hourly", "*:0"),
          Map.entry("daily", "0:0"),
          Map.entry("weekly", "Mon"),
          Map.entry("monthly", "*-1"),
          Map.entry("quarterly", "1/3-1"),
          Map.entry("semiannually", "1,7-1"),
          Map.entry("yearly", "1-1"),
          Map.entry("annually", "1-1"),
          Map.entry("anually", "1-1"),
          Map.entry("semi-annually", "1,7-1"),
          Map.entry("biannually", "1,7-1"),
          Map.entry("bi-annually", "1,7-1"));

  private enum Field {
    YEAR("year", CalendarEvent.YEAR_MIN, CalendarEvent.YEAR_MAX),
    MONTH("month", 1, 12),
    DAY("day", 1, 31),
    DAY_FROM_END("day after ~", 1, 28),
    HOUR("hour", 0, 23),
    MINUTE("minute", 0, 59),
    SECOND("second", 0, 59);

    final String word;
    final int first;
    final int last;

    Field(String word, int first, int last) {
      this.word = word;
      this.first = first;
      this.last = last;
    }
  }

  private final String text;

  private CalendarEventParser(String text) {
    this.text = text;
  }

  /** Throws {@link IllegalArgumentException} with a message for the user. */
  static CalendarEvent parse(String text) {
    return new CalendarEventParser(text.strip()).event();
  }

  /** Returns the error for a text that breaks a rule. */
  static IllegalArgumentException refusal(String rule, String text) {
    return new IllegalArgumentException(
        "on-calendar " + rule + ", was " + (text.isEmpty() ? "empty" : ClientIds.printable(text)));
  }

  private static IllegalArgumentException refusal(String rule, String part, String whole) {
    return refusal(rule, part.equals(whole) || part.isEmpty() ? whole : part + " in " + whole);
  }

  private CalendarEvent event() {
    if (text.isEmpty()) {
      throw refusal("must be an event such as daily or Mon..Fri 03:00", text);
    } else if (text.startsWith("@")) {
      throw refusal("must repeat, as daily does, so it cannot start with @", text);
    }
    Deque<String> words = new ArrayDeque<>(List.of(BLANKS.split(text, -1)));
    ZoneId zone = words.size() > 1 && isName(words.getLast()) ? zone(words.removeLast()) : null;
    String longhand = SHORTHANDS.get(words.getFirst().toLowerCase(Locale.ROOT));
    if (longhand != null) {
      if (words.size() > 1) {
        throw refusal("must have only a zone after " + words.getFirst(), text);
      }
      words = new ArrayDeque<>(List.of(longhand));
    }
    long weekdays = isName(words.getFirst()) ? weekdays(words.removeFirst()) : EVERY_WEEKDAY;
    String date = words.isEmpty() || words.getFirst().contains(":") ? "*-*" : words.removeFirst();
    String time = words.isEmpty() ? "0:0" : words.removeFirst();
    Matcher ymd = DATE.matcher(date);
    String[] hms = time.split(":", -1);
    if (!ymd.matches() || hms.length < 2 || hms.length > 3 || !words.isEmpty()) {
      throw refusal(
          "must be [WEEKDAYS] [[YEAR-]MONTH-DAY] [HOUR:MINUTE[:SECOND]] [ZONE],"
              + " such as Mon..Fri 03:00",
          text);
    }
    boolean isFromEnd = ymd.group(3).equals("~") && !ymd.group(4).equals("*");
    return new CalendarEvent(
        weekdays,
        years(ymd.group(1)),
        bits(Field.MONTH, ymd.group(2)),
        bits(isFromEnd ? Field.DAY_FROM_END : Field.DAY, ymd.group(4)),
        isFromEnd,
        bits(Field.HOUR, hms[0]),
        bits(Field.MINUTE, hms[1]),
        hms.length == 2 ? 1 : seconds(hms[2]),
        zone);
  }

  private static boolean isName(String word) {
    return Character.isLetter(word.charAt(0));
  }

  private ZoneId zone(String name) {
    if (name.equalsIgnoreCase("UTC")) {
      return ZoneId.of("UTC");
    } else if (!ZONES.contains(name)) {
      throw refusal("may end only in a time zone such as Europe/Berlin", name, text);
    }
    return ZoneId.of(name);
  }

  private long weekdays(String word) {
    long bits = 0;
    // As in "Wed, 17:48", the list may end in a comma.
    String list = word.endsWith(",") ? word.substring(0, word.length() - 1) : word;
    for (String item : list.split(",", -1)) {
      String[] ends = WEEKDAY_RANGE.split(item, 2);
      int from = weekday(ends[0]);
      int to = weekday(ends[ends.length - 1]);
      if (from > to) {
        throw refusal("weekdays must rise from Mon to Sun, as in Mon,Sat..Sun", item, text);
      }
      bits |= (2L << to) - (1L << from);
    }
    return bits;
  }

  private int weekday(String word) {
    String name = word.toLowerCase(Locale.ROOT);
    for (int day = 0; day < WEEKDAYS.size(); day++) {
      String full = WEEKDAYS.get(day);
      if (name.length() == 3 ? full.startsWith(name) : full.equals(name)) {
        return day + 1;
      }
    }
    throw refusal("must name a weekday such as Mon, or a shorthand such as daily", word, text);
  }

  private @Nullable BitSet years(@Nullable String list) {
    return list == null || list.equals("*") ? null : values(Field.YEAR, list);
  }

  private long seconds(String list) {
    String whole = ZERO_FRACTION.matcher(list).replaceAll("");
    if (FRACTION.matcher(whole).find()) {
      throw refusal("seconds must be whole, without a fraction", list, text);
    }
    return bits(Field.SECOND, whole);
  }

  private long bits(Field field, String list) {
    return values(field, list).toLongArray()[0];
  }

  private BitSet values(Field field, String list) {
    BitSet values = new BitSet();
    if (list.equals("*")) {
      values.set(field.first, field.last + 1);
    } else {
      for (String item : list.split(",", -1)) {
        add(field, item, values);
      }
    }
    return values;
  }

  private void add(Field field, String item, BitSet values) {
    Matcher parts = ITEM.matcher(item);
    if (!parts.matches()) {
      throw refusal(
          field.word + " must be * alone, or a list of items such as 5, 1..5 and 1/5", item, text);
    }
    int from = number(field, parts.group(1));
    int step = parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3));
    if (step == 0) {
      throw refusal(field.word + " must repeat by at least 1", item, text);
    }
    int to = from;
    if (parts.group(2) != null) {
      to = number(field, parts.group(2));
      // systemd checks only the last value that the range reaches.
      to -= Math.max(0, to - from) % step;
    } else if (parts.group(3) != null && field == Field.DAY_FROM_END) {
      // It repeats towards the month's end, where the numbers fall.
      from = Math.min(from, (from - 1) % step + 1);
    } else if (parts.group(3) != null) {
      to = Math.max(from, field.last - Math.floorMod(field.last - from, step));
    }
    if (Math.min(from, to) < field.first || Math.max(from, to) > field.last) {
      throw refusal(field.word + " must be " + field.first + " to " + field.last, item, text);
    } else if (from > to) {
      throw refusal(field.word + " must rise in a range", item, text);
    } else if (from == to && parts.group(2) == null && parts.group(3) != null) {
      throw refusal(field.word + " must have room to repeat at least once", item, text);
    }
    for (int value = from; value <= to; value += step) {
      values.set(value);
    }
  }

  private static int number(Field field, String digits) {
    int value = Integer.parseInt(digits);
    return field != Field.YEAR || value >= 100 ? value : value + (value < 70 ? 2000 : 1900);
  }
}
