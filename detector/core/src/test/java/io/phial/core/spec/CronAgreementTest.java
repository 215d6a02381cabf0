package io.phial.core.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares the times of cron expressions with the jobs that Debian's daemon starts. */
@Timeout(240)
class CronAgreementTest {
  private static final int EXPRESSIONS = 2_000;
  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  /** A time for the clock, and how many minutes it shows there for the first time. */
  private record Step(ZonedDateTime time, long newMinutes) {}

  @Test
  void shouldRunWhenDebiansCronDoes(@TempDir Path dir) throws Exception {
    List<String> expressions =
        Stream.generate(new CrontabExpressions(new SplittableRandom(20_251_026))::next)
            .distinct()
            .filter(CronAgreementTest::isAccepted)
            .limit(EXPRESSIONS)
            .toList();
    List<Cron> ours = expressions.stream().map(text -> Cron.of(text, ZONE.getId())).toList();

    try (var cron = new DebianCron(dir, expressions, at(2020, 6, 1, 12, 0))) {
      cron.awaitStart();
      for (Step step : steps()) {
        Set<Integer> theirs = cron.runsAt(step.time, step.newMinutes);
        long millis = step.time.toInstant().toEpochMilli();
        assertThat(theirs).isNotEmpty();
        assertThat(
                IntStream.range(0, EXPRESSIONS)
                    .filter(
                        i -> theirs.contains(i) != (ours.get(i).nextMillis(millis - 1) == millis))
                    .mapToObj(expressions::get))
            .as("expressions that differ at %s", step.time)
            .isEmpty();
      }
    }
  }

  private static boolean isAccepted(String expression) {
    try {
      Cron.of(expression, ZONE.getId()).requireUnambiguous();
      return true;
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageFindingMatch("backwards|not a value|date that exists|characters");
      return false;
    }
  }

  private static List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    // Each value of each field occurs. All nicknames are due at the first of these times.
    for (int i = 0; i < 60; i++) {
      int month = i % 31 < 28 ? 1 + (i + i / 12) % 12 : 12;
      steps.add(new Step(at(2023 + i % 5, month, 1 + i % 31, i % 24, i), 1));
    }
    ZonedDateTime beforeSkip = at(2025, 3, 30, 1, 59);
    steps.add(new Step(beforeSkip, 1));
    steps.add(new Step(beforeSkip.plusMinutes(1), 61));
    steps.add(new Step(beforeSkip.plusMinutes(2), 1));
    ZonedDateTime beforeRepeat = at(2025, 10, 26, 2, 59);
    steps.add(new Step(beforeRepeat, 1));
    for (int minutes : new int[] {1, 16, 31, 60}) {
      steps.add(new Step(beforeRepeat.plusMinutes(minutes), 0));
    }
    steps.add(new Step(beforeRepeat.plusMinutes(61), 1));
    return steps;
  }

  private static ZonedDateTime at(int year, int month, int day, int hour, int minute) {
    return ZonedDateTime.of(year, month, day, hour, minute, 0, 0, ZONE);
  }
}
