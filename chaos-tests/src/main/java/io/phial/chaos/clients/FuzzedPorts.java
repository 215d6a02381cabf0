package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.input.Attack;
import io.phial.chaos.input.ClientInput;
import io.phial.chaos.input.Malformed;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.SeedTalk;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.Link;
import io.phial.demo.NodePorts;
import io.phial.demo.Sighting;
import io.phial.harness.Poll;
import io.phial.testkit.Protocol;
import io.phial.testkit.Talk;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Fuzzes every client port of every node and checks that healthy clients are unaffected. */
final class FuzzedPorts {
  private static final String AFTER =
      " after fuzzing the UDP, TCP, WebSocket, MQTT, HTTP and gRPC ports";

  static final Claim LOST = claim("healthy clients not ALIVE on all nodes" + AFTER, "clients");
  static final Claim DEAD =
      claim("DEAD verdicts for healthy clients or nodes during port fuzzing", "verdicts");
  static final Claim SILENT = claim("nodes that fail to serve a plain TCP client" + AFTER, "nodes");
  static final Claim TRACES =
      claim("exceptions and stack traces leaked to peers during port fuzzing", "answers");
  static final Claim ERRORS =
      claim("internal errors counted or logged by nodes after port fuzzing", "errors");

  private static final int FLEET_HALF = 20;
  private static final int DATAGRAMS = 50;
  private static final long BREATH_MILLIS = 100;
  private static final Duration BACK_LIMIT = Duration.ofSeconds(10);
  private static final Pattern CAUGHT =
      Pattern.compile("^phial_(ingress_errors_total|http_answers_total\\{.*status=\"500\")");
  private static final String LOGGED = " ERROR ";

  private final Stage stage;
  private final DemoCluster cluster;
  private final Duration time;
  private final long seed;
  private final AtomicInteger traces = new AtomicInteger();

  FuzzedPorts(Stage stage, Duration time, long seed) {
    this.stage = stage;
    this.cluster = stage.cluster();
    this.time = time;
    this.seed = seed;
  }

  static List<Claim> claims() {
    return List.of(LOST, DEAD, SILENT, TRACES, ERRORS);
  }

  private static Claim claim(String text, String unit) {
    return new Claim(ClientsClaims.AREA, text, Bound.exactly(0), unit);
  }

  void measure() throws Exception {
    // Disable packet loss, so that only fuzzing can cause a verdict.
    cluster.nodes().forEach(node -> cluster.link(node, Link.PERFECT));
    List<String> good = good();
    for (String id : good) {
      stage.awaitAll(id, "ALIVE", 0);
    }
    long position = cluster.verdicts().position();
    int conversations = fuzz();
    List<Sighting> dead =
        cluster.verdicts().since(position).stream()
            .filter(s -> s.event().to().equals("DEAD"))
            .filter(s -> good.contains(s.event().id()) || isNode(s.event().id()))
            .toList();
    dead.stream().limit(5).forEach(sighting -> stage.note("unwanted: " + sighting));
    stage.note(conversations + " fuzzed conversations, seed " + seed);
    stage.put(DEAD, dead.size());
    stage.put(TRACES, traces.get());
    int lost = 0;
    for (String id : good) {
      lost += Poll.until(BACK_LIMIT, () -> isAlive(id)) ? 0 : 1;
    }
    stage.put(LOST, lost);
    int silent = 0;
    double caught = 0;
    for (DemoNode node : cluster.nodes()) {
      silent += node.api().isReady() && isServing(node) ? 0 : 1;
      caught += Scrape.of(node.ports().url()).sum(CAUGHT) + logged(node);
    }
    stage.put(SILENT, silent);
    stage.put(ERRORS, (long) caught);
  }

  private long logged(DemoNode node) throws IOException {
    try (Stream<String> lines = Files.lines(cluster.logs().resolve(node.id() + ".log"))) {
      List<String> errors = lines.filter(line -> line.contains(LOGGED)).toList();
      errors.stream().limit(5).forEach(stage::note);
      return errors.size();
    }
  }

  private boolean isNode(String id) {
    return cluster.nodes().stream().anyMatch(node -> node.id().equals(id));
  }

  private boolean isAlive(String id) throws InterruptedException {
    for (DemoNode node : cluster.nodes()) {
      if (node.api().client(id).filter(row -> row.verdict().equals("ALIVE")).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private boolean isServing(DemoNode node) throws InterruptedException {
    try {
      return SeedTalk.wrongAnswers(cluster, node) == 0;
    } catch (IOException e) {
      stage.note(node + " does not serve a plain client: " + e.getMessage());
      return false;
    }
  }

  /** Clients over UDP and TCP, and one each over MQTT and a WebSocket. */
  private List<String> good() throws IOException, InterruptedException {
    List<String> ids = new ArrayList<>(cluster.startFleet(FLEET_HALF, FLEET_HALF).ids());
    stage.run(
        "good-mqtt",
        List.of("mosquitto_sub", "-p", stage.mqtt(0), "-i", "good-mqtt", "-k", "5", "-t", "none"));
    stage.python(
        "good-ws",
        "websockets",
        String.format(
            Locale.ROOT,
            """
        import asyncio, websockets
        async def main():
            url = "ws://127.0.0.1:%d/v1/beat?id=good-ws&interval=1s"
            async with websockets.connect(url) as socket:
                while True:
                    await socket.send("HEARTBEAT"); await socket.recv(); await asyncio.sleep(1)
        asyncio.run(main())
        """,
            stage.ports(1).webSocket()));
    ids.addAll(List.of("good-mqtt", "good-ws"));
    return ids;
  }

  /** Returns the number of fuzzed conversations. */
  private int fuzz() throws Exception {
    int held = 0;
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Callable<Integer>> talkers = new ArrayList<>();
      SplittableRandom seeds = new SplittableRandom(seed);
      for (Protocol protocol : Protocol.values()) {
        SplittableRandom random = seeds.split();
        talkers.add(() -> untilOver(node -> talk(protocol, node, random.nextLong())));
      }
      Malformed source = new Malformed(seed);
      talkers.add(() -> untilOver(node -> datagrams(source, cluster.nodes().get(node).ports())));
      for (Future<Integer> talker : threads.invokeAll(talkers)) {
        held += talker.get();
      }
    } finally {
      threads.shutdownNow();
    }
    return held;
  }

  /** An action applied to each node in turn. */
  @FunctionalInterface
  private interface Turn {
    void at(int node) throws IOException, InterruptedException;
  }

  private int untilOver(Turn turn) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    int turns = 0;
    while (System.nanoTime() - startNanos < time.toNanos()) {
      turn.at(turns % cluster.nodes().size());
      turns++;
    }
    return turns;
  }

  private void talk(Protocol protocol, int node, long conversation) throws IOException {
    NodePorts own = cluster.nodes().get(node).ports();
    int port =
        switch (protocol) {
          case TCP -> own.tcp();
          case HTTP -> own.http();
          case WEBSOCKET -> stage.ports(node).webSocket();
          case MQTT -> stage.ports(node).mqtt();
          case GRPC -> stage.ports(node).grpc();
        };
    String answer = Talk.over(port, protocol.said(conversation));
    if (Talk.isTrace(answer)) {
      traces.incrementAndGet();
      stage.note(protocol + " conversation " + conversation + " was answered: " + answer);
    }
  }

  private static void datagrams(Malformed source, NodePorts ports)
      throws IOException, InterruptedException {
    try (Attack attack = new Attack()) {
      attack.datagrams(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.udp()),
          ClientInput.datagrams(source, DATAGRAMS));
    }
    Thread.sleep(BREATH_MILLIS);
  }
}
