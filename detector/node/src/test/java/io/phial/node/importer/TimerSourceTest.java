package io.phial.node.importer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimerSourceTest {
  private static final String DAILY = "[Timer]\nOnCalendar=daily\n";
  private static final String ONESHOT = "[Service]\nType=oneshot\n";
  private static final String DROP_IN = "systemd/backup.service.d/phial-backup";

  @Test
  void shouldJoinTheCalendarsAfterTheLastReset() throws Exception {
    String timer =
        """
        [Unit]
        Description=Runs %N at 100%%
        [Timer]
        OnCalendar=hourly
        OnUnitActiveSec=5min
        OnBootSec=
        OnCalendar = Mon..Fri\\
        # a comment within the value
        03:00
        OnCalendar=*-*~01 12:00
        RandomizedDelaySec=30min
        AccuracySec=1h
        """;
    Imported all = Imported.timer(timer, ONESHOT + "TimeoutStartSec=5\nTimeoutSec=2h\n");

    assertThat(all.only())
        .containsEntry("on-calendar", "Mon..Fri 03:00; *-*~01 12:00")
        .containsEntry("tz", "Europe/Berlin")
        .containsEntry("grace", "2h30m")
        .containsEntry("max-run", "2h")
        .containsEntry("description", "Runs backup at 100%");
    assertThat(all.remarks()).isEmpty();
  }

  @Test
  void shouldTakeTheShortestIntervalAndOnlyATimeoutThatEndsARun() throws Exception {
    String timer = "[Timer]\nOnBootSec=1\nOnUnitActiveSec=1d\nOnUnitInactiveSec=1h\n";

    assertThat(Imported.timer(timer, "[Service]\nTimeoutStartSec=5\n").only())
        .containsEntry("interval", "1h")
        .containsEntry("grace", "31m")
        .doesNotContainKey("max-run");
    assertThat(Imported.timer(timer, "[Service]\nRuntimeMaxSec=90\n").only())
        .containsEntry("max-run", "1m30s");
    assertThat(Imported.timer(timer + "OnCalendar=daily\n", ONESHOT).remarks()).contains("weaker");
  }

  @Test
  void shouldKeepThePingUrlOutOfTheDropIn() throws Exception {
    Imported all = Imported.timer(DAILY, ONESHOT);
    String secret = all.file("secrets/jobs_web_backup").text();

    assertThat(all.file(DROP_IN + ".env").text())
        .isEqualTo("PHIAL_BACKUP_URL=http://node.test/ping/" + secret);
    assertThat(all.file(DROP_IN + ".env").isSecret()).isTrue();
    assertThat(all.file(DROP_IN + ".conf").text())
        .contains(
            "ExecStartPre=-curl", "${PHIAL_BACKUP_URL}/${EXIT_STATUS}?status=${SERVICE_RESULT}")
        .doesNotContain(secret.strip());
    assertThat(
            Imported.timer(DAILY, ONESHOT + "SuccessExitStatus=24 SIGTERM\n")
                .file(DROP_IN + ".conf")
                .text())
        .doesNotContain("EXIT_STATUS");
  }

  @ParameterizedTest
  @CsvSource({"PrivateNetwork=yes", "RestrictAddressFamilies=AF_UNIX", "RootDirectory=/jail"})
  void shouldReportFromOutsideASandbox(String setting) throws Exception {
    Imported all = Imported.timer(DAILY, ONESHOT + setting);

    assertThat(all.file(DROP_IN + ".conf").text())
        .contains("OnFailure=phial-backup-failure.service")
        .doesNotContain("curl");
    assertThat(all.file("systemd/phial-backup-failure.service").text()).contains("/fail?");
  }

  @ParameterizedTest
  @CsvSource({
    "OnBootSec=5min, Type=oneshot, does not repeat",
    "OnCalendar=sometimes, Type=oneshot, sometimes",
    "OnUnitActiveSec=5 bananas, Type=oneshot, must be a time span",
    "OnCalendar=daily, RemainAfterExit=on, RemainAfterExit"
  })
  void shouldListATimerThatItCannotImport(String timer, String service, String cause)
      throws Exception {
    Imported all = Imported.timer("[Timer]\n" + timer, "[Service]\n" + service);

    assertThat(all.entries()).isEmpty();
    assertThat(all.result().files()).isEmpty();
    assertThat(all.remarks()).startsWith("backup.timer: not imported").contains(cause);
  }

  @ParameterizedTest
  @CsvSource({
    "90, PT90S",
    "1h 30min, PT90M",
    "1.5 h, PT90M",
    "1m, PT1M",
    "1M, PT730H30M",
    "1w2d, PT216H",
    "1us, PT0S"
  })
  void shouldReadTimeSpans(String text, Duration expected) {
    assertThat(TimeSpans.parse("span", text)).isEqualTo(expected);
  }
}
