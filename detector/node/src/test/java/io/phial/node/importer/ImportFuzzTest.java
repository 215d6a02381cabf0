package io.phial.node.importer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.ConfigException;
import io.phial.node.importer.ImportOptions.CronDaemon;
import io.phial.testkit.Fuzz;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Any input is refused with its name, or gives a file that {@code phial apply} accepts. */
class ImportFuzzTest {
  private static final int ROUNDS = Integer.getInteger("phial.fuzz.rounds", 400);

  private interface Source {
    Imported read(String text) throws ConfigException;
  }

  private static void fuzz(String name, String valid, Source source) {
    var fuzz = new Fuzz(name.hashCode());
    int imported = 0;
    for (int i = 0; i < ROUNDS; i++) {
      String text = new String(fuzz.bytes(List.of(valid.getBytes(UTF_8))), UTF_8);
      try {
        imported += source.read(text).entries().size();
      } catch (ConfigException e) {
        assertThat(e.problems())
            .as(text)
            .isNotEmpty()
            .allMatch(problem -> problem.startsWith(name));
      } catch (RuntimeException e) {
        throw new AssertionError(text, e);
      }
    }
    assertThat(imported).as("entries from mutated inputs").isGreaterThan(ROUNDS / 20);
  }

  @Test
  void shouldSurviveAnyCrontab() {
    String valid =
        """
        CRON_TZ="Asia/Tokyo"
        RANDOM_DELAY=5
        # Saves the shop
        5~9 3 * * 1-5 cd /srv && sh -c "nice './a b' $(date +\\%F)" 2>&1 | cat%input
        @daily phial run db --cron '0 0 * * *' --grace=5m -- dump `id`
        """;
    ImportOptions options = Imported.options(CronDaemon.CRONIE, "/bin/phial", "/java");
    fuzz("tab", valid, text -> Imported.crontab(options, text));
  }

  @Test
  void shouldSurviveAnyUnit() {
    String valid =
        """
        [Unit]
        Description=Runs %n \\
          often
        [Timer]
        OnCalendar=Mon..Fri 03:00
        OnUnitActiveSec=1h 30min
        AccuracySec=1.5s
        Unit=%p.service
        [Service]
        RuntimeMaxSec=2M
        """;
    fuzz("backup", valid, text -> Imported.timer(text, text));
  }

  @Test
  void shouldSurviveAnyGatusConfiguration() {
    fuzz("gatus.yaml", GatusSourceTest.CONFIGURATION, Imported::gatus);
  }

  @Test
  void shouldSurviveAnyAnswerOfHealthchecks() {
    fuzz("checks.json", HealthchecksSourceTest.CHECKS, Imported::healthchecks);
  }
}
