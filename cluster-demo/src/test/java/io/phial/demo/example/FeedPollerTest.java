package io.phial.demo.example;

import static io.phial.harness.junit.ChaosAssertions.awaitAllAlive;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.junit.ChaosTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;

/** After each fault, the replicas that remain must poll every feed exactly once. */
class FeedPollerTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Duration UNTIL_HEALED = Duration.ofMinutes(4);

  private final Map<String, List<String>> polled = new ConcurrentHashMap<>();
  private final List<String> lines = new CopyOnWriteArrayList<>();

  @BeforeEach
  void start(Cluster cluster) throws Exception {
    for (Member member : cluster.members()) {
      List<String> args = new ArrayList<>(List.of(member.name(), "" + member.port()));
      cluster.members().forEach(seed -> args.add(seed.address() + ":" + seed.port()));
      member.onOutput(line -> read(member, line));
      member.start(
          Cluster.javaCommand(FeedPoller.class, args),
          Map.of("FEEDS_KEY", "only for this chaos test"));
    }
    awaitAllAlive(cluster, LIMIT);
    awaitSharing("m1", "m2", "m3");
  }

  private void read(Member member, String line) {
    lines.add(member.name() + " " + line);
    List<String> words = List.of(line.strip().split(" ", -1));
    if (words.get(0).equals("polling")) {
      polled.put(member.name(), words.subList(1, words.size()));
    } else if (words.get(0).equals("member")) {
      member.report(words.get(1), List.of("ALIVE", "SUSPECT").contains(words.get(2)));
    }
  }

  @ChaosTest
  void shouldShareTheFeedsThroughAHangACrashAndAGoodbye(Cluster cluster) throws Exception {
    Fault hang = cluster.freeze(cluster.member("m3"), UNTIL_HEALED);
    awaitSharing("m1", "m2");
    awaitLine("m1 member m3 DEAD");
    hang.heal();
    awaitLine("m3 status DECLARED_DEAD");
    awaitSharing("m1", "m2", "m3");

    Fault crash = cluster.kill(cluster.member("m1"), UNTIL_HEALED);
    awaitSharing("m2", "m3");
    crash.heal();
    awaitSharing("m1", "m2", "m3");

    cluster.restart(cluster.member("m2"), UNTIL_HEALED);
    awaitLine("m1 member m2 LEFT");
    awaitSharing("m1", "m3");
  }

  @ChaosTest(isolation = Isolation.NAMESPACES, required = false)
  void shouldLeaveTheFeedsToTheMajority(Cluster cluster) throws Exception {
    List<Member> all = cluster.members();
    Fault split = cluster.partition(all.subList(0, 1), all.subList(1, 3), UNTIL_HEALED);
    awaitLine("m1 status MINORITY");
    awaitLine("m1 member m2 UNREACHABLE");
    awaitSharing("m2", "m3");
    await(() -> List.of().equals(polled.get("m1")));
    split.heal();
    awaitSharing("m1", "m2", "m3");
  }

  private void awaitSharing(String... names) throws Exception {
    polled.clear();
    List<String> wanted = FeedPoller.FEEDS.stream().sorted().toList();
    await(() -> {
      var shares = List.of(names).stream().map(it -> polled.getOrDefault(it, List.of())).toList();
      return shares.stream().noneMatch(List::isEmpty)
          && shares.stream().flatMap(List::stream).sorted().toList().equals(wanted);
    });
  }

  private void awaitLine(String start) throws Exception {
    await(() -> lines.stream().anyMatch(line -> line.startsWith(start)));
  }

  private void await(BooleanSupplier condition) throws Exception {
    assertThat(Poll.until(LIMIT, condition::getAsBoolean)).as("after %s", lines).isTrue();
  }
}
