package io.phial.core.spec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.phial.core.spec.CalendarExpressions.Event;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares calendar events with what {@code systemd-analyze calendar} makes of them. */
class SystemdAgreementTest {
  private static final int EXPRESSIONS = 500;
  private static final int RUNS = 5;
  private static final Pattern IN_UTC = Pattern.compile("\\(in UTC\\): \\w+ (\\S+) (\\S+) UTC");
  private static final Pattern GIVEN_UP =
      Pattern.compile("Failed to determine next elapse for '(.*)': Resource deadlock");

  /** Santiago changes its clocks at midnight, and Lord Howe by half an hour. */
  @ParameterizedTest
  @ValueSource(strings = {"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"})
  void shouldRunWhenSystemdDoes(String name) throws Exception {
    ZoneId zone = ZoneId.of(name);
    var random = new SplittableRandom(20_250_330);
    List<Event> events =
        Stream.generate(new CalendarExpressions(random)::next)
            .distinct()
            .limit(EXPRESSIONS)
            .toList();
    List<Long> bases = new ArrayList<>();
    bases.add(Instant.parse("2024-02-28T23:59:59Z").getEpochSecond());
    bases.add(Instant.parse("2025-12-31T12:00:00Z").getEpochSecond() + random.nextInt(86_400));
    Instant from = Instant.parse("2025-01-01T00:00:00Z");
    for (int i = 0; i < 2; i++) {
      ZoneOffsetTransition change = zone.getRules().nextTransition(from);
      from = change.getInstant();
      // Within the repeated hour, systemd answers for a timer that starts there; see OnCalendar.
      long repeated = change.isOverlap() ? change.getDuration().abs().toSeconds() : 0;
      for (long seconds : new long[] {-100_000, -4_000, -1_000, -1, repeated}) {
        bases.add(change.toEpochSecond() + seconds);
      }
    }

    for (long base : bases) {
      var theirs = systemdRuns(events.stream().map(Event::text).toList(), zone, base);
      List<Event> differing =
          events.stream()
              .filter(event -> !runs(event, zone, base).equals(theirs.get(event.text())))
              .toList();
      // When the minutes 3/16 step from 23:51 to "23:67", systemd 252 loses the run at 00:03. Into
      // a change of the clocks, such a step finds no run at all. It gets 3..59/16 right.
      assertThat(differing.size()).isLessThan(EXPRESSIONS / 20);
      if (!differing.isEmpty()) {
        var ranged = systemdRuns(differing.stream().map(Event::ranged).toList(), zone, base);
        for (Event event : differing) {
          assertThat(runs(event, zone, base))
              .as("%s after %s", event, Instant.ofEpochSecond(base))
              .isEqualTo(ranged.get(event.ranged()));
        }
      }
    }
  }

  private static List<Instant> runs(Event event, ZoneId zone, long base) {
    Cron cron = Cron.of(Cron.CALENDAR_PREFIX + event.text(), zone.getId());
    return Stream.iterate(cron.nextMillis(base * 1000), cron::nextMillis)
        .limit(RUNS)
        .map(Instant::ofEpochMilli)
        .toList();
  }

  /** Leaves out the expressions on which systemd gives up. */
  private static Map<String, List<Instant>> systemdRuns(
      List<String> expressions, ZoneId zone, long base) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of("systemd-analyze", "calendar", "--iterations=" + RUNS, "--base-time=@" + base));
    command.addAll(expressions);
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("TZ", zone.getId());
    builder.environment().put("LC_ALL", "C");
    builder.environment().put("SYSTEMD_COLORS", "0");
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      return abort("needs systemd-analyze: apt install systemd");
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    List<String> answered = new ArrayList<>(expressions);
    GIVEN_UP.matcher(output).results().forEach(line -> answered.remove(line.group(1)));
    String[] blocks = output.split("Normalized form:", -1);
    assertThat(blocks).as(output).hasSize(answered.size() + 1);
    Map<String, List<Instant>> runs = new LinkedHashMap<>();
    for (int i = 0; i < answered.size(); i++) {
      runs.put(
          answered.get(i),
          IN_UTC
              .matcher(blocks[i + 1])
              .results()
              .map(time -> Instant.parse(time.group(1) + "T" + time.group(2) + "Z"))
              .toList());
    }
    return runs;
  }
}
