package io.phial.chaos.clients;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.Sheet;
import io.phial.core.wire.Endpoint;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests a reconnect storm with three nodes and two fleets. Kills one node and simultaneously forces
 * every client of both fleets to register again.
 */
public final class Storm {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration COME_LIMIT = Duration.ofMinutes(6);
  private static final Duration BACK_LIMIT = Duration.ofMinutes(2);

  /** With a 10 s interval, a lost client is DEAD after about 40 s. */
  private static final Duration AFTERWARDS = Duration.ofSeconds(90);

  private static final int OTHERS = 200;
  private static final int LOST = 2;
  private static final Pattern OVERFLOW =
      Pattern.compile(
          "^phial_(shard_inbox_overflow|ingress_dropped|ingress_unsent|gossip_frames_withheld"
              + "|events_dropped|verdicts_unshared|table_full|cluster_(publications|records)_dropped)_total(\\{.*)?$");

  private static final Pattern TOLD_DEAD =
      Pattern.compile("^phial_client_verdicts_total\\{.*to=\"DEAD\".*$");
  private static final Pattern LOGGED_DEAD = Pattern.compile(".* client verdict .* to=DEAD .*");

  /** Reading about 200,000 printed verdicts would take CPU time from the nodes. */
  private static final String QUIET = "events.print=false";

  private final ClusterSpec spec;
  private final StormClaims claims;
  private final @Nullable Access access;

  /**
   * The files that turn access control on.
   *
   * @param jwks the public keys
   * @param token a token that may beat for and read all ids
   * @param tcpTokens one token per line, for the TCP clients
   */
  public record Access(Path jwks, Path token, Path tcpTokens) {}

  /** Prepares a storm, on open nodes if {@code access} is null. */
  public Storm(long seed, StormClaims claims, @Nullable Access access) {
    this.claims = claims;
    this.access = access;
    this.spec =
        ClusterSpec.defaults()
            .withSeed(seed)
            .withJvmArgs("-Xmx512m")
            .withSettings(
                List.of(
                    "auth.jwks=" + (access == null ? "" : access.jwks()),
                    QUIET,
                    "clients.max=1000000"));
  }

  /** A fleet and its latest status. */
  private final class Load {
    private final int clients;
    private final ChildProcess process;
    private volatile JsonNode status = JSON.createObjectNode();

    Load(
        DemoCluster cluster,
        String protocol,
        int clients,
        String interval,
        Function<DemoNode, Endpoint> port,
        List<DemoNode> nodes)
        throws IOException {
      this.clients = clients;
      String name = protocol + "-" + clients + "-";
      List<String> args =
          List.of(
              "--protocol",
              protocol,
              "--clients",
              Integer.toString(clients),
              "--interval",
              interval,
              "--duration",
              "1h",
              "--starts-per-second",
              "2000",
              "--id-prefix",
              name);
      process =
          BenchLauncher.start(
              cluster,
              name + "load",
              nodes.stream().map(port).toList(),
              Stream.concat(args.stream(), credentials(protocol, nodes)).toList(),
              this::take);
    }

    private void take(String line) {
      try {
        JsonNode read = JSON.readTree(line);
        if (read.path("line").asText().equals("status")) {
          status = read;
        }
      } catch (JsonProcessingException e) {
        // The process exited in the middle of a line.
      }
    }

    boolean isWhole() {
      return status.path("registered").asInt() == clients;
    }

    long registrations() {
      return status.path("registrations").asLong();
    }

    /** Waits for a fresh status, because the latest one is up to a second old. */
    JsonNode next() throws InterruptedException {
      JsonNode last = status;
      await("status of the load generator", COME_LIMIT, () -> !status.equals(last));
      return status;
    }
  }

  private Stream<String> credentials(String protocol, List<DemoNode> nodes) {
    if (access == null) {
      return Stream.empty();
    }
    String urls = String.join(",", nodes.stream().map(node -> node.ports().url()).toList());
    return protocol.equals("tcp")
        ? Stream.of("--token-file=" + access.tcpTokens())
        : Stream.of("--token-file=" + access.token(), "--sessions-url=" + urls);
  }

  /** Runs the storm. */
  public void measure(Sheet sheet) throws Exception {
    try (DemoCluster cluster =
        new DemoCluster(spec, access == null ? "" : Files.readString(access.token()))) {
      cluster.start();
      List<DemoNode> nodes = cluster.nodes();
      Load udp =
          new Load(
              cluster, "udp", StormClaims.UDP_CLIENTS, "10s", n -> n.ports().udpEndpoint(), nodes);
      Load tcp =
          new Load(
              cluster, "tcp", StormClaims.TCP_CLIENTS, "10s", n -> n.ports().tcpEndpoint(), nodes);
      await("all clients registered", COME_LIMIT, () -> udp.isWhole() && tcp.isWhole());
      Load others =
          new Load(
              cluster, "udp", OTHERS, "1s", n -> n.ports().udpEndpoint(), nodes.subList(0, LOST));
      await("the others registered", COME_LIMIT, others::isWhole);
      sheet.note("before: " + udp.status);
      storm(sheet, cluster, udp, tcp, others);
    }
  }

