package io.phial.node.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportCommandTest {
  private static final String UUID = "0a1b2c3d-1111-4222-8333-444455556666";
  private static final Map<String, String> INPUTS =
      Map.of(
          "tab", "# Sichert die Bücher\n0 3 * * * backup.sh\n",
          "units/report.timer", "[Timer]\nOnCalendar=daily\n",
          "gatus/a/sites.yml",
              "endpoints:\n  - name: www\n    url: https://www.test\n    alerts: [type: chat]\n",
          "gatus/z.yaml", "alerting:\n  chat:\n    default-alert:\n      failure-threshold: 7\n",
          "checks.json",
              "{\"checks\": [\n{\"name\": \"dump\", \"grace\": 60, \"timeout\": 60, \"uuid\": \""
                  + UUID
                  + "\"}]}\n");

  @TempDir private Path dir;
  private CommandLineFixture cli = new CommandLineFixture();

  private void write(String name, byte[] bytes) throws IOException {
    Files.createDirectories(dir.resolve(name).getParent());
    Files.write(dir.resolve(name), bytes);
  }

  private void write(String name, String text) throws IOException {
    write(name, text.getBytes(UTF_8));
  }

  /** A word that begins with an at sign is a path in the test's directory. */
  private int run(String line) {
    List<String> words = new ArrayList<>();
    for (String word : ("import --host web --tz UTC --to @phial.yaml " + line).split(" ", -1)) {
      words.add(word.startsWith("@") ? dir.resolve(word.substring(1)).toString() : word);
    }
    cli = new CommandLineFixture();
    return cli.run(words.toArray(String[]::new));
  }

  private int importAll() {
    return run("--crontab @tab --systemd @units --gatus @gatus --healthchecks @checks.json");
  }

  private void writeAll() throws IOException {
    for (Map.Entry<String, String> input : INPUTS.entrySet()) {
      write(input.getKey(), input.getValue());
    }
  }

  private String declarations() throws IOException {
    return Files.readString(dir.resolve("phial.yaml"));
  }

  @Test
  void shouldWriteOneFileAndKeepItsSecretsPrivate() throws Exception {
    writeAll();

    assertThat(importAll()).as(cli.errors()).isZero();

    assertThat(declarations())
        .contains(
            "jobs/web/backup", "jobs/web/report", "endpoints/www", "failures: 7", "jobs/dump");
    assertThat(declarations() + cli.output() + cli.errors()).doesNotContain(UUID);
    assertThat(cli.output())
        .startsWith("# Sichert")
        .contains(" run jobs/web/backup ")
        .hasLineCount(2);
    Path secret = dir.resolve("phial-private/secrets/jobs_dump");
    assertThat(secret).hasContent(UUID);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)))
        .isEqualTo("rw-------");
    assertThat(dir.resolve("phial-private/.gitignore")).hasContent("*");
    assertThat(cli.run("apply", "--check", "-f", dir.resolve("phial.yaml").toString())).isZero();
  }

  /** A second import fails if any file would change, also by a new ping secret. */
  @Test
  void shouldGiveTheSameFilesHoweverTheInputsWereSaved() throws Exception {
    writeAll();
    importAll();
    String crontab = cli.output();

    for (Map.Entry<String, String> input : INPUTS.entrySet()) {
      String text = input.getValue().replace("\n", "\r\n");
      for (byte[] bytes : List.of(("\uFEFF" + text).getBytes(UTF_8), text.getBytes(UTF_16))) {
        write(input.getKey(), bytes);
        assertThat(importAll()).as(cli.errors()).isZero();
        assertThat(cli.output()).isEqualTo(crontab);
      }
    }
  }

  @Test
  void shouldWriteNothingIfAFileIsInTheWay() throws Exception {
    writeAll();
    write("phial-private/secrets/jobs_dump", "mine");

    assertThat(importAll()).isEqualTo(Main.FAILED);

    assertThat(cli.errors()).contains("jobs_dump exists with another content");
    assertThat(cli.output()).isEmpty();
    assertThat(dir.resolve("phial.yaml")).doesNotExist();
    assertThat(dir.resolve("phial-private/secrets/jobs_dump")).hasContent("mine");
    assertThat(run("--healthchecks @checks.json --force")).isZero();
    assertThat(dir.resolve("phial-private/secrets/jobs_dump")).hasContent(UUID);
  }

  @Test
  void shouldNameEveryWrongInput() throws Exception {
    write("tab", "@daily a\nnonsense\n");
    write("latin", new byte[] {'#', (byte) 0xFC, '\n'});

    assertThat(run("--crontab @tab --crontab @latin --gatus @missing")).isEqualTo(Main.MISUSED);

    assertThat(cli.errors())
        .contains("tab:2: ", "latin must be saved as UTF-8", "missing does not exist");
    assertThat(dir.resolve("phial.yaml")).doesNotExist();
  }

  @Test
  void shouldWarnIfCronMayNotFindOrRunTheLauncher() throws Exception {
    write("tab", "@daily sync\n");

    assertThat(run("--crontab @tab --launcher @phial")).isZero();
    assertThat(cli.errors()).contains("warning: this machine has no");

    write("phial", "");
    Files.setPosixFilePermissions(
        dir.resolve("phial"), PosixFilePermissions.fromString("rwx------"));
    assertThat(run("--crontab @tab --launcher @phial")).isZero();
    assertThat(cli.errors()).contains("warning: not every user can run");
  }

  @Test
  void shouldWriteSeveralCrontabs() throws Exception {
    write("cron.d/a", "@daily ada sync\n");
    write("cron.d/b", "@daily bob prune\n");
    write("cron.d/b.dpkg-old", "@daily bob prune\n");

    assertThat(run("--crontab @cron.d")).isZero();

    assertThat(cli.output()).isEmpty();
    assertThat(cli.errors()).contains("Imported: 2,", "b.dpkg-old: not imported");
    assertThat(dir.resolve("phial-private/crontabs/b"))
        .content()
        .startsWith("@daily bob JAVA_HOME=");
  }

  @Test
  void shouldApplyDropInsAndFindInstancesAsSystemdDoes() throws Exception {
    write("lib/db-dump@.timer", "[Unit]\nDescription=Dumps %i\n[Timer]\nOnCalendar=hourly\n");
    write("lib/db-dump@.service", "[Service]\nType=oneshot\nTimeoutSec=1h\n");
    write("lib/db-dump@.timer.d/20-times.conf", "[Timer]\nOnCalendar=monthly\n");
    write("etc/db-dump@shop.timer.d/20-times.conf", "[Timer]\nOnCalendar=weekly\n");
    write("etc/db-.timer.d/10-reset.conf", "[Timer]\nOnCalendar=\n");
    write("etc/service.d/all.conf", "[Service]\nTimeoutSec=3h\n");
    Files.createSymbolicLink(dir.resolve("etc/off.timer"), Path.of("/dev/null"));
    Files.createSymbolicLink(
        Files.createDirectory(dir.resolve("etc/timers.target.wants")).resolve("db-dump@shop.timer"),
        dir.resolve("lib/db-dump@.timer"));

    assertThat(run("--systemd @etc")).as(cli.errors()).isZero();

    assertThat(declarations())
        .contains(
            "id: jobs/web/db-dump-shop", "on-calendar: weekly\n", "max-run: 3h", "Dumps shop");
    assertThat(cli.errors()).contains("off.timer: not imported: it is masked", "Imported: 1,");
    assertThat(dir.resolve("phial-private/systemd/db-dump@shop.service.d/phial-db-dump-shop.conf"))
        .exists();
  }
}
