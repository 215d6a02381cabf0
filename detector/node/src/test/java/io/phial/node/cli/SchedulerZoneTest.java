package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.cli.SchedulerZone.Choice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The machine is in Berlin. */
class SchedulerZoneTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({
    // system, scheduler, its variable, TZ, CRON_TZ, zone, doubt
    "debian, cron, A=1, Asia/Tokyo, , Europe/Berlin, ",
    "debian, cron, A=1, Asia/Tokyo, Asia/Tokyo, Europe/Berlin, ",
    "debian, cron, TZ=America/Lima, Asia/Tokyo, , America/Lima, ",
    "debian, cron, , Asia/Tokyo, , Europe/Berlin, TZ is Asia/Tokyo",
    "debian, cron, , :/usr/share/zoneinfo/Europe/Berlin, , Europe/Berlin, ",
    "debian, bash, TZ=America/Lima, America/Lima, , Europe/Berlin, TZ is America/Lima",
    "debian, supercronic, TZ=America/Lima, America/Lima, , America/Lima, ",
    "debian, supercronic, TZ=America/Lima, America/Lima, Asia/Tokyo, Asia/Tokyo, ",
    "debian, supercronic, CRON_TZ=Asia/Tokyo, Europe/Berlin, Asia/Tokyo, Europe/Berlin, ",
    "alpine, crond, , America/Lima, , America/Lima, ",
    "suse, cron, , UTC, Asia/Tokyo, Asia/Tokyo, ",
    "fedora, crond, , UTC, :Asia/Tokyo, Asia/Tokyo, ",
    "fedora, crond, , UTC, GMT+3, Europe/Berlin, CRON_TZ is GMT+3",
    "alpine, crond, TZ=America/Lima, America/Lima, Asia/Tokyo, America/Lima, "
  })
  void shouldTakeTheZoneThatTheSchedulerUses(
      String system,
      String scheduler,
      String variable,
      String jobZone,
      String cronZone,
      String zone,
      String doubt)
      throws IOException {
    Path berlin = write("usr/share/zoneinfo/Europe/Berlin", "");
    Files.createSymbolicLink(
        write("etc/" + system + "_version", "").resolveSibling("localtime"), berlin);
    switch (system) {
      case "alpine" ->
          Files.createSymbolicLink(root.resolve("usr/sbin/crond"), write("usr/sbin/busybox", ""));
      case "fedora" -> write("usr/sbin/crond", "");
      default -> write("usr/sbin/cron", "");
    }
    write("proc/self/status", "Name:\tjava\nPPid:\t30\n");
    write("proc/30/status", "PPid:\t20\n");
    write("proc/30/comm", "sh\n");
    write("proc/20/comm", scheduler + "\n");
    if (variable != null) {
      write("proc/20/environ", "HOME=/\0" + variable + "\0");
    }
    Map<String, String> environment = new HashMap<>(Map.of("TZ", jobZone));
    environment.computeIfAbsent("CRON_TZ", _ -> cronZone);

    Choice choice = new SchedulerZone(root, environment).ofThisRun();

    assertThat(choice.zone()).isEqualTo(zone);
    assertThat(choice.doubt().replaceFirst(",.*", "")).isEqualTo(doubt == null ? "" : doubt);
  }

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), text);
  }
}
