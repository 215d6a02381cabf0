package io.phial.chaos.membership;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.Sighting;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Injects faults into five nodes without Hazelcast, each in its own network namespace. */
@ClaimSuite
@Tag("membership")
class GossipClaims {
  private static final Predicate<Sighting> DEAD = seen -> seen.event().to().equals("DEAD");
  private static final Predicate<Sighting> GIVEN_UP =
      DEAD.or(seen -> seen.event().to().equals("UNREACHABLE"));
  private static final long SETTLE_MILLIS = 3_000;

  @AutoClose private NetCluster cluster;

  @BeforeAll
  void start(Claims claims, @TempDir Path logs) throws Exception {
    cluster = new NetCluster(5, logs);
    claims.timeline(cluster::events);
    cluster.start(5, NetCluster.EMBEDDED + NetCluster.SMALL);
    Thread.sleep(5_000); // the detectors collect their first samples
  }

  /** Removes what a failed test has left. */
  @BeforeEach
  void heal() throws Exception {
    cluster.heal();
  }

  @Test
  @Order(1)
  void hungNode(Claims claims) throws Exception {
    long incarnation = incarnation();
    long at = cluster.pause("n5");
    String text = "hung node (SIGSTOP) %s by all four survivors";
    claims.atMost(
        String.format(Locale.ROOT, text, "marked UNREACHABLE"),
        2_000,
        "ms",
        until("UNREACHABLE", at));
    claims.atMost(
        String.format(Locale.ROOT, text, "declared DEAD"), 6_000, "ms", until("DEAD", at));
    resume(claims, "being declared DEAD", incarnation);
  }

  /** One test, because the last claim needs the loss of all earlier steps. */
  @Test
  @Order(2)
  void packetLoss(Claims claims) throws Exception {
    NetLab lab = cluster.lab();
    endure(
        claims,
        "UNREACHABLE or DEAD verdicts while one link is blocked in one direction",
        GIVEN_UP,
        () -> lab.block(cluster.host("n1"), cluster.host("n2")));
    Host n3 = cluster.host("n3");
    endure(claims, "DEAD verdicts with 100 % inbound loss at one node", DEAD, () -> lab.deafen(n3));
    endure(
        claims, "DEAD verdicts with 30 % inbound loss at every node", DEAD, this::loseEverywhere);
    if (claims.isQuick()) {
      return;
    }
    endure(
        claims, "DEAD verdicts with 80 % inbound loss at one node", DEAD, () -> lab.loss(n3, 0.8));
    loseBothWays(claims);

    long position = cluster.verdicts().position();
    cluster.pause("n3");
    Thread.sleep(4_000);
    cluster.heal();
    Thread.sleep(SETTLE_MILLIS);
    noVerdicts(claims, "DEAD verdicts when a node pauses for 4 s", position, DEAD);

    // After heavy loss, observers wait for more beats. Detection is slower but must stay bounded.
    String text = "hung node declared DEAD by all survivors, right after minutes of packet loss";
    claims.atMost(text, 8_000, "ms", until("DEAD", cluster.pause("n5")));
  }

  @Test
  @Order(3)
  @Tag(ClaimSuite.SLOW)
  void longPause(Claims claims) throws Exception {
    long incarnation = incarnation();
    cluster.pause("n5");
    Thread.sleep(45_000);
    resume(claims, "a 45 s pause", incarnation);
    long at = cluster.pause("n5");
    String text = "hung node %s by all survivors, after an earlier 45 s pause";
    claims.atMost(
        String.format(Locale.ROOT, text, "marked UNREACHABLE"),
        2_000,
        "ms",
        until("UNREACHABLE", at));
    claims.atMost(
        String.format(Locale.ROOT, text, "declared DEAD"), 6_000, "ms", until("DEAD", at));
  }

  /** Runs last, because the node stays dead. */
  @Test
  @Order(4)
  void killedNode(Claims claims) throws Exception {
    // The previous test left n5 DEAD. A node that has only just returned notices a crash later.
    Thread.sleep(SETTLE_MILLIS);
    long millis = cluster.millisUntil(cluster.others("n4"), "n4", "DEAD", cluster.kill("n4"));
    claims.atMost("killed node declared DEAD by all four survivors", 500, "ms", millis);
  }

  private void loseEverywhere() throws IOException, InterruptedException {
    for (Host host : cluster.lab().hosts()) {
      cluster.lab().loss(host, 0.3);
    }
  }

  private void loseBothWays(Claims claims) throws Exception {
    long position = cluster.verdicts().position();
    cluster.faults().begin("n2", "80 % loss each way");
    cluster.lab().loss(cluster.host("n2"), 0.8);
    for (String other : cluster.others("n2")) {
      cluster.lab().loss(cluster.host("n2"), cluster.host(other), 0.8);
    }
    Thread.sleep(60_000);
    int unaware = 0;
    for (String other : cluster.others("n2")) {
      // DEAD is valid too: the node may have been silent for five seconds.
      unaware +=
          cluster.row(other, "n2").path("state").asText().matches("UNREACHABLE|DEAD") ? 0 : 1;
    }
    String text = "peers that still consider a node reachable after a minute of 80 % loss each way";
    claims.none(text, "nodes", unaware);
    cluster.heal();
    Predicate<Sighting> wrong = DEAD.and(seen -> seen.observer().equals("n2"));
    noVerdicts(claims, "DEAD verdicts issued by a node with 80 % loss each way", position, wrong);
  }

  private interface NetworkFault {
    void inject() throws IOException, InterruptedException;
  }

  /** Keeps a fault for longer than any verdict takes. */
  private void endure(Claims claims, String text, Predicate<Sighting> wrong, NetworkFault fault)
      throws Exception {
    long position = cluster.verdicts().position();
    cluster.faults().begin("network", text.replaceFirst(".* verdicts \\w+ ", ""));
    fault.inject();
    Thread.sleep(claims.isQuick() ? 6_000 : 30_000);
    cluster.heal();
    noVerdicts(claims, text, position, wrong);
  }

  private void resume(Claims claims, String after, long incarnationBefore) throws Exception {
    long position = cluster.verdicts().position();
    cluster.heal();
    Thread.sleep(SETTLE_MILLIS);
    String node = "a node that resumes after " + after;
    Predicate<Sighting> wrong = GIVEN_UP.and(seen -> seen.observer().equals("n5"));
    noVerdicts(claims, "UNREACHABLE or DEAD verdicts issued by " + node, position, wrong);
    claims.atLeast(
        "incarnation increase of " + node, 1, "steps", incarnation() - incarnationBefore);
  }

  private void noVerdicts(Claims claims, String text, long position, Predicate<Sighting> wrong) {
    claims.none(
        text, "verdicts", cluster.verdicts().since(position).stream().filter(wrong).count());
  }

  private long until(String verdict, long pausedMillis) throws InterruptedException {
    return cluster.millisUntil(cluster.others("n5"), "n5", verdict, pausedMillis);
  }

  private long incarnation() throws InterruptedException {
    return cluster.row("n1", "n5").required("incarnation").asLong();
  }
}
