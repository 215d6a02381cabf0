package io.phial.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures the faults that leave a member up: delay, throttle and clock jump. */
@Timeout(180)
class StrainTest {
  private static final Duration LONG = Duration.ofMinutes(2);

  @TempDir private Path directory;

  /** Times a refused connection, which takes one round trip. */
  private static long roundTripMillis(Member from, Member to) {
    long startNanos = System.nanoTime();
    List<String> connect = List.of("bash", "-c", "exec 3<>/dev/tcp/" + to.address() + "/9");
    assertThatThrownBy(() -> Tool.run(from.onHost(connect))).hasMessageContaining("ended with 1:");
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  @Test
  void shouldDelayBothDirectionsUntilHealed() throws Exception {
    NetLab.obstacle().ifPresent(Assumptions::abort);
    assumeTrue(Files.exists(Path.of("/usr/bin/wirefilter")), "needs vde-wirefilter");
    try (Cluster cluster = Cluster.open(2, Isolation.NAMESPACES, directory)) {
      Member near = cluster.member("m1");
      Member far = cluster.member("m2");
      roundTripMillis(near, far);
      Fault delay = cluster.delay(far, Duration.ofMillis(300), LONG);
      assertThat(roundTripMillis(near, far)).isGreaterThanOrEqualTo(600);
      assertThatThrownBy(() -> cluster.delay(far, LONG, LONG))
          .hasMessage("cannot delay m2 during: delay m2 by 300 ms");
      delay.heal();
      assertThat(Poll.until(LONG, () -> roundTripMillis(near, far) < 300)).isTrue();
      assertThat(far.bytesSent()).isPositive();
      cluster.delay(far, Duration.ofMillis(1), LONG);
    }
  }

  @Test
  void shouldLimitProcessorTimeAlsoAfterAKill() throws Exception {
    assumeTrue(
        Files.isWritable(Quota.ROOT) && Files.isWritable(Quota.ROOT.resolve("cgroup.procs")),
        "needs control groups");
    try (Cluster cluster = Cluster.open(1, Isolation.PROCESSES, directory)) {
      Member member = cluster.member("m1");
      member.start(List.of("sh", "-c", "while :; do :; done & wait"));
      Fault throttle = cluster.throttle(member, 0.02, LONG);
      cluster.kill(member, LONG).heal();
      Duration before = member.cpuTime();
      long startNanos = System.nanoTime();
      // The kernel counts in ticks of 10 ms, so a smaller sample would be mostly rounding.
      Poll.until(LONG, () -> member.cpuTime().minus(before).toMillis() >= 120);
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isBetween(Duration.ofMillis(2_400), LONG);
      throttle.heal();
      assertThat(Quota.ROOT.toFile().list())
          .noneMatch(name -> name.startsWith("phial-" + ProcessHandle.current().pid() + "-"));
    }
  }

  /** Prints the wall clock and the monotonic clock in milliseconds, after each timed wait. */
  static final class Clocks {
    public static void main(String[] args) {
      while (true) {
        LockSupport.parkNanos(100_000_000);
        System.out.println(System.currentTimeMillis() + " " + System.nanoTime() / 1_000_000);
      }
    }
  }

  @Test
  void shouldMoveOnlyTheWallClockOfAJvm() throws Exception {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    try (Cluster cluster = Cluster.open(1, Isolation.PROCESSES, directory)) {
      Member member = cluster.member("m1");
      assertThatThrownBy(() -> cluster.jumpClock(member, LONG, LONG))
          .hasMessageContaining("allowClockJumps");
      try {
        member.allowClockJumps();
      } catch (IOException e) {
        Assumptions.abort(e.getMessage());
      }
      member.onOutput(lines::add);
      member.start(Cluster.javaCommand(Clocks.class, List.of()));
      awaitOffset(lines, 0);
      for (int hours : new int[] {5, -5}) {
        Fault jump = cluster.jumpClock(member, Duration.ofHours(hours), LONG);
        awaitOffset(lines, hours);
        jump.heal();
      }
      awaitOffset(lines, 0);
    }
  }

  private static void awaitOffset(BlockingQueue<String> lines, int hours) throws Exception {
    long startNanos = System.nanoTime();
    lines.clear();
    for (int count = 0; ; count++) {
      String[] clocks = lines.take().split(" ", -1);
      long waits = (System.nanoTime() - startNanos) / 100_000_000;
      assertThat(count).as("timed waits that have ended").isLessThan((int) waits + 100);
      assertThat(Math.abs(Long.parseLong(clocks[1]) - System.nanoTime() / 1_000_000))
          .isLessThan(LONG.toMillis());
      if (Math.round((Long.parseLong(clocks[0]) - System.currentTimeMillis()) / 3.6e6) == hours) {
        return;
      }
    }
  }
}
