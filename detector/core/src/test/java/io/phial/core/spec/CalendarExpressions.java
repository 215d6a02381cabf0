package io.phial.core.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Generates calendar events that systemd accepts and that come again. */
final class CalendarExpressions {
  private static final String[] WEEKDAYS = {
    "Mon", "tuesday", "WED", "Thursday", "fri", "Sat", "Sunday"
  };

  private final SplittableRandom random;

  CalendarExpressions(SplittableRandom random) {
    this.random = random;
  }

  /**
   * Two spellings of an event.
   *
   * @param ranged has 3..59/16 for the minutes 3/16, and so on
   */
  record Event(String text, String ranged) {}

  /** Few events name a zone, because systemd starts a process for each run in one. */
  Event next() {
    String zone =
        random.nextInt(40) == 0 ? pick(" UTC", " utc", " Asia/Kathmandu", " America/Phoenix") : "";
    return event(marked() + zone);
  }

  String withoutZone() {
    return event(marked()).text();
  }

  private static Event event(String marked) {
    return new Event(marked.replaceAll("<.*?>", ""), marked.replaceAll("[<>]", ""));
  }

  /** Angle brackets hold what only the ranged spelling has. */
  private String marked() {
    if (random.nextInt(25) == 0) {
      return pick(
          "minutely",
          "hourly",
          "Daily",
          "weekly",
          "monthly",
          "quarterly",
          "semiannually",
          "yearly",
          "annually",
          "semi-annually");
    }
    List<String> words = new ArrayList<>();
    boolean hasWeekdays = random.nextInt(4) == 0;
    if (hasWeekdays) {
      words.add(weekdays() + pick("", "", ",", "," + weekdays()));
    }
    if (random.nextBoolean()) {
      // With a weekday, some years would have no such date.
      String year =
          pick("", "*-", "*-", hasWeekdays ? "*-" : pick("2020/2-", "25/3-", "2024..2199-"));
      String day =
          switch (random.nextInt(6)) {
            case 0 -> "~" + pick("1", "03", "07/1", "8/3", "1..7", "2..11/4", "1,15", "28", "*");
            case 1 -> "-" + pick("1,31", "28..31", "1<..31>/10", "15,30");
            default -> "-" + field(1, 28).replace("<..28>", "<..31>");
          };
      words.add(year + pick("*", field(1, 12)) + day);
    }
    if (words.isEmpty() || random.nextInt(8) > 0) {
      // The clocks change in these hours.
      String hour = pick(field(0, 23), field(0, 23), "*", pick("0", "1", "02", "3", "23", "1..3"));
      words.add(hour + ":" + field(0, 59) + pick("", ":00", ":" + field(0, 59)));
    }
    return String.join(" ", words);
  }

  private String weekdays() {
    int from = random.nextInt(7);
    return WEEKDAYS[from] + pick("", pick("..", "-") + WEEKDAYS[random.nextInt(from, 7)]);
  }

  private String field(int first, int last) {
    return switch (random.nextInt(6)) {
      case 0 -> "*";
      case 1 -> item(first, last) + "," + item(first, last);
      default -> item(first, last);
    };
  }

  private String item(int first, int last) {
    int from = random.nextInt(first, last);
    int to = random.nextInt(from + 1, last + 1);
    int step = random.nextInt(1, to - from + 1);
    return switch (random.nextInt(6)) {
      case 0 -> from + ".." + to;
      case 1 -> from + ".." + to + "/" + step;
      case 2 -> from + "<.." + last + ">/" + step;
      case 3 -> (to < 10 ? "0" : "") + to;
      default -> String.valueOf(from);
    };
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
