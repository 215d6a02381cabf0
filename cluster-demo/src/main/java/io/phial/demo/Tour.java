package io.phial.demo;

import static io.phial.demo.ShopClients.JOB;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scripted tour. Injects faults in turn and reports each survivor's verdict and detection time.
 * It checks that verdicts are correct, not that they are fast.
 */
final class Tour {
  /** The minimum cluster size, because two survivors must agree. */
  static final int NODES_MIN = 3;

  /** The timeout for each expected verdict or state, generous enough for slow machines. */
  static final Duration LIMIT = Duration.ofSeconds(60);

  static final String SURVIVORS = "survivors";

  /** Independent of the fleet's interval, so that the pause fits in the grace period. */
  private static final Duration UDP_INTERVAL = Duration.ofSeconds(1);

  private static final Duration SEED_INTERVAL = Duration.ofMillis(500);

  /** Less than the four intervals that DEAD takes. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** The time without false verdicts after which the cluster counts as recovered. */
  private static final Duration CALM = Duration.ofSeconds(5);

  private static final long BEATS_MIN = 6;

  /** The exit codes expected after SIGTERM. */
  private static final Set<Integer> TERMINATED = Set.of(0, 143);

  /** What a step does. */
  @FunctionalInterface
  interface Body {
    void run(TourStep step) throws IOException, InterruptedException;
  }

  /** The clients that get a fault. Two beat over UDP, and two over plain TCP. */
  private record Victims(DemoClient udp, DemoClient paused, DemoClient seed, DemoClient hung) {}

  private final DemoCluster cluster;
  private final VerdictLog verdicts;
  private final Narrator narrator;
  private final Duration limit;
  private final long startMillis = now();
  private final List<Map<String, Object>> steps = new ArrayList<>();
  private final List<String> notReached = new ArrayList<>();

  /** The clients that must survive the tour. */
  private final List<String> spared = new ArrayList<>();

  private List<String> fleet = List.of();
  private @Nullable Victims victims;
  private long incarnationBefore;
  private int clientsLost;
  private boolean failed;

  Tour(DemoCluster cluster, Narrator narrator, Duration limit) {
    this.cluster = cluster;
    this.verdicts = cluster.verdicts();
    this.narrator = narrator;
    this.limit = limit;
  }

  /** Runs the steps until one fails. */
  boolean play(int fleetSize) throws InterruptedException {
    List<String> nodes = new ArrayList<>();
    IntStream.rangeClosed(1, cluster.spec.nodes()).forEach(i -> nodes.add("n" + i));
    Collections.shuffle(nodes, new Random(cluster.spec.seed()));
    String killed = nodes.get(0);
    String stopped = nodes.get(1);
    run("start", "start the nodes, then the clients", s -> start(s, fleetSize, nodes.get(2)));
    run("fail-job", "a job reports exit code 1", this::failJob);
    run("kill-client", "kill -9 a UDP client and a plain TCP client", this::killClients);
    run("hang-client", "SIGSTOP a plain TCP client and leave it stopped", this::hangClient);
    run("stop-client", "SIGSTOP a UDP client, SIGCONT within its grace period", this::pauseClient);
    run("alerts", "check the alerts of the job and the killed client's group", this::checkAlerts);
    run("kill-node", "kill -9 " + killed, s -> breakNode(s, cluster.node(killed), false));
    run("restart-node", "start " + killed + " again", s -> restartNode(s, cluster.node(killed)));
    run("stop-node", "SIGSTOP " + stopped, s -> breakNode(s, cluster.node(stopped), true));
    run("resume-node", "SIGCONT " + stopped, s -> resumeNode(s, cluster.node(stopped)));
    run("heal", "check that all nodes and healthy clients stay ALIVE", this::heal);
    run("leave-node", "SIGTERM " + killed, s -> leaveNode(s, cluster.node(killed)));
    return summarize();
  }

  void run(String name, String what, Body body) throws InterruptedException {
    if (failed) {
      notReached.add(name);
      return;
    }
    long at = now();
    narrator.say(
        String.format(Locale.ROOT, "[%5.1f s] %s: %s", (at - startMillis) / 1e3, name, what));
    TourStep step = new TourStep(cluster, limit);
    long position = verdicts.position();
    try {
      body.run(step);
    } catch (IOException | DemoException e) {
      step.failures.add(String.valueOf(e.getMessage()));
    }
    List<ObservedVerdict> wrong = falseDead(position);
    step.check(wrong.isEmpty(), wrong.size() + " false DEAD verdicts: " + TourStep.some(wrong));
    step.put("seconds", (now() - at) / 1e3);
    failed = !step.failures.isEmpty();
    steps.add(step.toMap(name));
    narrator.tell(step.toText(), step.toMap(name));
  }

  private List<ObservedVerdict> falseDead(long position) {
    return verdicts.since(position).stream().filter(cluster.health()::isFalseDead).toList();
  }

