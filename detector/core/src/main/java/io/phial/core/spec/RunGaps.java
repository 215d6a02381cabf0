package io.phial.core.spec;

import static io.phial.core.spec.ClockPattern.has;

import java.time.LocalDate;
import java.time.Month;
import java.time.Year;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The shortest and the longest time between two runs, on a clock that never changes.
 *
 * @param secondsMax 0 if there are fewer than two runs
 */
record RunGaps(long secondsMin, long secondsMax) {
  /** Dates and weekdays repeat after this many years, from 1901 to 2099. */
  static final int CYCLE_YEARS = 28;

  static final int CYCLE_DAYS = CYCLE_YEARS * 365 + CYCLE_YEARS / 4;

  /** A set of patterns has one bit of an int for each. */
  static final int PATTERNS_MAX = 16;

  static final int DAY_SECONDS = 86_400;

  /** Measures the union of patterns that name no years. */
  static RunGaps ofCycle(List<? extends ClockPattern> patterns) {
    Runs cycle = new Walk(patterns).years(1970, 1970 + CYCLE_YEARS - 1);
    Runs twice = new Runs();
    twice.append(cycle, 0);
    twice.append(cycle, (long) CYCLE_DAYS * DAY_SECONDS);
    return new RunGaps(twice.gapMin, twice.gapMax);
  }

  /** Measures the union of patterns from the first year to the last. */
  static RunGaps ofYears(List<? extends ClockPattern> patterns, int first, int last) {
    Runs all = new Walk(patterns).years(first, last);
    return new RunGaps(all.gapMin, all.gapMax);
  }

  /** A summary of the runs in a minute, an hour, a day or more. Seconds count from its start. */
  private static final class Runs {
    long first = -1;
    long last;
    long gapMin = Long.MAX_VALUE;
    long gapMax;

    void append(Runs later, long offset) {
      if (later.first >= 0) {
        add(offset + later.first);
        last = offset + later.last;
        gapMin = Math.min(gapMin, later.gapMin);
        gapMax = Math.max(gapMax, later.gapMax);
      }
    }

    void add(long second) {
      if (first < 0) {
        first = second;
      } else {
        gapMin = Math.min(gapMin, second - last);
        gapMax = Math.max(gapMax, second - last);
      }
      last = second;
    }
  }

  /**
   * Sums up each unit of time from its parts. Two hours in which the same set of patterns is active
   * have the same runs, and so do other units. So it looks at few of them.
   */
  private static final class Walk {
    private static final int[] PART_SECONDS = {1, 60, 3600};
    private static final int MINUTE = 0;
    private static final int HOUR = 1;
    private static final int DAY = 2;

    private final ClockPattern[] patterns;
    private final Map<Integer, Runs> units = new HashMap<>();
    private final Map<Integer, Runs> months = new HashMap<>();

    Walk(List<? extends ClockPattern> patterns) {
      this.patterns = patterns.toArray(new ClockPattern[0]);
    }

    Runs years(int first, int last) {
      Runs runs = new Runs();
      int firstWeekday = LocalDate.of(first, 1, 1).getDayOfWeek().getValue();
      int day = 0;
      for (int year = first; year <= last; year++) {
        boolean isLeap = Year.isLeap(year);
        for (int month = 1; month <= 12; month++) {
          int active = 0;
          for (int i = 0; i < patterns.length; i++) {
            active |= patterns[i].hasMonth(year, month) ? 1 << i : 0;
          }
          int length = Month.of(month).length(isLeap);
          if (active != 0) {
            int weekday = (firstWeekday - 1 + day) % 7 + 1;
            runs.append(month(active, length, weekday), (long) day * DAY_SECONDS);
          }
          day += length;
        }
      }
      return runs;
    }

    private Runs month(int active, int length, int firstWeekday) {
      int key = active << 5 | (length - 28) << 3 | firstWeekday;
      Runs runs = months.get(key);
      if (runs == null) {
        long[] days = new long[patterns.length];
        for (int i = 0; i < days.length; i++) {
          days[i] = has(active, i) ? patterns[i].days(length, firstWeekday) >>> 1 : 0;
        }
        runs = joined(days, DAY, DAY_SECONDS);
        months.put(key, runs);
      }
      return runs;
    }

    private Runs unit(int unit, int active) {
      int key = active << 2 | unit;
      Runs runs = units.get(key);
      if (runs == null) {
        long[] parts = new long[patterns.length];
        for (int i = 0; i < parts.length; i++) {
          if (has(active, i)) {
            parts[i] =
                switch (unit) {
                  case MINUTE -> patterns[i].seconds();
                  case HOUR -> patterns[i].minutes();
                  default -> patterns[i].hours();
                };
          }
        }
        runs = joined(parts, unit - 1, PART_SECONDS[unit]);
        units.put(key, runs);
      }
      return runs;
    }

    /** Joins the parts that each pattern names. The parts of a minute are single runs. */
    private Runs joined(long[] parts, int partUnit, int partSeconds) {
      long any = 0;
      for (long bits : parts) {
        any |= bits;
      }
      Runs runs = new Runs();
      Runs inner = new Runs();
      inner.add(0);
      for (int innerActive = 0; any != 0; any &= any - 1) {
        int part = Long.numberOfTrailingZeros(any);
        int active = 0;
        for (int i = 0; i < parts.length; i++) {
          active |= has(parts[i], part) ? 1 << i : 0;
        }
        if (active != innerActive && partUnit >= MINUTE) {
          inner = unit(partUnit, active);
          innerActive = active;
        }
        runs.append(inner, (long) part * partSeconds);
      }
      return runs;
    }
  }
}