  private void storm(Sheet sheet, DemoCluster cluster, Load udp, Load tcp, Load others)
      throws Exception {
    double dead = sum(cluster, TOLD_DEAD);
    double overflowed = sum(cluster, OVERFLOW);
    long unread = unread(cluster);
    long udpBefore = udp.registrations();
    long tcpBefore = tcp.registrations();
    JsonNode othersBefore = others.next();
    others.process.tell("reset");
    long killed = cluster.kill(cluster.nodes().get(LOST));
    udp.process.tell("rejoin " + LOST);
    tcp.process.tell("rejoin " + LOST);
    await(
        "all clients registered again",
        BACK_LIMIT,
        () ->
            udp.isWhole()
                && tcp.isWhole()
                && udp.registrations() - udpBefore >= udp.clients
                && tcp.registrations() - tcpBefore >= tcp.clients);
    sheet.put(claims.back, System.currentTimeMillis() - killed);
    JsonNode othersAfter = others.next();
    sheet.note("others: " + othersAfter);
    sheet.put(claims.others, othersAfter.path("roundTripMs").path("p99").asDouble());
    Thread.sleep(AFTERWARDS.toMillis());
    // By now, no ack for a beat sent during the storm is still in flight.
    long lost = Math.max(0, unanswered(others.next()) - unanswered(othersBefore));
    double beats = othersAfter.path("beats").asDouble() - othersBefore.path("beats").asDouble();
    sheet.put(claims.answered, 100 * (1 - lost / beats));
    sheet.put(claims.overflowed, sum(cluster, OVERFLOW) - overflowed);
    noteOverflows(sheet, cluster);
    sheet.note("datagrams dropped by the kernel: " + (unread(cluster) - unread));
    sheet.put(claims.dead, sum(cluster, TOLD_DEAD) - dead);
    long alive = cluster.nodes().get(0).api().count("ALIVE").orElse(0);
    sheet.put(claims.lost, udp.clients + tcp.clients + others.clients - alive);
    sheet.note("killed at " + killed);
    noteDead(sheet, cluster);
    sheet.note("after: udp " + udp.status + " tcp " + tcp.status);
  }

  private static long unanswered(JsonNode status) {
    return status.path("beats").asLong() - status.path("acknowledged").asLong();
  }

  /** Prints a sample of the DEAD verdicts in the node logs. */
  private static void noteDead(Sheet sheet, DemoCluster cluster) throws IOException {
    for (DemoNode node : cluster.nodes().subList(0, LOST)) {
      try (Stream<String> lines = Files.lines(cluster.logs().resolve(node.id() + ".log"))) {
        lines.filter(LOGGED_DEAD.asMatchPredicate()).limit(5).forEach(sheet::note);
      }
    }
  }

  private static void noteOverflows(Sheet sheet, DemoCluster cluster)
      throws IOException, InterruptedException {
    for (DemoNode node : cluster.nodes().subList(0, LOST)) {
      Scrape.parse(node.api().metrics()).samples().entrySet().stream()
          .filter(sample -> sample.getValue() > 0 && OVERFLOW.matcher(sample.getKey()).find())
          .forEach(sample -> sheet.note(node.id() + ": " + sample));
    }
  }

  private static double sum(DemoCluster cluster, Pattern names)
      throws IOException, InterruptedException {
    double sum = 0;
    for (DemoNode node : cluster.nodes().subList(0, LOST)) {
      sum += Scrape.parse(node.api().metrics()).sum(names);
    }
    return sum;
  }

  /** Counts datagrams dropped because a node's socket buffer was full. */
  private static long unread(DemoCluster cluster) throws IOException {
    List<String> ports =
        cluster.nodes().subList(0, LOST).stream()
            .map(node -> String.format(Locale.ROOT, ":%04X", node.ports().udp()))
            .toList();
    long sum = 0;
    for (String table : List.of("/proc/net/udp", "/proc/net/udp6")) {
      for (String line : Files.readAllLines(Path.of(table))) {
        String[] columns = line.strip().split(" +", -1);
        if (ports.stream().anyMatch(columns[1]::endsWith)) {
          sum += Long.parseLong(columns[columns.length - 1]);
        }
      }
    }
    return sum;
  }

  private static void await(String what, Duration limit, Poll.Question question)
      throws InterruptedException {
    if (!Poll.until(limit, question)) {
      throw new DemoException(what + ": wait timed out");
    }
  }
}
