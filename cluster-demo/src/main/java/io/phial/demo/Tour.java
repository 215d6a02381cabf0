package io.phial.demo;

import static io.phial.demo.VerdictEvent.CLIENT;

import io.phial.demo.Stage.Action;
import io.phial.demo.Stage.Role;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The scripted tour. Injects faults in turn and reports each survivor's verdict and detection time.
 * It checks that verdicts are correct, not that they are fast.
 */
final class Tour {
  /** The minimum cluster size, because two survivors must agree. */
  static final int NODES_MIN = 3;

  private static final long BEATS_MIN = 6;

  /** The exit codes expected after SIGTERM. */
  private static final Set<Integer> TERMINATED = Set.of(0, 143);

  /**
   * The tour's timing.
   *
   * @param limit the timeout for each expected verdict or state, generous enough for slow machines
   * @param pause how long to pause the client that resumes; less than the four intervals that DEAD
   *     takes
   * @param calm the time without false verdicts after which the cluster counts as recovered
   */
  record Patience(Duration limit, Duration pause, Duration calm) {
    static final Patience USUAL =
        new Patience(Duration.ofSeconds(60), Duration.ofSeconds(2), Duration.ofSeconds(5));
  }

  @FunctionalInterface
  private interface Body {
    void run(Step step) throws IOException, InterruptedException;
  }

  private final Stage stage;
  private final Patience patience;
  private final Narrator narrator;
  private final List<String> nodes;
  private final String killed;
  private final String stopped;
  private final List<Step> steps = new ArrayList<>();
  private final List<String> notReached = new ArrayList<>();

  /** The clients that must survive the tour. */
  private final List<String> spared = new ArrayList<>();

  private List<String> fleet = List.of();
  private Map<Role, String> clients = Map.of();
  private long incarnationBefore;

  /** The count after the node faults, or -1 before. */
  private int clientsLost = -1;

  Tour(Stage stage, ClusterSpec spec, Patience patience, Narrator narrator) {
    this.stage = stage;
    this.patience = patience;
    this.narrator = narrator;
    nodes = new ArrayList<>(DemoCluster.nodeIds(spec.nodes()));
    Collections.shuffle(nodes, new Random(spec.seed()));
    killed = nodes.get(0);
    stopped = nodes.get(1);
  }

  /** Runs the steps until one fails. */
  boolean play() throws InterruptedException {
    run("start", "start the nodes, then the clients", this::start);
    run("kill-client", "kill -9 a UDP client and a plain TCP client", this::killClients);
    run("hang-client", "SIGSTOP a plain TCP client and leave it stopped", this::hangClient);
    run("stop-client", "SIGSTOP a UDP client, SIGCONT within its grace period", this::pauseClient);
    run("kill-node", "kill -9 " + killed, step -> breakNode(step, Action.KILL, killed));
    run("restart-node", "start " + killed + " again", this::restartNode);
    run("stop-node", "SIGSTOP " + stopped, step -> breakNode(step, Action.HANG, stopped));
    run("resume-node", "SIGCONT " + stopped, this::resumeNode);
    run("heal", "check that all nodes and healthy clients stay ALIVE", this::heal);
    run("leave-node", "SIGTERM " + killed, this::leaveNode);
    return summarize();
  }

  private boolean hasFailed() {
    return steps.stream().anyMatch(step -> !step.failures.isEmpty());
  }

  private void run(String name, String what, Body body) throws InterruptedException {
    if (hasFailed()) {
      notReached.add(name);
      return;
    }
    narrator.begin(name, what);
    Step step = new Step(name, stage, patience.limit());
    steps.add(step);
    long startMillis = stage.nowMillis();
    long position = stage.verdicts().position();
    try {
      body.run(step);
    } catch (IOException | DemoException e) {
      step.failures.add(String.valueOf(e.getMessage()));
    }
    List<Sighting> wrong = falseDead(position);
    step.check(wrong.isEmpty(), wrong.size() + " false DEAD verdicts: " + Step.some(wrong));
    step.put("seconds", (stage.nowMillis() - startMillis) / 1000.0);
    narrator.end(step);
  }

  private List<Sighting> falseDead(long position) {
    return stage.verdicts().since(position).stream().filter(stage.health().isFalseDead()).toList();
  }

