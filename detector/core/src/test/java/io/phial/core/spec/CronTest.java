package io.phial.core.spec;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.phial.Verdict;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictSink;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

class CronTest {
  private static final long MINUTE_MILLIS = 60_000;
  private static final long DAY_MILLIS = 1440 * MINUTE_MILLIS;
  private static final long GRACE_MILLIS = 10 * MINUTE_MILLIS;
  private static final long TICK = SECOND;

  private static final Map<String, Predicate<LocalDateTime>> EXPRESSIONS =
      Map.of(
          "0 0 * * *", t -> t.getHour() == 0 && t.getMinute() == 0,
          "15 2 * * *", t -> t.getHour() == 2 && t.getMinute() == 15,
          "45 1,23 * * *", t -> t.getHour() % 22 == 1 && t.getMinute() == 45,
          "0 1-3 * * *", t -> t.getHour() >= 1 && t.getHour() <= 3 && t.getMinute() == 0,
          "30 2 * * 0", t -> t.toString().endsWith("02:30") && t.getDayOfWeek().getValue() == 7,
          "0 3 * * 1-5", t -> t.toString().endsWith("03:00") && t.getDayOfWeek().getValue() <= 5,
          "30 * * * *", t -> t.getMinute() == 30,
          "*/20 1,2 * * *", t -> (t.getHour() == 1 || t.getHour() == 2) && t.getMinute() % 20 == 0);

  private static List<String> runs(String expression, int count) {
    Cron cron = new Cron(expression, "UTC");
    long start = Instant.parse("2027-03-27T12:00:00Z").toEpochMilli();
    return Stream.iterate(cron.nextMillis(start), cron::nextMillis)
        .limit(count)
        .map(millis -> cron.text(millis).substring(5, 10))
        .toList();
  }

  @Test
  void shouldCombineTheDayFieldsAsVixieCronDoes() {
    assertThat(runs("0 0 13 * fri", 4)).containsExactly("04-02", "04-09", "04-13", "04-16");
    assertThat(runs("0 0 */2 * 1", 3)).containsExactly("03-29", "04-05", "04-19");
    assertThat(runs("0 0 * * SUN-tue", 4)).containsExactly("03-28", "03-29", "03-30", "04-04");
    assertThat(runs("0 0 * * 6-7", 3)).containsExactly("03-28", "04-03", "04-04");
    assertThat(runs("0 0 31 * *", 3)).containsExactly("03-31", "05-31", "07-31");
    assertThat(runs("@yearly", 1)).containsExactly("01-01");
  }

  @Test
  void shouldReadRangesOfWeekdaysAsVixieCronDoes() {
    // The first day after the start is a Sunday, 28 March.
    List<String> week = runs("0 0 * * *", 7);
    Map<String, String> daysByField =
        Map.of(
            "0-sun", "0",
            "sun-sun", "0",
            "7-7", "0",
            "5-7", "056",
            "fri-7", "056",
            "0-7", "0123456",
            "1-7/2", "0135",
            "2-7/2", "246",
            "*/3", "036",
            "sat,sun", "06");
    assertSoftly(softly ->
        daysByField.forEach((field, days) ->
            softly
                .assertThat(week.stream().filter(runs("0 0 * * " + field, 7)::contains))
                .as(field)
                .isEqualTo(days.chars().mapToObj(day -> week.get(day - '0')).toList())));
  }

  @Test
  void shouldAcceptWhatDebianOrKubernetesAccepts() {
    Map<String, String> plainByOdd =
        Map.of(
            "*/60 * * * *", "0 * * * *",
            "0 */24 * * *", "0 0 * * *",
            "15 5-23/24 * * *", "15 5 * * *",
            "0 4 */100,1-7 * mon", "0 4 */31,2-7 * 1",
            "0 3 ? * ?", "0 3 * * *",
            "+5 *-3 * * *", "5 * * * *",
            "0 3\t*  * *", "0 3 * * *",
            "0 0 * * 1/2", "0 0 * * 1,3,5",
            "0 0 13 Jan-March fri-sun", "0 0 13 1-3 *",
            "0 22-2,5,,6 * * *", "0 5,6 * * *");

    plainByOdd.forEach((odd, plain) -> {
      long millis = 20_000 * DAY_MILLIS;
      for (int run = 0; run < 50; run++) {
        long next = Cron.of(plain, "UTC").nextMillis(millis);
        assertThat(Cron.of(odd, "UTC").nextMillis(millis)).as(odd).isEqualTo(next);
        millis = next;
      }
    });
    assertThat(new Schedule("@every 1h30m", "UTC", 0, 0, 0))
        .isEqualTo(new Schedule("", "", 5400 * SECOND, 0, 0));
    assertThat(new Schedule("@reboot", "UTC", 0, 0, 0)).isEqualTo(new Schedule("", "", 0, 0, 0));
  }

