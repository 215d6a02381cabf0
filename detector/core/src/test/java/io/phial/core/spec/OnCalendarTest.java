package io.phial.core.spec;

import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.phial.core.record.ClientSpecCodec;
import io.phial.protocol.ClientTraits;
import io.phial.testkit.Fuzz;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OnCalendarTest {
  private static final String BERLIN = "Europe/Berlin";

  private static Cron calendar(String events, String zone) {
    return new Cron(Cron.CALENDAR_PREFIX + events, zone);
  }

  private static long millis(String instant) {
    return Instant.parse(instant).toEpochMilli();
  }

  private static List<String> runs(Cron cron, String after, int count) {
    return Stream.iterate(cron.nextMillis(millis(after)), cron::nextMillis)
        .limit(count)
        .map(cron::text)
        .toList();
  }

  @Test
  void shouldPreferTheZoneInTheExpression() {
    Cron cron = calendar("Mon..Fri 03:00:30.000 Asia/Tokyo", BERLIN);

    assertThat(cron.nextMillis(millis("2027-01-01T12:00:00Z")))
        .isEqualTo(millis("2027-01-03T18:00:30Z"));
    assertThat(runs(cron, "2027-01-01T12:00:00Z", 1))
        .containsExactly("2027-01-04 03:00:30 Asia/Tokyo");
    assertThat(cron)
        .hasToString("OnCalendar=Mon..Fri 03:00:30.000 Asia/Tokyo")
        .isEqualTo(Cron.of(cron.expression(), cron.zone()));
    assertThat(calendar("daily", BERLIN)).hasToString("OnCalendar=daily in Europe/Berlin");
  }

  @Test
  void shouldNotExpectARunInTheSkippedOrTheRepeatedHour() {
    Cron nightly = calendar("02:30", BERLIN);

    assertThat(runs(nightly, "2027-03-27T12:00:00Z", 1))
        .containsExactly("2027-03-29 02:30 Europe/Berlin");
    assertThat(nightly.nextMillis(millis("2027-10-30T12:00:00Z")))
        .isEqualTo(millis("2027-10-31T00:30:00Z"));
    // That run ends 40 minutes later, when the clock shows 02:10.
    assertThat(runs(nightly, "2027-10-31T01:10:00Z", 1))
        .containsExactly("2027-11-01 02:30 Europe/Berlin");
  }

  @Test
  void shouldRunAtTheTimesOfAnyEvent() {
    var random = new SplittableRandom(1);
    var events = new CalendarExpressions(random);
    for (int i = 0; i < 300; i++) {
      List<String> parts = Stream.generate(events::withoutZone).limit(2).toList();
      Cron union = calendar(String.join(" ; ", parts), BERLIN);
      List<Cron> each = parts.stream().map(part -> calendar(part, BERLIN)).toList();
      long after = millis("2027-01-01T00:00:00Z") + random.nextLong(365 * DAY / MILLI);
      for (int run = 0; run < 10; run++) {
        long next = Math.min(each.get(0).nextMillis(after), each.get(1).nextMillis(after));
        assertThat(union.nextMillis(after)).as(union.toString()).isEqualTo(next);
        after = next;
      }
    }
  }

  @Test
  void shouldCountTheRunsThatItFindsWhenTheClocksChange() {
    var random = new SplittableRandom(2);
    var events = new CalendarExpressions(random);
    for (int i = 0; i < 600; i++) {
      String zone = List.of(BERLIN, "America/Santiago", "Australia/Lord_Howe").get(i % 3);
      Cron cron = calendar(events.withoutZone() + ";" + events.withoutZone(), zone);
      Instant day =
          Instant.parse(random.nextBoolean() ? "2027-01-01T00:00:00Z" : "2027-07-01T00:00:00Z");
      long change = ZoneId.of(zone).getRules().nextTransition(day).toEpochSecond() * 1000;
      long after = change + random.nextLong(-10_000_000, 4_000_000);
      long last = after + random.nextLong(i % 10 == 0 ? 200_000_000 : 10_000_000);

      assertThat(cron.countRuns(after, last))
          .as("%s from %d to %d", cron, after, last)
          .isEqualTo(
              Stream.iterate(cron.nextMillis(after), run -> run <= last, cron::nextMillis).count());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          OnCalendar=Mon..Fri 22:30; Sat,Sun 20:00
          OnCalendar=Mon 23:59:50; Tue 0:0:5,45
          OnCalendar=Fri *-*~07/1 4,5:10
          OnCalendar=*-*-31; *-2~1 12:00
          OnCalendar=Mon *-02-29
          OnCalendar=quarterly
          0 0 13 * fri
          5,50 1,23 */2 * 1
          0 0 1,31 1,12 *
          59 23 29 2 *
          """)
  void shouldMeasureTheGapsBetweenTheRunsThatItFinds(String expression) {
    Cron cron = new Cron(expression, "UTC");
    var gaps = new LongSummaryStatistics();
    long end = millis("2060-01-01T00:00:00Z");
    for (long run = cron.nextMillis(millis("2000-01-01T00:00:00Z")); run < end; ) {
      long next = cron.nextMillis(run);
      gaps.accept((next - run) * MILLI);
      run = next;
    }

    assertThat(cron.gapNanosMin()).isEqualTo(gaps.getMin());
    assertThat(cron.gapNanosMax()).isEqualTo(gaps.getMax());
  }

  @Test
  void shouldFollowYearsThatDoNotEnd() {
    Cron cron = calendar("2026/2-01-01", "UTC");

    assertThat(runs(cron, "2027-01-01T00:00:00Z", 2))
        .containsExactly("2028-01-01 00:00 UTC", "2030-01-01 00:00 UTC");
    assertThat(cron.gapNanosMax()).isEqualTo(731 * DAY);
    assertThat(runs(calendar("2027-03-01; yearly", "UTC"), "2027-01-01T00:00:00Z", 2))
        .containsExactly("2027-03-01 00:00 UTC", "2028-01-01 00:00 UTC");
  }

  @Test
  void shouldChooseAGraceThatCoversTheUsualAccuracyOfATimer() {
    assertThat(Stream.of("minutely", "*:0/10", "daily", "*:*:0/20"))
        .extracting(events -> new Schedule(Cron.CALENDAR_PREFIX + events, "", 0, 0, 0).graceNanos())
        .containsExactly(60 * SECOND, 300 * SECOND, HOUR, 10 * SECOND);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                          | was empty
          daily;                      | was empty
          2027-03-01 12:00            | repeat without an end
          2026..2030-*-*              | repeat without an end
          @1800000000                 | cannot start with @
          *-02-30                     | a date that exists
          Sun *-03~07/1 02:30         | always skip
          1970/50-01-01               | at least every 28 years
          12:00:00.5                  | without a fraction
          *:*:0/2.5                   | without a fraction
          *:*/5                       | minute must be * alone
          *:0/0                       | minute must repeat by at least 1
          *:0/90                      | minute must have room to repeat
          *-*~1/2                     | must have room to repeat
          24:00                       | hour must be 0 to 23, was 24 in 24:00
          22..2:00                    | hour must rise
          *-13-01                     | month must be 1 to 12
          *-*-0/2                     | day must be 1 to 31
          *-*~29                      | day after ~ must be 1 to 28
          *-*~0/1                     | day after ~ must be 1 to 28
          *-*~30/7                    | day after ~ must be 1 to 28
          2200-*-*                    | year must be 1970 to 2199
          Fri..Mon                    | weekdays must rise
          Mon..                       | must name a weekday
          nightly                     | a shorthand such as daily
          daily 03:00                 | only a zone after daily
          03:00 Berlin                | time zone such as Europe/Berlin, was Berlin in
          0 3 * * *                   | such as Mon..Fri 03:00
          daily UTC; 12:00            | one time zone for all events
          Mön                         | ASCII
          """)
  void shouldNameWhyItRefuses(String events, String cause) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> calendar(events, BERLIN))
        .withMessageStartingWith("on-calendar ")
        .withMessageContaining(cause);
  }

  @Test
  void shouldRefuseAnUnknownZoneAndTooManyEvents() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> calendar("daily", "Berlin"))
        .withMessageStartingWith("on-calendar tz must be");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> calendar("Mon;".repeat(16) + "Tue", "UTC"))
        .withMessageContaining("at most 16 events");
  }

  @Test
  void shouldStoreTheLongestExpressionAndRefuseALongerOne() throws Exception {
    String events = "Mon" + ",Tue".repeat(45) + " 03:00";
    var schedule =
        new Schedule(
            Cron.CALENDAR_PREFIX + events, "America/Argentina/ComodRivadavia", 0, 0, 31 * DAY);
    ClientSpec spec =
        ClientSpec.of("job")
            .withSchedule(schedule)
            .withMachine("m".repeat(ClientTraits.ZONE_CHARS_MAX));
    ByteBuffer bytes = ByteBuffer.allocate(ClientSpecCodec.BYTES_MAX);

    ClientSpecCodec.write(spec, bytes);

    assertThat(schedule.cron()).hasSize(Cron.CALENDAR_CHARS_MAX);
    assertThat(schedule.isOf(ClientSpecCodec.read(bytes.flip()))).isTrue();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> calendar(events + "0", "UTC"))
        .withMessage("on-calendar must be at most 189 characters, was 190");
  }

  @Test
  void shouldFollowOrRefuseAnyText() {
    var events = new CalendarExpressions(new SplittableRandom(3));
    List<byte[]> valid =
        Stream.generate(() -> (events.next().text() + ";" + events.withoutZone()).getBytes(UTF_8))
            .limit(200)
            .toList();
    Fuzz fuzz = new Fuzz(3);
    for (int i = 0; i < 30_000; i++) {
      Fuzz.check(
          fuzz.bytes(valid),
          bytes -> {
            try {
              Cron cron = calendar(new String(bytes, UTF_8), BERLIN);
              assertThat(cron.gapNanosMin()).isBetween(SECOND, cron.gapNanosMax());
              assertThat(cron.gapNanosMax()).isLessThanOrEqualTo(Cron.GAP_NANOS_MAX);
              assertThat(cron.nextMillis(1_800_000_000_000L)).isGreaterThan(1_800_000_000_000L);
            } catch (IllegalArgumentException e) {
              assertThat(e).hasMessageStartingWith("on-calendar ");
            }
          });
    }
  }
}
