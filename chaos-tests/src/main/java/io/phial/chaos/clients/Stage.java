package io.phial.chaos.clients;

import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A cluster with all protocols enabled, and the third-party programs that use it. */
final class Stage implements AutoCloseable {
  static final Duration LIMIT = Duration.ofSeconds(20);
  private static final Pattern PORTS =
      Pattern.compile("listening for clients .* websocket=(\\d+) mqtt=(\\d+) grpc=(\\d+)");

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Ledger ledger;
  private final DemoCluster cluster;
  private final List<RealProgram> programs = new ArrayList<>();
  private final Map<Claim, Double> numbers = new HashMap<>();

  /** One node's ports of the protocols. */
  record Ports(int webSocket, int mqtt, int grpc) {}

  /** A step's work. */
  @FunctionalInterface
  interface Body {
    void measure() throws Exception;
  }

  private Stage(Ledger ledger, DemoCluster cluster) {
    this.ledger = ledger;
    this.cluster = cluster;
  }

  /** Starts three nodes and a TCP target for them to probe. */
  static Stage start(Ledger ledger, long seed) throws IOException, InterruptedException {
    int target = ClientsScript.freePort();
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withSeed(seed)
            .withSettings(
                List.of(
                    "mqtt.port=0",
                    "websocket.port=0",
                    "grpc.port=0",
                    "probe.targets=probed tcp://127.0.0.1:"
                        + target
                        + " interval=500ms timeout=400ms"));
    Stage stage = new Stage(ledger, new DemoCluster(spec));
    try {
      stage.cluster.start();
      stage.target(target);
    } catch (IOException | InterruptedException | RuntimeException e) {
      stage.close();
      throw e;
    }
    return stage;
  }

  private void target(int port) throws IOException {
    String body =
        String.format(
            Locale.ROOT,
            "import socket\ns = socket.create_server(('127.0.0.1', %d))\nwhile True: held = s.accept()",
            port);
    run("target", List.of(RealProgram.PYTHON, "-c", body));
  }

  DemoCluster cluster() {
    return cluster;
  }

  /** Returns the matching verdicts for a client, one per reporting node. */
  List<VerdictEvent> events(String id, String to, long since) {
    return cluster
        .verdicts()
        .find(
            s ->
                s.event().id().equals(id)
                    && s.event().to().equals(to)
                    && s.event().atMillis() >= since)
        .stream()
        .map(s -> s.event())
        .toList();
  }

  /** When the verdict arrived at the last node, in milliseconds of the wall clock. */
  long awaitAll(String id, String to, long since) throws InterruptedException {
    List<String> up = cluster.nodesUp().stream().map(DemoNode::id).toList();
    Map<String, VerdictEvent> found =
        cluster
            .verdicts()
            .awaitOnEach(
                up, e -> e.id().equals(id) && e.to().equals(to) && e.atMillis() >= since, LIMIT);
    if (found.size() < up.size()) {
      throw new DemoException(id + " is not " + to + " on all nodes: " + found.keySet());
    }
    return cluster.verdicts().find(s -> s.event().equals(found.get(s.observer()))).stream()
        .mapToLong(Sighting::readMillis)
        .max()
        .orElseThrow();
  }

  /** Returns a client's status on a node, as JSON. */
  static String row(DemoNode node, String id) throws IOException, InterruptedException {
    URI uri = URI.create(node.ports().url() + "/v1/clients/" + id);
    return HTTP.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  static void await(String what, Poll.Question question) throws InterruptedException {
    if (!Poll.until(LIMIT, question)) {
      throw new DemoException(what + ": wait timed out");
    }
  }

  String mqtt(int node) throws IOException {
    return Integer.toString(ports(node).mqtt());
  }

  Ports ports(int node) throws IOException {
    Path log = cluster.logs().resolve(cluster.nodes().get(node).id() + ".log");
    Matcher found = PORTS.matcher(Files.readString(log));
    if (!found.find()) {
      throw new DemoException("the ports are not in " + log);
    }
    return new Ports(
        Integer.parseInt(found.group(1)),
        Integer.parseInt(found.group(2)),
        Integer.parseInt(found.group(3)));
  }

  RealProgram run(String name, List<String> command) throws IOException {
    RealProgram program = RealProgram.start(cluster.logs(), name, command);
    programs.add(program);
    return program;
  }

  RealProgram python(String name, String module, String body)
      throws IOException, InterruptedException {
    RealProgram program = RealProgram.python(cluster.logs(), name, module, body);
    programs.add(program);
    return program;
  }

  void note(String line) {
    ledger.note("  " + line);
  }

  void put(Claim claim, long number) {
    numbers.put(claim, (double) number);
  }

  /** Runs a step if any of its claims is selected. A failure does not stop later steps. */
  void step(List<Claim> claims, Body body) throws InterruptedException {
    if (!ledger.wants(claims)) {
      return;
    }
    long startNanos = System.nanoTime();
    String reason = "the step produced no measurement";
    try {
      body.measure();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      reason = AreaRun.sentence(e);
    }
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    for (Claim claim : claims) {
      Double number = numbers.remove(claim);
      if (number == null) {
        ledger.unmeasured(claim, reason, took);
      } else {
        ledger.measured(claim, number, took);
      }
    }
  }

  @Override
  public void close() {
    programs.forEach(RealProgram::close);
    cluster.close();
  }
}
