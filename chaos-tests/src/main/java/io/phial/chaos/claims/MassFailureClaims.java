package io.phial.chaos.claims;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.DemoCluster;
import io.phial.demo.NodeApi;
import io.phial.harness.Poll;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** UDP clients of three nodes beat once a second, and many of them crash at the same time. */
@ClaimSuite
@Tag("mass-failure")
@Tag(ClaimSuite.CAPACITY)
final class MassFailureClaims {
  private static final String PREFIX = "plant/";
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** Lets the clients beat a few times, and any blind time from their registration end. */
  private static final long WARM_UP_MILLIS = 10_000;

  @Test
  void shouldReportAThirdOfAFleet(Claims claims) throws Exception {
    try (var chat = new RecordingReceiver();
        var cluster = cluster(claims, chat)) {
      LoggedProcess fleet = startFleet(claims, cluster);
      double one = secondsToDead(cluster, 1, crash(fleet, 1));
      claims.atMost("time to DEAD for one" + ofFleet(claims), 9, "s", one);
      int third = clients(claims) / 3;
      double all = secondsToDead(cluster, third, crash(fleet, third));
      claims.atMost("time to DEAD when a third" + ofFleet(claims) + " crash", 10, "s", all);
    }
  }

  @Test
  void shouldReportAWholeFleet(Claims claims) throws Exception {
    try (var chat = new RecordingReceiver();
        var cluster = cluster(claims, chat)) {
      LoggedProcess fleet = startFleet(claims, cluster);
      assertEquals(List.of(), chat.about(PREFIX), "messages before the crash");
      long crashNanos = crash(fleet, clients(claims));
      double dead = secondsToDead(cluster, clients(claims), crashNanos);
      String when = " when all" + ofFleet(claims) + " crash";
      claims.atMost("time to DEAD" + when, 25, "s", dead);
      Poll.until(LIMIT, () -> !chat.about(PREFIX).isEmpty());
      double told =
          chat.about(PREFIX).stream()
              .mapToDouble(message -> (message.atNanos() - crashNanos) / 1e9)
              .min()
              .orElse(Double.POSITIVE_INFINITY);
      claims.atMost("time until the chat knows" + when, 60, "s", told);
    }
  }

  private static int clients(Claims claims) {
    return claims.isQuick() ? 1_000 : 10_000;
  }

  private static String ofFleet(Claims claims) {
    return String.format(Locale.ROOT, " of %,d clients (1 s interval)", clients(claims));
  }

  private static DemoCluster cluster(Claims claims, RecordingReceiver chat) throws Exception {
    var settings = List.of("events.print=false", "node.data-dir={data}", chat.setting());
    return new DemoCluster(ImageJvmOptions.cluster(claims.seed()).withSettings(settings));
  }

  /** Starts the nodes, and clients that end with them. */
  private static LoggedProcess startFleet(Claims claims, DemoCluster cluster) throws Exception {
    cluster.start();
    int clients = clients(claims);
    var ports = cluster.nodes().stream().map(node -> node.ports().udpEndpoint()).toList();
    String options = "--interval=1s --starts-per-second=500 --id-prefix=" + PREFIX;
    LoggedProcess fleet =
        LoggedProcess.bench(cluster, 512, ports, options + " --clients=" + clients);
    fleet.awaitRegistered(clients, LIMIT);
    Thread.sleep(WARM_UP_MILLIS);
    NodeApi api = cluster.nodes().get(0).api();
    assertTrue(
        Poll.until(LIMIT, () -> api.count("ALIVE").orElse(0) == clients), "not all are ALIVE");
    claims.note(fleet.delays());
    return fleet;
  }

  /** Stops the first clients without a goodbye, and returns when. */
  private static long crash(LoggedProcess fleet, int victims) {
    long nowNanos = System.nanoTime();
    fleet.process().tell("abandon 0 " + victims);
    return nowNanos;
  }

  /** Returns infinity if some victim is not DEAD in time. Fails if another client is DEAD. */
  private static double secondsToDead(DemoCluster cluster, int victims, long crashNanos)
      throws InterruptedException {
    NodeApi api = cluster.nodes().get(0).api();
    if (!Poll.until(LIMIT, () -> api.count("DEAD").orElse(0) >= victims)) {
      return Double.POSITIVE_INFINITY;
    }
    double seconds = (System.nanoTime() - crashNanos) / 1e9;
    // A busy node may give a partial answer, so ask again.
    Set<String> dead = new HashSet<>();
    Poll.until(
        LIMIT,
        () -> {
          api.clients().orElse(Map.of()).values().stream()
              .filter(row -> row.verdict().equals("DEAD"))
              .forEach(row -> dead.add(row.id()));
          return !dead.isEmpty();
        });
    assertTrue(
        dead.equals(IntStream.range(0, victims).mapToObj(i -> PREFIX + i).collect(toSet())),
        dead.size() + " clients are listed as DEAD, but not the " + victims + " that crashed");
    return seconds;
  }
}
