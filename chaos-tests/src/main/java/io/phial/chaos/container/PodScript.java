package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.client.Phial;
import io.phial.core.registry.Transport;
import io.phial.core.wire.Endpoint;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Fault scenarios for the pods. Each scenario restores the pods afterwards. */
final class PodScript {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** A rejected client may wait half a minute before it retries. */
  private static final Duration FLEET_LIMIT = Duration.ofMinutes(3);

  /** The id prefix of clients that are killed on purpose. */
  private static final String CANARY = "canary-";

  /** The watched program. */
  private static final String WEB = "shop/web/web-0";

  /** The documented freshness limit for agent responses. */
  private static final long FRESH_MILLIS = 250;

  private final PodCluster pods;
  private long countedMillis;
  private int canaries;

  PodScript(PodCluster pods) {
    this.pods = pods;
  }

  /**
   * Kills and restarts the program. Returns the milliseconds from just before SIGKILL until every
   * node reports DEAD.
   */
  long killApp() throws IOException, InterruptedException {
    long begun = System.nanoTime();
    Hurt.kill(pods.appId());
    long millis =
        Ask.since(begun, LIMIT, "the killed program DEAD", () -> pods.isEverywhere("DEAD"));
    pods.startApp();
    Ask.until(LIMIT, "the program ALIVE again", () -> is("ALIVE"));
    return millis;
  }

  private boolean is(String verdict) {
    return pods.verdict().equals(verdict);
  }

  /**
   * Detection times for a hung program, measured from just before the pause request.
   *
   * @param suspectMillis until a node says SUSPECT
   * @param deadMillis until every node says DEAD
   */
  record Hung(long suspectMillis, long deadMillis) {}

  Hung hangApp() throws InterruptedException {
    long begun = System.nanoTime();
    Hurt.pause(pods.appId());
    try {
      long suspect = Ask.since(begun, LIMIT, "the hung program SUSPECT", () -> is("SUSPECT"));
      long dead = Ask.since(begun, LIMIT, "the hung program DEAD", () -> pods.isEverywhere("DEAD"));
      return new Hung(suspect, dead);
    } finally {
      Hurt.resume(pods.appId());
      Ask.until(LIMIT, "the program ALIVE again", () -> is("ALIVE"));
    }
  }

  /**
   * Stops the pod like the kubelet: starts all hooks concurrently, then stops the program without
   * waiting for the agent's hook. Returns true if the program becomes LEFT.
   */
  boolean leave() throws IOException, InterruptedException {
    CompletableFuture<Void> announced = CompletableFuture.runAsync(this::announce);
    Thread.sleep(pods.appPreStopSeconds() * 1000L);
    Hurt.stop(pods.appId(), pods.appGraceSeconds());
    Ask.until(LIMIT, "the stopped program LEFT", () -> is("LEFT") || is("DEAD"));
    boolean left = is("LEFT");
    announced.join();
    pods.startApp();
    Ask.until(LIMIT, "the program ALIVE again", () -> is("ALIVE"));
    return left;
  }

  /** Stops only the agent for a while. Returns the number of DEAD verdicts for its program. */
  long agentAway(Duration time) throws InterruptedException {
    long[] read = eventsSoFar();
    Hurt.stop(pods.agentId(), pods.appGraceSeconds());
    Thread.sleep(time.toMillis());
    Hurt.start(pods.agentId());
    Ask.until(LIMIT, "the next agent registered", this::isRegistered);
    letCanaryDie();
    long dead = 0;
    for (int i = 0; i < PodCluster.NODES; i++) {
      dead +=
          newEvents(i, read[i]).filter(e -> is(e, "client", "DEAD") && id(e).equals(WEB)).count();
    }
    return dead;
  }

  private boolean isRegistered() {
    try {
      return Ask.parse(orEmpty(pods.askAgent("/v1/self"))).path("registered").asBoolean();
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DemoException("interrupted while asking the agent");
    }
  }

