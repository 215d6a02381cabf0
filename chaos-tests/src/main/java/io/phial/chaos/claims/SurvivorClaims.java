package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.scenario.LibraryMember;
import io.phial.demo.JavaCommand;
import io.phial.demo.NodeLauncher;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.NetLab;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Half or more of a cluster fails at once. Each member is a process. */
@ClaimSuite
@Tag("survivors")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class SurvivorClaims {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Duration SETTLE = Duration.ofSeconds(5);
  private static final int RUNS = 10;
  private static final int MILLIS_MAX = 15_000;

  @Test
  void shouldNoticeEightKilledOfTen(Claims claims, @TempDir Path logs) throws Exception {
    claims.atMost(
        "8 of 10 members are killed: none is live at any survivor, slowest of ten runs",
        MILLIS_MAX,
        "ms",
        slowest(claims, 10, 8, false, logs));
  }

  @Test
  void shouldNoticeTenDarkOfTwenty(Claims claims, @TempDir Path logs) throws Exception {
    String obstacle = NetLab.obstacle().orElse("");
    assumeTrue(obstacle.isEmpty(), obstacle);
    claims.atMost(
        "10 of 20 members go dark: none is live at any survivor, slowest of ten runs",
        MILLIS_MAX,
        "ms",
        slowest(claims, 20, 10, true, logs));
  }

  private static long slowest(Claims claims, int size, int lost, boolean isDark, Path logs)
      throws Exception {
    List<Long> millis = new ArrayList<>();
    for (int run = 0; run < RUNS; run++) {
      Isolation isolation = isDark ? Isolation.NAMESPACES : Isolation.PROCESSES;
      try (Cluster cluster =
          Cluster.open(size, isolation, Files.createTempDirectory(logs, "run"))) {
        millis.add(lose(cluster.members(), lost, isDark));
      }
    }
    claims.note("the runs took " + millis + " ms");
    return Collections.max(millis);
  }

  /** Returns the time from the first fault until each survivor lists exactly the survivors. */
  private static long lose(List<Member> members, int lost, boolean isDark) throws Exception {
    // The ids decide who observes whom.
    List<String> ids = members.stream().map(member -> UUID.randomUUID().toString()).toList();
    List<Set<String>> views = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      views.add(start(members.get(i), ids.get(i), members.get(0)));
    }
    assertTrue(
        Poll.until(LIMIT, () -> views.stream().allMatch(Set.copyOf(ids)::equals)), "no cluster");
    Thread.sleep(SETTLE.toMillis());

    long startNanos = System.nanoTime();
    for (Member victim : members.subList(0, lost)) {
      if (isDark) {
        Tool.Result down =
            Tool.attempt(LIMIT, victim.onHost(List.of("ip", "link", "set", "eth0", "down")));
        assertTrue(down.exitCode() == 0, down.output());
      } else {
        victim.process().kill();
      }
    }
    Set<String> survivors = Set.copyOf(ids.subList(lost, ids.size()));
    assertTrue(
        Poll.until(LIMIT, () -> views.stream().skip(lost).allMatch(survivors::equals)),
        views::toString);
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  /** Returns the ids that the member lists as live, and keeps them up to date. */
  private static Set<String> start(Member member, String id, Member seed) throws Exception {
    Set<String> live = ConcurrentHashMap.newKeySet();
    member.onOutput(line -> {
      JsonObject verdict = new JsonObject(line);
      if (verdict.getString("state").equals("alive")) {
        live.add(verdict.getString("member"));
      } else {
        live.remove(verdict.getString("member"));
      }
    });
    List<String> args =
        List.of(
            id,
            "seed=" + seed.address() + ":" + seed.port(),
            id + "=" + member.address() + ":" + member.port());
    member.start(JavaCommand.of(LibraryMember.class.getName(), 64, args));
    return live;
  }

  @Test
  void shouldAlertAboutFiveLostNodesOfSeven(Claims claims, @TempDir Path logs) throws Exception {
    try (Cluster cluster = Cluster.open(7, "n", Isolation.PROCESSES, logs)) {
      List<Member> nodes = cluster.members();
      NodeLauncher launcher = new NodeLauncher(List.of());
      for (Member node : nodes) {
        launcher.start(node, nodes, List.of());
        assertTrue(
            Poll.until(LIMIT, () -> !get(node, "/readyz").isEmpty()), node + " is not ready");
      }
      Thread.sleep(SETTLE.toMillis());
      List<Member> lost = nodes.subList(0, 5);
      long startNanos = System.nanoTime();
      for (Member node : lost) {
        cluster.freeze(node, LIMIT.multipliedBy(3));
      }
      List<Member> survivors = nodes.subList(5, 7);
      awaitAll(
          survivors,
          "/v1/summary",
          "nodes",
          lost,
          node -> node.getString("state").equals("UNREACHABLE") ? node.getString("id") : "");
      claims.atMost(
          "5 of 7 nodes hang: both survivors name all five",
          MILLIS_MAX,
          "ms",
          (System.nanoTime() - startNanos) / 1e6);
      awaitAll(
          survivors,
          "/v1/alerts",
          "alerts",
          lost,
          alert -> alert.getString("key").replace("node:", ""));
      claims.atMost(
          "5 of 7 nodes hang: both survivors list an alert for each",
          60,
          "s",
          (System.nanoTime() - startNanos) / 1e9);
    }
  }

  private static void awaitAll(
      List<Member> survivors,
      String path,
      String list,
      List<Member> lost,
      Function<JsonObject, String> name)
      throws InterruptedException {
    List<String> wanted = lost.stream().map(Member::name).toList();
    for (Member node : survivors) {
      Poll.Question hasAll =
          () -> {
            String body = get(node, path);
            return !body.isEmpty()
                && new JsonObject(body)
                    .getJsonArray(list).stream()
                        .map(JsonObject.class::cast)
                        .map(name)
                        .toList()
                        .containsAll(wanted);
          };
      assertTrue(Poll.until(LIMIT, hasAll), node + " answers " + get(node, path));
    }
  }

  /** Returns an empty text if the node gives no good answer. */
  private static String get(Member node, String path) throws InterruptedException {
    try {
      return node.httpGet(path);
    } catch (IOException e) {
      return "";
    }
  }
}