  /** Prints the summary, which is JSON in both modes. Returns true if the tour has passed. */
  boolean summarize() {
    int falseDead = falseDead(0).size();
    boolean ok = !failed && falseDead == 0 && clientsLost == 0 && cluster.oddLines.get() == 0;
    Map<String, Object> summary = new LinkedHashMap<>(Map.of("ok", ok));
    summary.put("falseDead", falseDead);
    summary.put("clientsLost", clientsLost);
    summary.put("steps", steps);
    if (!notReached.isEmpty()) {
      summary.put("notReached", notReached);
    }
    summary.put("oddLines", cluster.oddLines.get());
    Map<String, Long> datagrams = new LinkedHashMap<>();
    for (LossyRelay relay : cluster.relays) {
      datagrams.merge("relayed", relay.network.relayed.get(), Long::sum);
      datagrams.merge("lost", relay.network.lost.get(), Long::sum);
      datagrams.merge("overflowed", relay.network.overflowed.get(), Long::sum);
    }
    summary.put("datagrams", datagrams);
    narrator.out().println(Json.write(summary));
    return ok;
  }

  private void start(TourStep step, int fleetSize, String seedNode)
      throws IOException, InterruptedException {
    cluster.start();
    long at = now();
    step.put("nodes", cluster.nodesUp().size());
    step.put("nodesMs", at - startMillis);
    fleet = cluster.startFleet(fleetSize - fleetSize / 2, fleetSize / 2);
    DemoClient udp = cluster.startUdpClient("tour/killed", UDP_INTERVAL);
    DemoClient paused = cluster.startUdpClient("tour/paused", UDP_INTERVAL);
    DemoClient seed = cluster.startSeedClient(cluster.node(seedNode), SEED_INTERVAL);
    DemoClient hung = cluster.startSeedClient(cluster.node(seedNode), SEED_INTERVAL);
    DemoClient healthy = cluster.startSeedClient(cluster.node(seedNode), SEED_INTERVAL);
    victims = new Victims(udp, paused, seed, hung);
    spared.addAll(fleet);
    spared.addAll(List.of(paused.id(), healthy.id()));
    List<String> single = List.of(udp.id(), paused.id(), seed.id(), hung.id(), healthy.id());
    clientsLost = step.awaitAlive(Stream.concat(fleet.stream(), single.stream()).toList(), at);
    for (String id : single) {
      step.await(
          id + " did not send a heartbeat " + BEATS_MIN + " times", () -> beats(id) >= BEATS_MIN);
    }
    step.await("the group got no minimum", () -> cluster.node(seedNode).api().expect("tour", 2));
  }

  private void failJob(TourStep step) throws InterruptedException {
    long at = now();
    NodeApi api = cluster.nodes().get(0).api();
    step.put("client", JOB);
    cluster.health().ill(VerdictEvent.CLIENT, JOB, at);
    step.await("the run was not accepted", () -> api.reportRun(JOB, Duration.ofDays(1), true));
    step.awaitVerdict(SURVIVORS, JOB, "DEAD", at);
  }

  private void checkAlerts(TourStep step) throws InterruptedException {
    step.awaitAlert(JOB, "exit code 1");
    step.awaitAlert("tour/", "below its minimum: 1 of 2");
  }

  private void killClients(TourStep step) throws InterruptedException {
    DemoClient udp = Objects.requireNonNull(victims).udp();
    DemoClient seed = victims.seed();
    step.put("clients", List.of(udp.id(), seed.id()));
    long udpMillis = cluster.kill(udp);
    step.put("seedDeadMs", step.awaitVerdict("seed", seed.id(), "DEAD", cluster.kill(seed)));
    step.awaitVerdict("udp", udp.id(), "DEAD", udpMillis);
  }

  private void hangClient(TourStep step) throws InterruptedException {
    DemoClient client = Objects.requireNonNull(victims).hung();
    step.put("client", client.id());
    step.awaitVerdict(SURVIVORS, client.id(), "DEAD", cluster.hang(client));
  }

  /** The client counts as healthy throughout, so a DEAD verdict fails the step. */
  private void pauseClient(TourStep step) throws InterruptedException {
    DemoClient client = Objects.requireNonNull(victims).paused();
    String id = client.id();
    step.put("client", id);
    long before = beats(id);
    long pausedMillis = cluster.pause(client);
    Thread.sleep(PAUSE.toMillis());
    long resumedMillis = cluster.resume(client);
    step.put("pausedMs", resumedMillis - pausedMillis);
    Predicate<VerdictEvent> isSuspect = TourStep.is(id, "SUSPECT", pausedMillis);
    var suspicion =
        verdicts.await(s -> isSuspect.test(s.event()), Duration.ZERO).map(ObservedVerdict::event);
    suspicion.ifPresent(event -> step.put("suspectMs", event.atMillis() - pausedMillis));
    suspicion.ifPresent(event -> step.put("suspectReason", event.reason()));
    step.await(id + " sent no further heartbeats", () -> beats(id) >= before + 2);
    step.awaitAlive(List.of(id), resumedMillis);
  }