  @Test
  void shouldWaitForALeapDay() {
    Cron sundays = new Cron("0 0 29 2 */7", "UTC");
    long first = sundays.nextMillis(20_000 * DAY_MILLIS);

    assertThat(sundays.text(first)).startsWith("2032-02-29");
    assertThat(sundays.text(sundays.nextMillis(first))).startsWith("2060-02-29");
    assertThat(sundays.gapNanosMax()).isEqualTo(Cron.GAP_NANOS_MAX);
  }

  @Test
  void shouldRefuseAnExpressionThatARecordCannotHold() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Cron("0 3 * * sun" + ",sun".repeat(40), "UTC"))
        .withMessageContaining("at most 100 characters");
  }

  @Test
  void shouldRefuseARangeThatRunsBackwards() {
    for (String bad : List.of("0 0 * * fri-sun", "0 0 * * 5-0", "0 0 * * 7-2", "0 22-2 * * *")) {
      assertThatIllegalArgumentException()
          .as(bad)
          .isThrownBy(() -> new Cron(bad, "UTC"))
          .withMessageContaining("runs backwards");
    }
  }

  @Test
  void shouldRefuseWhatCronsReadDifferentlyUnlessItIsStored() {
    Map.of(
            "0 3 * * WED,SAT-SUN", "the day of the week sat-sun runs backwards",
            "0 3 13 * fri-sun", "the day of the week fri-sun runs backwards",
            "0 5,22-2 * * *", "the hour 22-2 runs backwards",
            "0 3 * jun,nov-feb *", "the month nov-feb runs backwards",
            "0 3 * * monwedfri", "the day of the week monwedfri is not 0 to 7",
            "1+5 * * * *", "the minute 1+5 is not a value",
            "0 3 *-9/2 * *", "the day of the month *-9/2 is not a value")
        .forEach((expression, fault) -> {
          Cron stored = Cron.of(expression, "UTC");
          assertThatIllegalArgumentException()
              .isThrownBy(stored::requireUnambiguous)
              .withMessageContaining(fault);
        });
  }

  @Test
  void shouldNameTheFieldThatIsWrong() {
    Map.of(
            "0 24 * * *", "the hour 24 is not 0 to 23",
            "0 3 L * *", "the day of the month l is not 1 to 31",
            "0 3 * * 1#2", "the day of the week 1#2 is not a value",
            "*/0 * * * *", "the minute */0 has a step of 0")
        .forEach((expression, fault) ->
            assertThatIllegalArgumentException()
                .isThrownBy(() -> Cron.of(expression, "UTC"))
                .withMessageContaining(fault));
  }

  @Test
  void shouldChooseAGraceThatEndsBeforeTheNextRun() {
    assertThat(new Schedule("*/10 9-17 * * *", "", 0, 0, 0))
        .isEqualTo(new Schedule("*/10 9-17 * * *", "UTC", 0, 300 * SECOND, 0));
    Schedule weekdays = new Schedule("0 3 * * 1-5", "", 0, 0, 0);
    assertThat(weekdays.graceNanos()).isEqualTo(3600 * SECOND);
    assertThat(ClientSpec.of("j").withSchedule(weekdays).intervalNanos())
        .isEqualTo(3 * DAY_MILLIS * MILLI);
  }

  @Test
  void shouldRefuseWhatIsMalformedOrNeverDue() {
    for (String bad :
        List.of(
            "0 0 31 2 *",
            "*/5 * 30 2 *",
            "* * * *",
            "61 * * * *",
            "*/0 * * * *",
            "@every soon",
            "0 0 L * *",
            "/ - , * *",
            "* * * * * | * * * * *",
            "1,".repeat(60) + "1 * * * *")) {
      assertThatIllegalArgumentException()
          .as(bad)
          .isThrownBy(() -> new Schedule(bad, "", 0, 0, 0))
          .withMessageStartingWith("cron must be");
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Schedule("@daily", "Berlin", 0, 0, 0))
        .withMessageContaining("was Berlin");
    assertThatIllegalArgumentException().isThrownBy(() -> new Schedule("@daily", "", SECOND, 0, 0));
  }

  @Test
  void shouldGiveUpOnAnExpressionThatIsDueOnlyInTheSkippedHour() {
    assertThat(new Cron("* 2 25-31 3 */7", "Europe/Berlin").nextMillis(20_000 * DAY_MILLIS))
        .isBetween(30_200 * DAY_MILLIS, 30_300 * DAY_MILLIS);
  }

  /** Santiago changes its clocks at midnight, and Lord Howe by half an hour. */
  @TestFactory
  Stream<DynamicTest> shouldReportEachMissedRunAndNothingElseWhenTheClocksChange() {
    List<DynamicTest> all = new ArrayList<>();
    for (String name :
        List.of("Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Santiago")) {
      ZoneId zone = ZoneId.of(name);
      Instant change = Instant.parse("2025-01-01T00:00:00Z");
      for (int i = 0; i < 2; i++) {
        change = zone.getRules().nextTransition(change).getInstant();
        long from = change.toEpochMilli() - 2 * DAY_MILLIS - 7 * MINUTE_MILLIS;
        all.add(
            DynamicTest.dynamicTest(
                name + " " + change,
                () -> EXPRESSIONS.keySet().forEach(expression -> play(expression, zone, from))));
      }
    }
    return all.stream();
  }

  @Test
  void shouldNotCountAReportThatHasWaitedForALaterRun() {
    List<Verdict> verdicts = new ArrayList<>();
    Shard shard = shard((row, change) -> verdicts.add(change.to()), 20_000 * DAY_MILLIS);
    Schedule schedule = new Schedule("* * * * *", "UTC", 0, 4 * SECOND, 0);
    shard.declareJob(ClientSpec.of("job").withSchedule(schedule), 0);
    for (long now = TICK; now < 70 * SECOND; now += TICK) {
      shard.onTick(now);
      if (now == 58 * SECOND) {
        shard.runs().onSuccess(shard.rowOf("job"), 46 * SECOND, now);
      }
    }
    assertThat(verdicts).endsWith(Verdict.DEAD);
  }

  private static Shard shard(VerdictSink sink, long from) {
    var options =
        new ShardOptions(
            1_000,
            TICK,
            10 * TICK,
            4,
            8,
            4,
            TICK,
            TICK,
            TICK,
            TICK,
            List.of(),
            2 * DAY_MILLIS * MILLI);
    Shard shard = new Shard(options, sink, 0);
    shard.timeOfDay(nanos -> from + nanos / MILLI);
    return shard;
  }

  /** Wakes each minute like the daemon in cron(8), and returns the times of its runs. */
  private static List<Long> vixie(String expression, ZoneId zone, long from, long to) {
    boolean isWild = expression.matches("(\\S+ )?\\*.*");
    Predicate<LocalDateTime> matches = EXPRESSIONS.get(expression);
    LocalDateTime done = LocalDateTime.ofInstant(Instant.ofEpochMilli(from), zone);
    List<Long> runs = new ArrayList<>();
    for (long millis = from + MINUTE_MILLIS; millis < to; millis += MINUTE_MILLIS) {
      LocalDateTime clock = LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), zone);
      boolean isDue = isWild && matches.test(clock);
      while (done.isBefore(clock)) {
        done = done.plusMinutes(1);
        isDue |= !isWild && matches.test(done);
      }
      if (isDue) {
        runs.add(millis);
      }
    }
    return runs;
  }

  /** Job k misses only run k. The last job misses none, and the job "never" all. */
  private static void play(String expression, ZoneId zone, long from) {
    long to = from + 4 * DAY_MILLIS;
    List<Long> runs = vixie(expression, zone, from, to);
    List<String> deaths = new ArrayList<>();
    VerdictSink sink =
        (row, change) -> {
          if (change.to() == Verdict.DEAD && !change.id().equals("never")) {
            deaths.add(change.id() + " " + (from + change.atNanos() / MILLI) / MINUTE_MILLIS);
          }
        };
    Shard shard = shard(sink, from);
    Schedule schedule = new Schedule(expression, zone.getId(), 0, GRACE_MILLIS * MILLI, 0);
    List<String> expected = new ArrayList<>();
    shard.declareJob(ClientSpec.of("never").withSchedule(schedule), 0);
    for (int job = 0; job <= runs.size(); job++) {
      shard.declareJob(ClientSpec.of("j" + job).withSchedule(schedule), 0);
      if (job < runs.size() && runs.get(job) + GRACE_MILLIS < to) {
        expected.add("j" + job + " " + (runs.get(job) + GRACE_MILLIS) / MINUTE_MILLIS);
      }
    }
    for (long now = TICK; now < (to - from) * MILLI; now += TICK) {
      shard.onTick(now);
      if (now % (1_800 * SECOND) == 30 * SECOND) {
        long overMillis = from + now / MILLI - GRACE_MILLIS;
        long missed = runs.stream().filter(millis -> millis < overMillis).count();
        assertThat(shard.snapshot(shard.rowOf("never"), now).runsMissedWhileDead())
            .as("%s at %s", expression, Instant.ofEpochMilli(overMillis))
            .isEqualTo(Math.max(0, missed - 1));
      }
      int run = now % (60 * SECOND) == 20 * SECOND ? runs.indexOf(from + now / MILLI - 20_000) : -1;
      for (int job = 0; run >= 0 && job <= runs.size(); job++) {
        if (job != run) {
          shard.runs().onSuccess(shard.rowOf("j" + job), now, now);
        }
      }
    }
    assertThat(deaths).as(expression).isNotEmpty().isEqualTo(expected);
  }
}