  private boolean summarize() throws InterruptedException {
    int falseDead = falseDead(0).size();
    int lost = clientsLost < 0 ? Step.countLost(stage, fleet) : clientsLost;
    boolean ok = !hasFailed() && falseDead == 0 && lost == 0 && stage.oddLines() == 0;
    Map<String, Object> summary = new LinkedHashMap<>();
    summary.put("ok", ok);
    summary.put("falseDead", falseDead);
    summary.put("clientsLost", lost);
    summary.put("steps", steps.stream().map(Step::toMap).toList());
    if (!notReached.isEmpty()) {
      summary.put("notReached", notReached);
    }
    summary.put("oddLines", stage.oddLines());
    summary.put("datagrams", stage.datagrams());
    narrator.summary(summary);
    return ok;
  }

  private String id(Role role) {
    return Objects.requireNonNull(clients.get(role));
  }

  private void start(Step step) throws IOException, InterruptedException {
    long startMillis = stage.nowMillis();
    stage.startNodes();
    long clientsMillis = stage.nowMillis();
    step.put("nodes", stage.nodesUp().size());
    step.put("nodesMs", clientsMillis - startMillis);
    fleet = stage.startFleet();
    clients = stage.startClients(nodes.get(2));
    spared.addAll(fleet);
    spared.addAll(List.of(id(Role.UDP_PAUSED), id(Role.SEED_SPARED)));
    List<String> all = Stream.concat(fleet.stream(), clients.values().stream()).toList();
    step.awaitAlive(all, clientsMillis);
    for (String id : clients.values()) {
      step.check(awaitBeats(id, BEATS_MIN), id + " did not beat " + BEATS_MIN + " times");
    }
  }

  private void killClients(Step step) throws InterruptedException {
    String udp = id(Role.UDP_KILLED);
    String seed = id(Role.SEED_KILLED);
    step.put("clients", List.of(udp, seed));
    long udpMillis = stage.act(Action.KILL, udp);
    step.awaitDeadClient(seed, "seed", stage.act(Action.KILL, seed));
    step.put("seedDeadMs", Objects.requireNonNull(step.values.get("deadMs")));
    step.awaitDeadClient(udp, "udp", udpMillis);
  }

  private void hangClient(Step step) throws InterruptedException {
    String id = id(Role.SEED_HUNG);
    step.put("client", id);
    step.awaitDeadClient(id, "survivors", stage.act(Action.HANG, id));
  }

  private void pauseClient(Step step) throws InterruptedException {
    String id = id(Role.UDP_PAUSED);
    step.put("client", id);
    long before = beats(id);
    long pausedMillis = stage.act(Action.PAUSE, id);
    Predicate<VerdictEvent> isDead = Step.is(CLIENT, id, "DEAD", pausedMillis);
    // End the pause early if a node wrongly declares the client DEAD.
    await(isDead, patience.pause());
    long resumedMillis = stage.act(Action.RESUME, id);
    step.put("pausedMs", resumedMillis - pausedMillis);
    var suspicion = await(Step.is(CLIENT, id, "SUSPECT", pausedMillis), Duration.ZERO);
    suspicion.ifPresent(event -> step.put("suspectMs", event.atMillis() - pausedMillis));
    suspicion.ifPresent(event -> step.put("suspectReason", event.reason()));
    step.check(awaitBeats(id, before + 2), id + " did not beat again");
    step.awaitAlive(List.of(id), resumedMillis);
    boolean survived = await(isDead, Duration.ZERO).isEmpty();
    step.check(survived, id + " was declared DEAD within its grace period");
  }

  private Optional<VerdictEvent> await(Predicate<VerdictEvent> wanted, Duration limit)
      throws InterruptedException {
    return stage.verdicts().await(s -> wanted.test(s.event()), limit).map(Sighting::event);
  }

  private boolean awaitBeats(String id, long count) throws InterruptedException {
    return Poll.until(patience.limit(), () -> beats(id) >= count);
  }

  private long beats(String id) throws InterruptedException {
    for (String observer : stage.nodesUp()) {
      Optional<ClientRow> row = stage.client(observer, id);
      if (row.isPresent()) {
        return row.get().beats();
      }
    }
    return 0;
  }

