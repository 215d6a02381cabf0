package io.phial.node.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.config.ConfigException;
import io.phial.node.importer.ImportOptions.CronDaemon;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CrontabSourceTest {
  private static Imported debian(String text) throws ConfigException {
    return Imported.crontab(Imported.options(CronDaemon.DEBIAN, "/bin/phial", ""), text);
  }

  private static Imported cronie(String text) throws ConfigException {
    return Imported.crontab(Imported.options(CronDaemon.CRONIE, "/bin/phial", ""), text);
  }

  @Test
  void shouldChangeOnlyTheCommands() throws Exception {
    Imported all =
        debian(
            "SHELL = \"/bin/bash\"\n\n# Saves the shop\n 0\t3 * * mon-fri  cd /srv && ./backup.sh%yes");

    assertThat(all.wrapped())
        .isEqualTo(
            "SHELL = \"/bin/bash\"\n\n# Saves the shop\n 0\t3 * * mon-fri  /bin/phial run jobs/web/backup"
                + " --node http://node.test -- /bin/bash -c 'cd /srv && ./backup.sh'%yes\n");
    assertThat(all.only())
        .containsEntry("cron", "0 3 * * mon-fri")
        .containsEntry("tz", "Europe/Berlin")
        .containsEntry("description", "Saves the shop");
    assertThat(all.remarks()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = " -> ",
      quoteCharacter = '~',
      textBlock =
          """
          /opt/Backup_DB.sh hunter2 >>/var/log/b.log 2>&1 -> backup-db
          PGPASSWORD=hunter2 nice -n 10 pg_dump shop | gzip >/b/$(date +\\%F).gz -> pg-dump
          flock -n /run/sync.lock -c 'sudo -u ada /usr/bin/rsync -a a b' -> rsync
          cd /app && php8.2 artisan schedule:run -> artisan-schedule-run
          test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; } -> cron.daily
          timeout 5m $HOME/bin/poll.py -> poll
          python3 -c 'login("hunter2")' -> python3
          echo hunter2 >/tmp/x -> echo
          """)
  void shouldNameAJobAfterItsProgram(String command, String name) throws Exception {
    assertThat(debian("@daily " + command).entries()).containsOnlyKeys("jobs/web/" + name);
  }

  @Test
  void shouldKeepIdsWhenLinesMoveOrAreWrapped() throws Exception {
    Imported first = debian("@daily sync a\n@hourly sync b\n");

    assertThat(first.entries())
        .hasSize(2)
        .isEqualTo(debian("@hourly  sync b \n@daily sync a\n").entries());
    assertThat(debian(first.wrapped()).entries()).isEqualTo(first.entries());
    assertThat(debian(first.wrapped()).wrapped()).isEqualTo(first.wrapped());
    assertThat(debian("@daily sync a\n@daily sync a\n").entries()).hasSize(2);
    assertThat(debian(debian("@daily sync a").wrapped() + "@daily sync b").entries())
        .hasSize(2)
        .containsKey("jobs/web/sync");
  }

  @Test
  void shouldTakeTheOptionsOfAWrappedLine() throws Exception {
    String line =
        "* * * * * cd / && phial --node n run --max-run=2h db --every 6h --send-output -- dump --cron x\n";

    assertThat(debian(line).wrapped()).isEqualTo(line);
    assertThat(debian(line).only())
        .containsEntry("id", "db")
        .containsEntry("interval", "6h")
        .containsEntry("max-run", "2h");
    assertThat(debian(line + line).remarks())
        .contains("tab:2: db: not imported: tab:1 reports under the same id");
  }

  @Test
  void shouldFollowTheZoneThatTheDaemonFollows() throws Exception {
    String text = "TZ=Asia/Dubai\n@daily a\nCRON_TZ='Asia/Tokyo'\n@daily b\nCRON_TZ=\n@daily c\n";

    assertThat(cronie(text).entries().values())
        .extracting(it -> it.get("tz"))
        .containsExactly("Europe/Berlin", "Asia/Tokyo", "Europe/Berlin");
    assertThat(debian(text).entries().values())
        .extracting(it -> it.get("tz"))
        .containsOnly("Europe/Berlin");
    assertThat(debian(text).remarks())
        .contains("tab:1: TZ: note", "tab:3: CRON_TZ: note: Debian's cron ignores it");
    assertThat(cronie("CRON_TZ=UTC+3\n@daily a").remarks())
        .contains("not imported: CRON_TZ must be a name");
  }

  @Test
  void shouldAllowForTheDelaysAndOptionsOfCronie() throws Exception {
    Imported all = cronie("RANDOM_DELAY=20\n-10~40 3 * * * -n sync\n");

    assertThat(all.only()).containsEntry("cron", "10 3 * * *").containsEntry("grace", "1h50m");
    assertThat(all.wrapped()).contains("\n-10~40 3 * * * -n /bin/phial run ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "@reboot serve",
        "@fortnightly sync",
        "0 3 30 2 * sync",
        "0 1~5 * * * sync",
        "SHELL=/usr/bin/fish\n@daily sync",
        "@daily phial run $(hostname) -- sync",
        "@daily curl -m 5 $url/start?rid=1; sync"
      })
  void shouldLeaveAndListALineThatItCannotImport(String text) throws Exception {
    Imported all = debian(text);

    assertThat(all.entries()).isEmpty();
    assertThat(all.wrapped()).isEqualTo(text + "\n");
    assertThat(all.remarks()).matches("tab:\\d: .+: not imported: .+");
  }

  @Test
  void shouldNotMakeACommandTooLongForDebian() throws Exception {
    String line = "@daily sync " + "x".repeat(950);

    assertThat(debian(line).remarks()).contains("not imported", "too long");
    assertThat(cronie(line).entries()).hasSize(1);
  }

  @Test
  void shouldKeepTheUserOutsideTheWrapper() throws Exception {
    String text = "17 * * * *\troot\tsync\n";
    Importer importer = Imported.importer();
    importer.addCrontab(new SourceFile("tab", text), true);

    assertThat(Imported.of(importer).wrapped())
        .startsWith("17 * * * *\troot\t/bin/phial run jobs/web/sync ");
    assertThatThrownBy(() -> debian(text)).hasMessageContaining("tab:1: this line names a user");
  }

  @Test
  void shouldKeepCommandsOutOfTheFileAndTheErrors() throws Exception {
    assertThat(debian("# mysql -phunter2\n@daily mysql -phunter2").result().declarations())
        .doesNotContain("hunter2");
    assertThatThrownBy(() -> debian("hunter2\n0 3 * * *\n"))
        .hasMessageContainingAll("tab:1:", "tab:2:")
        .hasMessageNotContaining("hunter2");
  }
}