  private void announce() {
    try {
      ExecResult.of(pods.agentId(), pods.agentPreStop().toArray(String[]::new));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * The agent's behavior while all nodes are down.
   *
   * @param unanswered queries whose response did not list the program
   * @param unmarked responses older than {@value #FRESH_MILLIS} ms but not marked stale, or that
   *     understate their age
   */
  record Away(long unanswered, long unmarked) {}

  Away nodesAway(Duration time) throws IOException, InterruptedException {
    for (int i = 0; i < PodCluster.NODES; i++) {
      Hurt.pause(pods.nodeId(i));
    }
    long unanswered = 0;
    long unmarked = 0;
    try {
      long begun = System.nanoTime();
      for (long past = 0; past < time.toNanos(); past = System.nanoTime() - begun) {
        JsonNode answer = Ask.parse(orEmpty(pods.askAgent("/v1/peers?group=shop/web")));
        boolean lists = answer.path("peers").path(0).path("id").asText().equals(WEB);
        unanswered += lists ? 0 : 1;
        long age = answer.path("ageMs").asLong();
        boolean marked =
            (answer.path("stale").asBoolean() || age <= FRESH_MILLIS) && age >= past / 1_000_000;
        unmarked += lists && !marked ? 1 : 0;
        Thread.sleep(500);
      }
    } finally {
      for (int i = 0; i < PodCluster.NODES; i++) {
        Hurt.resume(pods.nodeId(i));
      }
    }
    pods.awaitReady();
    Ask.until(LIMIT, "the program ALIVE again", () -> is("ALIVE"));
    return new Away(unanswered, unmarked);
  }

  private static String orEmpty(String text) {
    return text.isBlank() ? "{}" : text;
  }

  /**
   * The result of a rolling restart.
   *
   * @param dead nodes and clients that any node declared DEAD
   * @param notLeft nodes whose leave was not shown as LEFT by another one
   * @param notBack clients not ALIVE afterwards
   * @param named lines of the nodes' metrics that name one of the clients
   * @param mebibytes the largest working set of a node, read before each stop and at the end
   */
  record Rolling(Set<String> dead, long notLeft, long notBack, long named, double mebibytes) {}

  Rolling rolling(int clients) throws InterruptedException {
    List<Phial> fleet = new ArrayList<>();
    try {
      for (int i = 0; i < clients; i++) {
        fleet.add(client("fleet-" + i, i, i % 2 == 0 ? Transport.UDP : Transport.TCP));
      }
      awaitFleet(0, clients);
      letCanaryDie();
      long[] read = eventsSoFar();
      double mebibytes = 0;
      for (int i = 0; i < PodCluster.NODES; i++) {
        mebibytes = Math.max(mebibytes, largestWorkingSet());
        Hurt.stop(pods.nodeId(i), pods.nodeGraceSeconds());
        Hurt.start(pods.nodeId(i));
        pods.awaitReady();
      }
      int last = PodCluster.NODES - 1;
      awaitFleet(last, clients);
      return judge(
          read,
          Math.max(0, clients - alive(0)),
          metricsWith("fleet-"),
          Math.max(mebibytes, largestWorkingSet()));
    } finally {
      fleet.parallelStream().forEach(Phial::close);
    }
  }

  /** Returns NaN if the host hides its cgroups, which fails only the claim about memory. */
  private double largestWorkingSet() {
    double most = 0;
    for (int i = 0; i < PodCluster.NODES; i++) {
      most = Math.max(most, WorkingSet.mebibytes(Hurt.pid(pods.nodeId(i))));
    }
    return most;
  }

  private void awaitFleet(int node, int clients) throws InterruptedException {
    try {
      Ask.until(FLEET_LIMIT, clients + " clients ALIVE", () -> alive(node) >= clients);
    } catch (DemoException e) {
      throw new DemoException(e.getMessage() + ", but found " + alive(node));
    }
  }

  private long metricsWith(String text) {
    long found = 0;
    for (int i = 0; i < PodCluster.NODES; i++) {
      List<String> metrics = Ask.lines(pods.metrics(i));
      if (metrics.isEmpty()) {
        throw new DemoException("no metrics of node " + i);
      }
      found += metrics.stream().filter(line -> line.contains(text)).count();
    }
    return found;
  }

  private long alive(int node) {
    return Ask.json(pods.api(node) + "/v1/clients?limit=1&verdict=ALIVE&prefix=fleet-")
        .path("total")
        .asLong(-1);
  }

  private Phial client(String id, int number, Transport transport) {
    List<Endpoint> nodes = new ArrayList<>();
    List<String> apis = new ArrayList<>();
    for (int i = 0; i < PodCluster.NODES; i++) {
      nodes.add(pods.beats((number + i) % PodCluster.NODES));
      apis.add(pods.tlsApi((number + i) % PodCluster.NODES));
    }
    var client = Phial.builder().id(id).nodes(nodes).transport(transport).token(PodTokens.HARNESS);
    return transport == Transport.UDP
        ? client.sessionUrls(apis).caFile(pods.caFile()).connect()
        : client.connect();
  }

  /**
   * Kills a canary client to prove that the harness sees DEAD events.
   *
   * @return milliseconds from the kill to the event
   */
  private long letCanaryDie() throws InterruptedException {
    String id = CANARY + canaries++;
    Phial victim = client(id, canaries, Transport.TCP);
    try {
      Ask.until(LIMIT, "the canary ALIVE", () -> isAliveSomewhere(id));
    } finally {
      victim.abandon();
    }
    return Ask.until(LIMIT, "a DEAD event for the canary", () -> isReadDead(id));
  }

  /** Checks all nodes, because one that is cut off from the owner may not know the client yet. */
  private boolean isAliveSomewhere(String id) {
    for (int i = 0; i < PodCluster.NODES; i++) {
      if (Ask.verdict(pods.api(i), id).equals("ALIVE")) {
        return true;
      }
    }
    return false;
  }

  private boolean isReadDead(String id) {
    for (int i = 0; i < PodCluster.NODES; i++) {
      if (events(i, 0).anyMatch(e -> is(e, "client", "DEAD") && id(e).equals(id))) {
        return true;
      }
    }
    return false;
  }

  // Printed events survive a container restart, unlike an event stream.
  private Stream<JsonNode> events(int node, long from) {
    return Hurt.log(pods.nodeId(node)).stream()
        .skip(from)
        .filter(line -> line.startsWith("{\"at\""))
        .map(PodScript::event);
  }

  /** Returns events issued since the last count. A partitioned node may print older ones late. */
  private Stream<JsonNode> newEvents(int node, long from) {
    return events(node, from).filter(event -> event.path("at").asLong() >= countedMillis);
  }

  private static JsonNode event(String line) {
    try {
      return Ask.parse(line);
    } catch (IOException e) {
      throw new DemoException("event cannot be read: " + line);
    }
  }

  private static boolean is(JsonNode event, String kind, String verdict) {
    return event.path("kind").asText().equals(kind) && event.path("to").asText().equals(verdict);
  }

  private static String id(JsonNode event) {
    return event.path("id").asText();
  }

  private Rolling judge(long[] read, long notBack, long named, double mebibytes) {
    Set<String> dead = new TreeSet<>();
    Set<String> left = new TreeSet<>();
    for (int i = 0; i < PodCluster.NODES; i++) {
      newEvents(i, read[i])
          .forEach(
              event -> {
                if (is(event, "client", "DEAD") || is(event, "node", "DEAD")) {
                  dead.add(id(event));
                } else if (is(event, "node", "LEFT")) {
                  left.add(id(event));
                }
              });
    }
    // Another node may report a canary's death slightly later.
    dead.removeIf(id -> id.startsWith(CANARY));
    return new Rolling(dead, PodCluster.NODES - left.size(), notBack, named, mebibytes);
  }

  /** Pauses a node until it is DEAD, then resumes it. Returns milliseconds to UNREACHABLE. */
  long pauseNode(int node) throws InterruptedException {
    long begun = System.nanoTime();
    Hurt.pause(pods.nodeId(node));
    try {
      long millis = awaitState(begun, node, "UNREACHABLE");
      awaitState(begun, node, "DEAD");
      return millis;
    } finally {
      Hurt.resume(pods.nodeId(node));
      pods.awaitReady();
    }
  }

  /** Kills and restarts a node. Returns milliseconds to DEAD. */
  long killNode(int node) throws InterruptedException {
    long begun = System.nanoTime();
    Hurt.kill(pods.nodeId(node));
    long millis = awaitState(begun, node, "DEAD");
    Hurt.start(pods.nodeId(node));
    pods.awaitReady();
    return millis;
  }

  /** Disconnects and reconnects a node. Returns milliseconds to DEAD. */
  long cutNode(int node) throws InterruptedException {
    String network = pods.network().getId();
    long begun = System.nanoTime();
    Hurt.disconnect(network, pods.nodeId(node));
    long millis = awaitState(begun, node, "DEAD");
    Hurt.connect(network, pods.nodeId(node), pods.address(node), pods.aliases());
    pods.awaitReady();
    return millis;
  }

  private long awaitState(long begun, int node, String state) throws InterruptedException {
    String id = "phial-" + node;
    return Ask.since(begun, LIMIT, id + " " + state, () -> isSeenByOthers(node, state));
  }

  private boolean isSeenByOthers(int node, String state) {
    for (int i = 0; i < PodCluster.NODES; i++) {
      if (i != node && !Ask.state(pods.api(i), "phial-" + node).equals(state)) {
        return false;
      }
    }
    return true;
  }

  /**
   * The result of a network fault.
   *
   * @param dead nodes reported DEAD in any event log or API response
   * @param dropped the lowest count of dropped packets among the affected nodes
   * @param canaryMillis time to detect a client killed during the fault, which proves that
   *     detection kept working
   */
  record Disturbed(Set<String> dead, long dropped, long canaryMillis) {}

  /** Temporarily blocks one direction between two nodes. */
  Disturbed block(Duration time) throws InterruptedException {
    return disturb(time, List.of(0), () -> Hurt.block(pods.nodeId(0), pods.address(1)));
  }

  /** Temporarily drops a share of the packets from other pods. */
  Disturbed lose(double share, Duration time) throws InterruptedException {
    return disturb(
        time,
        List.of(0, 1, 2),
        () -> {
          for (int i = 0; i < PodCluster.NODES; i++) {
            List<String> from = new ArrayList<>();
            for (int other = 0; other <= PodCluster.NODES; other++) {
              if (other != i) {
                from.add(pods.address(other));
              }
            }
            Hurt.lose(pods.nodeId(i), from, share);
          }
        });
  }

  private Disturbed disturb(Duration time, List<Integer> at, Runnable fault)
      throws InterruptedException {
    long[] read = eventsSoFar();
    long dropped = Long.MAX_VALUE;
    long canaryMillis;
    Set<String> dead = new TreeSet<>();
    try {
      fault.run();
      long begun = System.nanoTime();
      canaryMillis = letCanaryDie();
      while (System.nanoTime() - begun < time.toNanos()) {
        for (int i = 0; i < PodCluster.NODES; i++) {
          if (Ask.states(pods.api(i)).contains("DEAD")) {
            dead.add("a node listed by phial-" + i);
          }
        }
        Thread.sleep(250);
      }
      for (int node : at) {
        dropped = Math.min(dropped, Hurt.dropped(pods.nodeId(node)));
      }
    } finally {
      for (int i = 0; i < PodCluster.NODES; i++) {
        Hurt.heal(pods.nodeId(i));
      }
    }
    pods.awaitReady();
    for (int i = 0; i < PodCluster.NODES; i++) {
      newEvents(i, read[i]).filter(e -> is(e, "node", "DEAD")).forEach(e -> dead.add(id(e)));
    }
    return new Disturbed(dead, dropped, canaryMillis);
  }

  private long[] eventsSoFar() {
    countedMillis = System.currentTimeMillis();
    long[] read = new long[PodCluster.NODES];
    for (int i = 0; i < PodCluster.NODES; i++) {
      read[i] = Hurt.log(pods.nodeId(i)).size();
    }
    return read;
  }
}
