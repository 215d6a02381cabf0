package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.spec.Schedule;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The expected times are those of robfig/cron 3.0.1. June 1, 2026 is a Monday. */
class CronJobScheduleTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 */2 * 2                     | UTC           | 06-01T04:00 | 06-02T03:00 06-03T03:00
          0 3 1-31/2 * 2                  | UTC           | 06-01T04:00 | 06-02T03:00 06-03T03:00
          0 3 2 * */3                     | UTC           | 06-01T04:00 | 06-02T03:00 06-03T03:00
          0 3 */1 * 2                     | UTC           | 06-01T04:00 | 06-02T03:00 06-09T03:00
          0 3 5,* * 2                     | UTC           | 06-01T04:00 | 06-02T03:00 06-09T03:00
          0 3 */2 * 1,?                   | UTC           | 06-01T04:00 | 06-03T03:00 06-05T03:00
          0 3 ,*/2 * TUE,                 | UTC           | 06-01T04:00 | 06-02T03:00 06-03T03:00
          0 3 30 Feb mon                  | UTC           | 01-01T00:00 | 02-02T03:00 02-09T03:00
          0 3 ? * 5/1                     | UTC           | 06-05T04:00 | 06-06T03:00 06-12T03:00
          5/30 *-5/+12 * * *              | UTC           | 06-01T00:10 | 06-01T00:35 06-01T12:05
          @weekly                         | EST           | 06-01T00:00 | 06-07T05:00 06-14T05:00
          CRON_TZ=Asia/Kolkata  0 6 * * * | UTC           | 06-01T00:00 | 06-01T00:30 06-02T00:30
          TZ=Asia/Tokyo @daily            | ''            | 06-01T00:00 | 06-01T15:00 06-02T15:00
          30 2 * * *                      | Europe/Berlin | 03-28T00:00 | 03-28T01:30 03-30T00:30
          30 2 * * *                      | Europe/Berlin | 10-25T00:00 | 10-25T00:30 10-25T01:30
          0 3 * * *                       | Europe/Berlin | 03-28T12:00 | 03-29T01:00 03-30T01:00
          """)
  void shouldBeDueWhenKubernetesStartsAJob(String text, String zone, String after, String runs) {
    CronJobSchedule schedule = CronJobSchedule.of(text, zone);
    List<String> times = new ArrayList<>();
    long millis = Instant.parse("2026-" + after + ":00Z").toEpochMilli();
    while (times.size() < 2) {
      millis = schedule.nextMillis(millis, ZoneId.of(schedule.zone()).getRules());
      times.add(Instant.ofEpochMilli(millis).toString().substring(5, 16));
    }
    assertThat(String.join(" ", times)).isEqualTo(runs);
    // The nodes must take it too.
    assertThat(new Schedule(schedule.cron(), schedule.zone(), 0, 0, 0).unambiguous().cron())
        .isEqualTo(schedule.cron());
  }

  @ParameterizedTest
  @CsvSource({"1h30m, 5400", "1.5h, 5400", "1m.5s500000us, 61", "2900ms, 2", "0, 1", "-1h, 1"})
  void shouldReadAnIntervalInWholeSeconds(String duration, long seconds) {
    assertThat(CronJobSchedule.of("@every " + duration, "Asia/Tokyo"))
        .isEqualTo(new CronJobSchedule("", "", seconds * 1_000));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 0 31 2 *", "0 0 30,31 FEB ?", "0 0 31 4,6 */1"})
  void shouldNeverBeDueOnADateThatDoesNotExist(String text) {
    assertThat(CronJobSchedule.of(text, "UTC")).isEqualTo(CronJobSchedule.NEVER);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 0 32 2 *", "0 0 31 13 *", "@often"})
  void shouldNotTakeWhatItCannotReadForNever(String text) {
    assertThat(CronJobSchedule.of(text, "UTC").cron()).isEqualTo(text);
  }
}
