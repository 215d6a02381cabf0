package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.NodePorts;
import io.phial.harness.Poll;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills one of three nodes and at once forces every client of two fleets to register again. */
@ClaimSuite
@Tag("clients")
@Tag(ClaimSuite.SLOW)
public final class StormClaims {
  /** The size of the TCP fleet. */
  public static final int TCP_CLIENTS = 15_000;

  private static final int UDP_CLIENTS = 50_000;
  private static final int BYSTANDERS = 200;
  private static final int KILLED = 2;
  private static final Duration START_LIMIT = Duration.ofMinutes(6);
  private static final Pattern OVERFLOW =
      Pattern.compile(
          "^phial_(shard_inbox_overflow|ingress_dropped|ingress_unsent|gossip_frames_withheld"
              + "|events_dropped|verdicts_unshared|table_full|cluster_(publications|records)_dropped)_total(\\{.*)?$");
  private static final Pattern DEAD =
      Pattern.compile("^phial_client_verdicts_total\\{.*to=\"DEAD\".*$");

  /**
   * The files that turn access control on.
   *
   * @param jwks the public keys
   * @param token a token that may beat for and read all ids
   * @param tcpTokens one token per line, for the TCP clients
   */
  public record Access(Path jwks, Path token, Path tcpTokens) {}

  StormClaims() {}

  @Test
  void shouldRecoverFromStorm(Claims claims) throws Exception {
    measure(claims, null);
  }

  /** Measures a storm, on open nodes if {@code access} is null. */
  public static void measure(Claims claims, @Nullable Access access) throws Exception {
    String jwks = "auth.jwks=" + (access == null ? "" : access.jwks());
    // Reading about 200,000 printed verdicts would take CPU time from the nodes.
    List<String> settings = List.of(jwks, "events.print=false", "clients.max=1000000");
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withSeed(claims.seed())
            .withJvmArgs("-Xmx512m")
            .withSettings(settings);
    String token = access == null ? "" : Files.readString(access.token());
    try (DemoCluster cluster = new DemoCluster(spec, token)) {
      claims.timeline(cluster::events);
      cluster.start();
      Program udp = fleet(cluster, "udp", UDP_CLIENTS, access);
      Program tcp = fleet(cluster, "tcp", TCP_CLIENTS, access);
      udp.awaitRegistered(UDP_CLIENTS, START_LIMIT);
      tcp.awaitRegistered(TCP_CLIENTS, START_LIMIT);
      Program bystanders = fleet(cluster, "udp", BYSTANDERS, access);
      bystanders.awaitRegistered(BYSTANDERS, START_LIMIT);
      storm(
          claims,
          cluster,
          List.of(udp, tcp),
          bystanders,
          access == null ? "" : ", with access control");
    }
  }

  private static Program fleet(
      DemoCluster cluster, String protocol, int clients, @Nullable Access access) throws Exception {
    boolean isTcp = protocol.equals("tcp");
    boolean isBystander = clients == BYSTANDERS;
    List<NodePorts> nodes =
        cluster.nodes().stream().limit(isBystander ? KILLED : 3).map(DemoNode::ports).toList();
    String options =
        "--protocol=%1$s --clients=%2$s --id-prefix=%1$s-%2$s- --interval=%3$s --starts-per-second=2000"
            .formatted(protocol, clients, isBystander ? "1s" : "10s");
    if (access != null) {
      String urls = nodes.stream().map(NodePorts::url).collect(Collectors.joining(","));
      options +=
          " --token-file="
              + (isTcp ? access.tcpTokens() : access.token() + " --sessions-url=" + urls);
    }
    List<Endpoint> ports =
        nodes.stream().map(node -> isTcp ? node.tcpEndpoint() : node.udpEndpoint()).toList();
    return Program.bench(cluster, 512, ports, options);
  }

  private static void storm(
      Claims claims, DemoCluster cluster, List<Program> fleets, Program bystanders, String suffix)
      throws Exception {
    double dead = sumOnSurvivors(cluster, DEAD);
    double overflowed = sumOnSurvivors(cluster, OVERFLOW);
    Poll.Question udpIsBack = isBack(fleets.get(0), UDP_CLIENTS);
    Poll.Question tcpIsBack = isBack(fleets.get(1), TCP_CLIENTS);
    JsonObject before = freshStatus(bystanders);
    bystanders.process().tell("reset");
    long killed = cluster.kill(cluster.nodes().get(KILLED));
    fleets.forEach(fleet -> fleet.process().tell("rejoin " + KILLED));
    Poll.Question allAreBack = () -> udpIsBack.ask() && tcpIsBack.ask();
    assertTrue(Poll.until(Duration.ofMinutes(2), allAreBack), "not all clients registered again");
    claims.atMost(
        "time until all 65,000 clients of a reconnect storm are registered again" + suffix,
        30_000,
        "ms",
        System.currentTimeMillis() - killed);
    JsonObject after = freshStatus(bystanders);
    String whose = " of 200 bystander clients in a reconnect storm" + suffix;
    double p99 = after.getJsonObject("roundTripMs").getDouble("p99");
    claims.atMost("p99 beat-to-ack latency" + whose, 2_000, "ms", p99);

    // With a 10 s interval, a lost client is DEAD after about 40 s. Late acks arrive, too.
    Thread.sleep(90_000);
    long lost = Math.max(0, unanswered(freshStatus(bystanders)) - unanswered(before));
    double beats = after.getDouble("beats") - before.getDouble("beats");
    claims.atLeast("acknowledged beats" + whose, 99, "%", 100 * (1 - lost / beats));
    claims.none(
        "registrations, tasks, events, frames and replies rejected by full queues in a reconnect storm"
            + suffix,
        "items",
        sumOnSurvivors(cluster, OVERFLOW) - overflowed);
    claims.none(
        "healthy clients declared DEAD in a reconnect storm (50,000 UDP and 15,000 TCP clients, one of three nodes killed)"
            + suffix,
        "clients",
        sumOnSurvivors(cluster, DEAD) - dead);
    for (DemoNode node : cluster.nodes().subList(0, KILLED)) {
      try (Stream<String> log = Files.lines(cluster.logs().resolve(node.id() + ".log"))) {
        log.filter(line -> line.matches(".* client verdict .* to=DEAD .*"))
            .limit(5)
            .forEach(claims::note);
      }
    }
    long alive = cluster.nodes().get(0).api().count("ALIVE").orElse(0);
    claims.none(
        "clients not ALIVE 90 s after a reconnect storm, including 200 bystanders" + suffix,
        "clients",
        UDP_CLIENTS + TCP_CLIENTS + BYSTANDERS - alive);
  }

  /** Returns a check that all clients of a fleet have registered again since this call. */
  private static Poll.Question isBack(Program fleet, int clients) {
    long wanted = fleet.count("registrations") + clients;
    return () -> fleet.count("registrations") >= wanted && fleet.count("registered") == clients;
  }

  /** Waits for the next status, because the latest one is up to a second old. */
  private static JsonObject freshStatus(Program fleet) throws InterruptedException {
    JsonObject last = fleet.status();
    fleet.await("status", START_LIMIT, () -> !fleet.status().equals(last));
    return fleet.status();
  }

  private static long unanswered(JsonObject status) {
    return status.getLong("beats") - status.getLong("acknowledged");
  }

  private static double sumOnSurvivors(DemoCluster cluster, Pattern names) throws Exception {
    double sum = 0;
    for (DemoNode node : cluster.nodes().subList(0, KILLED)) {
      sum += Scrape.parse(node.api().metrics()).sum(names);
    }
    return sum;
  }
}
