package io.phial.core.spec;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates expressions that Debian's cron accepts, also those that it reads in odd ways. */
record CrontabExpressions(SplittableRandom random) {
  private static final List<String> NICKNAMES =
      List.of("@hourly", "@daily", "@midnight", "@weekly", "@monthly", "@yearly", "@annually");
  private static final List<String> MONTHS =
      List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec");
  private static final List<String> WEEKDAYS =
      List.of("sun", "mon", "tue", "wed", "thu", "fri", "sat");

  String next() {
    if (random.nextInt(50) == 0) {
      return NICKNAMES.get(random.nextInt(NICKNAMES.size()));
    }
    return String.join(
        random.nextInt(20) == 0 ? " \t" : " ",
        field(0, 59, List.of()),
        field(0, 23, List.of()),
        field(1, 31, List.of()),
        field(1, 12, MONTHS),
        field(0, 7, WEEKDAYS));
  }

  private String field(int first, int last, List<String> names) {
    return random.nextInt(3) == 0
        ? "*"
        : Stream.generate(() -> item(first, last, names))
            .limit(random.nextInt(3) == 0 ? random.nextInt(2, 4) : 1)
            .collect(Collectors.joining(","));
  }

  private String item(int first, int last, List<String> names) {
    int one = random.nextInt(first, last + 1);
    int other = random.nextInt(first, last + 1);
    String low = word(Math.min(one, other), first, names);
    String high = word(Math.max(one, other), first, names);
    String step = "/" + random.nextInt(1, random.nextBoolean() ? 6 : last + 10);
    if (random.nextInt(20) == 0) {
      List<String> odd =
          List.of(high + "-" + low, "*-3" + step, "*-3", "1+1", "1#2", "1-2-3", "*", "0" + one);
      return odd.get(random.nextInt(odd.size()));
    }
    return switch (random.nextInt(4)) {
      case 0 -> word(one, first, names);
      case 1 -> low + "-" + high;
      case 2 -> low + "-" + high + step;
      default -> "*" + step;
    };
  }

  private String word(int value, int first, List<String> names) {
    if (value - first >= names.size() || random.nextBoolean()) {
      return Integer.toString(value);
    }
    String name = names.get(value - first);
    return random.nextBoolean() ? name : name.toUpperCase(Locale.ROOT);
  }
}
