package io.phial.core.spec;

import static io.phial.core.spec.RunGaps.DAY_SECONDS;

import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import org.jspecify.annotations.Nullable;

/**
 * Converts between Unix time and <em>clock seconds</em>, which count from 1970 on a zone's clock.
 */
record ZoneClock(ZoneId zone) {
  private static final ZonedDateTime EPOCH = LocalDate.EPOCH.atStartOfDay(ZoneOffset.UTC);

  ZonedDateTime at(long epochMillis) {
    return EPOCH.plusSeconds(Math.floorDiv(epochMillis, 1000)).withZoneSameInstant(zone);
  }

  /** Returns when the clock first shows a clock second, or null if it skips it. */
  @Nullable ZonedDateTime shown(long clockSecond) {
    LocalDate date = LocalDate.ofEpochDay(Math.floorDiv(clockSecond, DAY_SECONDS));
    ZonedDateTime time = ZonedDateTime.of(date, LocalTime.MIN.plusSeconds(clockSecond), zone);
    return clockSecond(time) == clockSecond ? time : null;
  }

  /** Returns the highest clock second that the clock has shown by a Unix time. */
  long highestShown(long epochMillis) {
    ZonedDateTime time = at(epochMillis);
    ZonedDateTime first = time.withEarlierOffsetAtOverlap();
    ZoneOffsetTransition back =
        first.equals(time) ? null : nextChange(first.toEpochSecond() * 1000);
    return back == null
        ? clockSecond(time)
        : back.toEpochSecond() + back.getOffsetBefore().getTotalSeconds() - 1;
  }

  /** Returns the first change of the clock after a Unix time, or null if there is none. */
  @Nullable ZoneOffsetTransition nextChange(long epochMillis) {
    return zone.getRules().nextTransition(at(epochMillis).toInstant());
  }

  private static long clockSecond(ZonedDateTime time) {
    return time.toEpochSecond() + time.getOffset().getTotalSeconds();
  }
}
