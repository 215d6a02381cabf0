package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.Tool;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills one of three nodes that hold many clients. The nodes run with the launcher's options. */
@ClaimSuite
@Tag("clients")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class StormClaims {
  private static final int KILLED = 2;
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /** A much faster start overloads two cores, which run the clients and three cold nodes. */
  private static final int STARTS_PER_SECOND_MAX = 800;

  @Test
  void shouldHoldClientsWithChartDefaults(Claims claims) throws Exception {
    try (DemoCluster cluster = new DemoCluster(spec(claims))) {
      cluster.start();
      Fleet udp = Fleet.start(cluster, "udp", 94_000, "");
      Fleet tcp = Fleet.start(cluster, "tcp", 6_000, "");
      udp.awaitRegistered();
      tcp.awaitRegistered();
      killNode(claims, cluster, 100_000);
      claims.none(
          "lost or DEAD (94,000 UDP and 6,000 TCP clients, chart's defaults, one node killed)",
          "clients",
          lostOrDead(claims, cluster, 100_000));
    }
  }

  @Test
  void shouldRecoverFromProtectedStorm(Claims claims, @TempDir Path directory) throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    String token = token(issuer, "fleet");
    Path jwks = Files.writeString(directory.resolve("jwks.json"), issuer.jwks());
    Path shared = Files.writeString(directory.resolve("udp.token"), token);
    List<String> tokens =
        IntStream.range(0, 15_000).parallel().mapToObj(i -> token(issuer, "client-" + i)).toList();
    Path own = Files.write(directory.resolve("tcp.token"), tokens);
    try (var cluster = new DemoCluster(spec(claims, "auth.jwks=" + jwks), token)) {
      cluster.start();
      String urls =
          cluster.nodes().stream().map(node -> node.ports().url()).collect(Collectors.joining(","));
      Fleet udp =
          Fleet.start(
              cluster, "udp", 50_000, " --token-file=" + shared + " --sessions-url=" + urls);
      udp.awaitRegistered();
      claims.note("the UDP clients have their keys");
      Fleet tcp = Fleet.start(cluster, "tcp", tokens.size(), " --token-file=" + own);
      storm(
          claims,
          cluster,
          "50,000 UDP and 15,000 TCP clients with tokens",
          30_000,
          List.of(udp, tcp));
    }
  }

  @Test
  void shouldRecoverFromTlsStorm(Claims claims, @TempDir Path directory) throws Exception {
    LoggedProcess.assumeInstalled("openssl");
    Path key = directory.resolve("tls.key");
    Path cert = directory.resolve("tls.crt");
    String request = "openssl req -x509 -nodes -subj /CN=storm -addext subjectAltName=IP:127.0.0.1";
    Tool.run((request + " -keyout " + key + " -out " + cert).split(" ", -1));
    try (var cluster =
        new DemoCluster(
            spec(claims, "tls.key=" + key, "tls.cert=" + cert, "tcp.tls-port={port}"))) {
      cluster.start();
      List<Endpoint> ports =
          cluster.nodes().stream()
              .map(node -> new Endpoint("127.0.0.1", node.sparePort()))
              .toList();
      Fleet fleet = Fleet.start(cluster, ports, "tcp", 3_000, " --ca-file=" + cert);
      storm(claims, cluster, "3,000 TLS connections", 60_000, List.of(fleet));
    }
  }

  private static String token(TokenIssuer issuer, String subject) {
    long expiry = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
    return issuer.issue(new Rights(subject, List.of("*"), List.of("*"), false, expiry));
  }

  /** Nodes as in a container with the chart's memory limit. */
  private static ClusterSpec spec(Claims claims, String... settings) throws IOException {
    // Reading about 200,000 printed verdicts would take CPU time from the nodes.
    return ImageJvmOptions.cluster(claims.seed())
        .withSettings(Stream.concat(Stream.of("events.print=false"), Stream.of(settings)).toList());
  }

  private record Fleet(LoggedProcess program, int clients) {
    static Fleet start(DemoCluster cluster, String protocol, int clients, String more)
        throws Exception {
      List<Endpoint> ports =
          cluster.nodes().stream()
              .map(DemoNode::ports)
              .map(node -> protocol.equals("tcp") ? node.tcpEndpoint() : node.udpEndpoint())
              .toList();
      return start(cluster, ports, protocol, clients, more);
    }

    static Fleet start(
        DemoCluster cluster, List<Endpoint> ports, String protocol, int clients, String more)
        throws Exception {
      String options =
          "--protocol=%1$s --clients=%2$s --id-prefix=plant/%1$s-sensor- --interval=10s --starts-per-second=%3$s"
              .formatted(protocol, clients, Math.min(clients / 20, STARTS_PER_SECOND_MAX));
      // A large heap turns the optimising compiler on. It takes time from the nodes, but TLS needs
      // it.
      int heapMegabytes = more.contains("--ca-file") ? 1024 : 512;
      return new Fleet(LoggedProcess.bench(cluster, heapMegabytes, ports, options + more), clients);
    }

    void awaitRegistered() throws InterruptedException {
      program.awaitRegistered(clients, LIMIT.plusSeconds(clients / STARTS_PER_SECOND_MAX));
    }
  }

  /** Kills a node and at once forces every client to register again. */
  private static void storm(
      Claims claims, DemoCluster cluster, String who, int millisMax, List<Fleet> fleets)
      throws Exception {
    for (Fleet fleet : fleets) {
      fleet.awaitRegistered();
    }
    int clients = fleets.stream().mapToInt(Fleet::clients).sum();
    long killed = killNode(claims, cluster, clients);
    List<Long> wanted =
        fleets.stream().map(f -> f.program.count("registrations") + f.clients).toList();
    fleets.forEach(fleet -> fleet.program.process().tell("rejoin " + KILLED));
    for (int i = 0; i < fleets.size(); i++) {
      LoggedProcess program = fleets.get(i).program;
      long registrations = wanted.get(i);
      program.await(
          "return of all clients", LIMIT, () -> program.count("registrations") >= registrations);
      fleets.get(i).awaitRegistered();
    }
    fleets.forEach(fleet -> claims.note(fleet.program.delays()));
    String storm = " (" + who + ", one node killed)";
    claims.atMost(
        "time until all reconnect" + storm, millisMax, "ms", System.currentTimeMillis() - killed);
    claims.none("lost or DEAD" + storm, "clients", lostOrDead(claims, cluster, clients));
  }

  private static long killNode(Claims claims, DemoCluster cluster, int clients) throws Exception {
    assertEquals(0, notAlive(cluster.nodes(), clients), "clients not ALIVE before the kill");
    assertEquals(0, dead(claims, cluster, cluster.nodes()), "DEAD verdicts before the kill");
    claims.note("all clients are ALIVE; killing a node");
    return cluster.kill(cluster.nodes().get(KILLED));
  }

  /**
   * Every DEAD for silence follows a SUSPECT, which comes within three intervals. So clients that
   * are still ALIVE after that time are being heard, and there is no need to wait for their DEAD.
   */
  private static long lostOrDead(Claims claims, DemoCluster cluster, int clients) throws Exception {
    List<DemoNode> survivors = cluster.nodes().subList(0, KILLED);
    long lost = notAlive(survivors, clients);
    if (lost == 0) {
      claims.note("all clients are ALIVE again");
      Thread.sleep(30_000);
      lost = notAlive(survivors, clients);
    }
    return lost + dead(claims, cluster, survivors);
  }

  /** Waits until all clients are ALIVE on these nodes, and returns how many are not. */
  private static long notAlive(List<DemoNode> nodes, int clients) throws Exception {
    for (int seconds = 0; ; seconds++) {
      long missing = Math.abs(clients - sum(nodes, "phial_clients_by_verdict\\{.*\"ALIVE\""));
      if (missing == 0 || seconds == LIMIT.toSeconds()) {
        return missing;
      }
      Thread.sleep(1_000);
    }
  }

  private static long dead(Claims claims, DemoCluster cluster, List<DemoNode> nodes)
      throws Exception {
    long dead = sum(nodes, "phial_client_verdicts_total\\{.*to=\"DEAD\"");
    if (dead > 0) {
      claims.note("the logs are in " + cluster.keepLogs().orElseThrow());
    }
    return dead;
  }

  private static long sum(List<DemoNode> nodes, String metric) throws Exception {
    long sum = 0;
    for (DemoNode node : nodes) {
      String text = node.api().metrics();
      Pattern name = Pattern.compile("(?m)^" + metric);
      assertTrue(name.matcher(text).find(), "no metric " + metric);
      sum += (long) MetricsSnapshot.parse(text).sum(name);
    }
    return sum;
  }
}