  private long beats(String id) throws InterruptedException {
    for (DemoNode observer : cluster.nodesUp()) {
      Optional<ClientJson> row = observer.api().client(id);
      if (row.isPresent()) {
        return row.get().beats();
      }
    }
    return 0;
  }

  /** Kills or stops a node, reports how that affected clients, and checks that all recovered. */
  void breakNode(TourStep step, DemoNode node, boolean hangs) throws InterruptedException {
    incarnationBefore = incarnation(node);
    Map<String, ClientJson> rows = new HashMap<>();
    for (DemoNode observer : cluster.nodesUp()) {
      observer.api().clients().ifPresent(rows::putAll);
    }
    rows.values().removeIf(row -> !row.home().equals(node.id()));
    List<String> homed = fleet.stream().filter(rows::containsKey).toList();
    long position = verdicts.position();
    long at = hangs ? cluster.pause(node) : cluster.kill(node);
    step.put("node", node.id());
    if (hangs) {
      step.awaitVerdict(SURVIVORS, node.id(), "UNREACHABLE", at);
    }
    step.awaitVerdict(SURVIVORS, node.id(), "DEAD", at);
    clientsLost = step.awaitAlive(spared, at);
    step.put("clientsOfNode", homed.size());
    step.put("clientsSuspected", count(homed, "SUSPECT", position));
    step.put("clientsDead", count(spared, "DEAD", position));
  }

  /** Counts how many of these clients got a verdict from a position of the log on, on any node. */
  private long count(List<String> ids, String verdict, long position) {
    return verdicts.since(position).stream()
        .filter(seen -> seen.event().to().equals(verdict))
        .map(seen -> seen.event().id())
        .distinct()
        .filter(Set.copyOf(ids)::contains)
        .count();
  }

  private void restartNode(TourStep step, DemoNode node) throws IOException, InterruptedException {
    long at = now();
    step.put("node", node.id());
    cluster.restart(node);
    step.put("readyMs", now() - at);
    awaitAllAlive(step, at);
  }

  void resumeNode(TourStep step, DemoNode node) throws InterruptedException {
    long position = verdicts.position();
    long at = cluster.resume(node);
    String id = node.id();
    step.put("node", id);
    step.awaitVerdict(SURVIVORS, id, "ALIVE", at);
    Predicate<NodesView.Node> isBack =
        row -> row.state().equals("ALIVE") && row.incarnation() > incarnationBefore;
    step.awaitViews(
        id + " ALIVE with a new incarnation", v -> v.row(id).filter(isBack).isPresent());
    step.put("incarnationBefore", incarnationBefore);
    step.put("incarnation", incarnation(node));
    step.put("healthyOnAllMs", now() - at);
    long accused = falseDead(position).stream().filter(seen -> seen.observer().equals(id)).count();
    step.put("accusedByResumed", accused);
  }

  private void heal(TourStep step) throws InterruptedException {
    long at = now();
    awaitAllAlive(step, at);
    // False verdicts from a returning node appear only after its old clients' grace period.
    if (step.failures.isEmpty()) {
      verdicts.await(cluster.health()::isFalseDead, CALM);
      clientsLost = step.awaitAlive(spared, at);
    }
    step.put("clientsLost", clientsLost);
  }

  void leaveNode(TourStep step, DemoNode node) throws InterruptedException {
    long at = cluster.leave(node);
    step.put("node", node.id());
    step.awaitVerdict(SURVIVORS, node.id(), "LEFT", at);
    Integer code = node.process().awaitExit(limit) ? node.process().exitCode() : null;
    step.put("exitMs", now() - at);
    boolean ended = code != null && TERMINATED.contains(code);
    step.check(ended, node + " did not end by itself; exit code " + code);
    clientsLost = step.awaitAlive(spared, at);
  }

  private void awaitAllAlive(TourStep step, long sinceMillis) throws InterruptedException {
    int all = cluster.nodes().size();
    step.awaitViews(
        all + " nodes ALIVE and ready for clients", v -> v.usable() && v.count("ALIVE") == all);
    clientsLost = step.awaitAlive(spared, sinceMillis);
  }

  /** Returns the highest incarnation known to any running node. */
  private long incarnation(DemoNode node) throws InterruptedException {
    long highest = 0;
    for (DemoNode observer : cluster.nodesUp()) {
      Optional<NodesView.Node> row = observer.api().nodes().flatMap(view -> view.row(node.id()));
      highest = Math.max(highest, row.map(NodesView.Node::incarnation).orElse(0L));
    }
    return highest;
  }

  private static long now() {
    return System.currentTimeMillis();
  }
}