  /** Kills or stops a node, reports how that affected clients, and checks that all recovered. */
  private void breakNode(Step step, Action action, String node) throws InterruptedException {
    incarnationBefore = incarnation(node);
    List<String> homed = homedAt(node);
    long position = stage.verdicts().position();
    long at = stage.act(action, node);
    step.put("node", node);
    if (action == Action.HANG) {
      step.awaitNode(node, "UNREACHABLE", at);
    }
    step.awaitNode(node, "DEAD", at);
    step.awaitAlive(spared, at);
    step.put("clientsOfNode", homed.size());
    step.put("clientsSuspected", count(homed, "SUSPECT", position));
    long dead = count(spared, "DEAD", position);
    step.put("clientsDead", dead);
    step.check(dead == 0, dead + " healthy clients were declared DEAD");
  }

  /** Counts how many of these clients got a verdict from a position of the log on, on any node. */
  private long count(List<String> ids, String verdict, long position) {
    return stage.verdicts().since(position).stream()
        .map(Sighting::event)
        .filter(event -> event.kind().equals(CLIENT) && event.to().equals(verdict))
        .map(VerdictEvent::id)
        .distinct()
        .filter(Set.copyOf(ids)::contains)
        .count();
  }

  private void restartNode(Step step) throws IOException, InterruptedException {
    long at = stage.nowMillis();
    step.put("node", killed);
    stage.restartNode(killed);
    step.put("readyMs", stage.nowMillis() - at);
    awaitAllAlive(step, at);
  }

  private void resumeNode(Step step) throws InterruptedException {
    long position = stage.verdicts().position();
    long at = stage.act(Action.RESUME, stopped);
    step.put("node", stopped);
    step.awaitNode(stopped, "ALIVE", at);
    Predicate<NodesView.Row> isBack =
        row -> row.state().equals("ALIVE") && row.incarnation() > incarnationBefore;
    step.awaitViews(
        stopped + " ALIVE with a new incarnation", v -> v.row(stopped).filter(isBack).isPresent());
    step.put("incarnationBefore", incarnationBefore);
    step.put("incarnation", incarnation(stopped));
    step.put("healthyOnAllMs", stage.nowMillis() - at);
    long accused = falseDead(position).stream().filter(s -> s.observer().equals(stopped)).count();
    step.put("accusedByResumed", accused);
  }

  private void heal(Step step) throws InterruptedException {
    long at = stage.nowMillis();
    awaitAllAlive(step, at);
    // False verdicts from a returning node appear only after its old clients' grace period.
    if (step.failures.isEmpty()) {
      long now = stage.nowMillis();
      Predicate<Sighting> isLate = s -> s.event().atMillis() >= now;
      stage.verdicts().await(isLate.and(stage.health().isFalseDead()), patience.calm());
      step.awaitAlive(spared, at);
    }
    clientsLost = Step.countLost(stage, fleet);
    step.put("clientsLost", clientsLost);
  }

  private void leaveNode(Step step) throws InterruptedException {
    long at = stage.act(Action.LEAVE, killed);
    step.put("node", killed);
    step.awaitNode(killed, "LEFT", at);
    Optional<Integer> exit = stage.awaitExit(killed, patience.limit());
    step.put("exitMs", stage.nowMillis() - at);
    boolean ended = TERMINATED.contains(exit.orElse(-1));
    step.check(ended, killed + " did not end by itself; exit code " + exit.orElse(null));
    step.awaitAlive(spared, at);
  }

  private void awaitAllAlive(Step step, long sinceMillis) throws InterruptedException {
    int all = nodes.size();
    step.awaitViews(
        all + " nodes ALIVE and a usable view", v -> v.usable() && v.count("ALIVE") == all);
    step.awaitAlive(spared, sinceMillis);
  }

  private List<String> homedAt(String node) throws InterruptedException {
    for (String observer : stage.nodesUp()) {
      Map<String, ClientRow> rows = stage.clients(observer).orElse(null);
      if (rows != null) {
        return fleet.stream()
            .filter(id -> rows.containsKey(id) && rows.get(id).home().equals(node))
            .toList();
      }
    }
    return List.of();
  }

  /** Returns the highest incarnation known to any running node. */
  private long incarnation(String node) throws InterruptedException {
    long highest = 0;
    for (String observer : stage.nodesUp()) {
      Optional<NodesView.Row> row = stage.nodes(observer).flatMap(view -> view.row(node));
      highest = Math.max(highest, row.map(NodesView.Row::incarnation).orElse(0L));
    }
    return highest;
  }
}
