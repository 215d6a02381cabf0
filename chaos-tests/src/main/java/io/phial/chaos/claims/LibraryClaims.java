package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.scenario.LibraryMember;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Poll;
import io.phial.membership.Member;
import io.phial.membership.Membership;
import io.phial.membership.MembershipOptions;
import io.phial.membership.VertxMembership;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A hundred members. One is a process that can be stopped, and the others share this JVM. */
@ClaimSuite
@Tag("membership")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class LibraryClaims {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Duration SETTLE = Duration.ofSeconds(30);
  private static final Duration WINDOW = Duration.ofSeconds(15);

  /** The ports of the members in this JVM begin here, below those that the kernel hands out. */
  private static final int FIRST_PORT = 9_300;

  private record Result(
      double agreedMillis, double hangMillis, double bytesPerSecond, List<String> wrong) {}

  @Test
  void shouldWorkWithAHundredMembers(Claims claims, @TempDir Path logs) throws Exception {
    Result five = run(5, Files.createDirectory(logs.resolve("five")));
    Result hundred = run(100, Files.createDirectory(logs.resolve("hundred")));
    hundred.wrong.stream().limit(10).forEach(claims::note);
    claims.atMost(
        "100 library members agree after the last join", 10_000, "ms", hundred.agreedMillis);
    claims.atMost(
        "a hung member of 100 is UNREACHABLE everywhere", 2_000, "ms", hundred.hangMillis);
    claims.atMost(
        "traffic per member, 100 members against five",
        1.5,
        "times",
        hundred.bytesPerSecond / five.bytesPerSecond);
    claims.none(
        "UNREACHABLE or DEAD verdicts about the other 99 members",
        "verdicts",
        hundred.wrong.size());
  }

  private static Result run(int size, Path logs) throws Exception {
    Vertx vertx = Vertx.vertx();
    try (Cluster cluster = Cluster.open(1, Isolation.PROCESSES, logs)) {
      var process = cluster.member("m1");
      String seed = process.address() + ":" + process.port();
      AtomicLong lines = new AtomicLong();
      process.onOutput(line -> lines.addAndGet(line.contains("alive") ? 1 : 0));
      process.start(Cluster.javaCommand(LibraryMember.class, List.of("m1", "m1=" + seed)));
      assertTrue(Poll.until(LIMIT, () -> lines.get() > 0), "the seed did not start");

      List<Future<Membership>> joining = new ArrayList<>();
      for (int i = 1; i < size; i++) {
        var options = new MembershipOptions().setKey(LibraryMember.KEY).addSeed(seed);
        joining.add(VertxMembership.join(vertx, options.setPort(FIRST_PORT + i)));
      }
      List<Membership> members = Future.all(joining).await().list();
      long startedNanos = System.nanoTime();
      List<String> wrong = new CopyOnWriteArrayList<>();
      AtomicLong lastNanos = new AtomicLong();
      for (Membership member : members) {
        member.listen(event -> {
          if (!event.member().isLive() && !event.member().id().equals("m1")) {
            wrong.add(
                (System.nanoTime() - startedNanos) / 1_000_000
                    + " ms: "
                    + event.member().state()
                    + ", "
                    + event.member().reason());
          } else if (!event.member().isLive()
              && event.previous() != null
              && event.previous().isLive()) {
            lastNanos.accumulateAndGet(System.nanoTime(), Math::max);
          }
        });
      }
      assertTrue(
          Poll.until(LIMIT, () -> lines.get() >= size && allSee(members, size)), "no agreement");
      double agreedMillis = (System.nanoTime() - startedNanos) / 1e6;

      Thread.sleep(SETTLE.toMillis());
      long bytes = loopbackBytes();
      Thread.sleep(WINDOW.toMillis());
      double bytesPerSecond = (loopbackBytes() - bytes) / (double) (WINDOW.toSeconds() * size);

      long hungNanos = System.nanoTime();
      cluster.freeze(process, LIMIT);
      assertTrue(Poll.until(LIMIT, () -> allSee(members, size - 1)), "the hang was missed");
      // The listeners may be a moment behind the lists.
      Thread.sleep(200);
      return new Result(
          agreedMillis, (lastNanos.get() - hungNanos) / 1e6, bytesPerSecond, List.copyOf(wrong));
    } finally {
      vertx.close().await();
    }
  }

  private static boolean allSee(List<Membership> members, int live) {
    return members.stream()
        .allMatch(it -> it.members().stream().filter(Member::isLive).count() == live);
  }

  private static long loopbackBytes() throws IOException {
    return Long.parseLong(
        Files.readString(Path.of("/sys/class/net/lo/statistics/tx_bytes")).strip());
  }
}
