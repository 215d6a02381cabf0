package io.phial.core.spec;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * The real daemon in a mount namespace of its own, with a clock that moves only when the test sets
 * it. After a jump of over three hours, cron runs the jobs of the new minute and no others.
 */
final class DebianCron implements AutoCloseable {
  private static final String SCRIPT =
      """
      for dir in /run /etc/cron.d /etc/pam.d /var/spool/cron/crontabs; do mount -t tmpfs none $dir || exit; done
      printf '%s required pam_permit.so\\n' auth account session >/etc/pam.d/cron
      mount --bind /dev/null /etc/crontab && crontab tab || exit
      export FAKETIME_TIMESTAMP_FILE="$PWD/clock" FAKETIME_FMT=%s FAKETIME_NO_CACHE=1 NO_FAKE_STAT=1
      LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) exec /usr/sbin/cron -f -L 0
      """;

  /** At both ends of the crontab, these show that the daemon has started all jobs of a minute. */
  private static final String MARKERS =
      "* * * * * echo wild >>runs\n0-59 0-23 * * * echo fixed >>runs\n";

  private final Path dir;
  private final Path runs;
  private final Process daemon;

  DebianCron(Path dir, List<String> expressions, ZonedDateTime start) throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/sbin/cron")), "cron is missing: apt install cron");
    assumeTrue(Files.exists(Path.of("/usr/bin/faketime")), "faketime is missing");
    assumeTrue(new ProcessBuilder("unshare", "-m", "true").start().waitFor() == 0, "it needs root");
    this.dir = dir;
    runs = Files.createFile(dir.resolve("runs"));
    var crontab = new StringBuilder("HOME=" + dir + "\n@reboot echo up >>runs\n" + MARKERS);
    for (int i = 0; i < expressions.size(); i++) {
      crontab.append(expressions.get(i)).append(" echo ").append(i).append(" >>runs\n");
    }
    Files.writeString(dir.resolve("tab"), crontab + MARKERS);
    setClock(start);
    var builder = new ProcessBuilder("unshare", "-m", "sh", "-c", SCRIPT).directory(dir.toFile());
    builder.environment().put("TZ", start.getZone().getId());
    daemon = builder.redirectErrorStream(true).redirectOutput(dir.resolve("log").toFile()).start();
  }

  /** Call it once before the clock moves. */
  void awaitStart() throws Exception {
    until(() -> Files.readAllLines(runs).contains("up"));
  }

  /**
   * Sets the clock, and returns the indexes of the expressions that run.
   *
   * @param newMinutes for how many minutes cron is to run the jobs with fixed times
   */
  Set<Integer> runsAt(ZonedDateTime time, long newMinutes) throws Exception {
    Files.writeString(runs, "");
    setClock(time);
    until(() -> {
      List<String> lines = Files.readAllLines(runs);
      return Collections.frequency(lines, "wild") == 2
          && Collections.frequency(lines, "fixed") == 2 * newMinutes
          && daemon.children().findAny().isEmpty();
    });
    return Files.readAllLines(runs).stream()
        .filter(line -> line.matches("\\d+"))
        .map(Integer::valueOf)
        .collect(Collectors.toSet());
  }

  /** The rate only shortens the daemon's sleep. */
  private void setClock(ZonedDateTime time) throws IOException {
    Path next = Files.writeString(dir.resolve("next"), time.toEpochSecond() + " x5000\n");
    Files.move(next, dir.resolve("clock"), ATOMIC_MOVE);
  }

  private void until(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      assertThat(daemon.isAlive()).as(Files.readString(dir.resolve("log"))).isTrue();
      if (Thread.interrupted()) {
        throw new InterruptedException("cron has run " + Files.readAllLines(runs));
      }
      LockSupport.parkNanos(20_000_000);
    }
  }

  @Override
  public void close() {
    daemon.destroyForcibly().onExit().join();
  }
}
