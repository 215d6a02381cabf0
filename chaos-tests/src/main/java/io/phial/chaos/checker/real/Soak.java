package io.phial.chaos.checker.real;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.checker.BrokerFault;
import io.phial.chaos.checker.Checker;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.MqttDevices;
import io.phial.chaos.checker.NodeFault.Kind;
import io.phial.chaos.checker.Notification;
import io.phial.chaos.checker.Operator;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Script;
import io.phial.harness.Cluster;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Plays rounds of the checker on the same nodes. After each, an operator forgets all that it has
 * left, so the nodes must be back where they were. All methods block.
 */
final class Soak implements AutoCloseable {
  static final int NODES = 3;

  private static final long STORIES_MILLIS = 120_000;
  private static final long GAP_MILLIS = 500;
  private static final long FREEZE_MILLIS = 40_000;
  private static final int ROUNDS_PER_BROKER_FAULT = 4;

  private static final Duration CALM_LIMIT = Duration.ofMinutes(5);

  /** A chat's messages are 30 s apart, and none may reach the next round. */
  private static final long LAST_MESSAGE_MILLIS = 35_000;

  private static final int CALLS_AT_ONCE = 16;

  /**
   * The retentions are just long enough for the checker to see a whole round. A node with an empty
   * disk fetches the history in no order of time, so the events of three storms must fit.
   */
  private static final List<String> SETTINGS =
      List.of("clients.dead-retention=6m", "history.retention=10m", "events.capacity=32768");

  final List<String> findings = new CopyOnWriteArrayList<>();
  final List<String> gaps = new CopyOnWriteArrayList<>();

  private final Cluster cluster;
  private final Path directory;
  private final Path agentJar;
  private final Path tokenFile;
  private final String host;
  private final PrintWriter out;
  private final ReceiverServer receivers;
  private final @Nullable Mosquitto broker;
  private final NodeProcesses nodes;
  private final ResourceCurves curves = new ResourceCurves();
  private volatile Consumer<String> output = line -> {};
  private volatile int round;

  Soak(Cluster cluster, Path directory, Path agentJar, PrintWriter out) throws IOException {
    this.cluster = cluster;
    this.agentJar = agentJar;
    this.directory = directory;
    this.out = out;
    tokenFile = directory.resolve("clients.token");
    host = CheckCommand.ownAddress(cluster);
    receivers = new ReceiverServer(host, new History(false));
    List<String> settings = new ArrayList<>(SETTINGS);
    settings.addAll(receivers.nodeSettings(directory));
    if (Files.isExecutable(Mosquitto.PROGRAM)) {
      broker = new Mosquitto(cluster, host, directory, gaps::add);
      settings.addAll(broker.nodeSettings());
    } else {
      broker = null;
      out.println(
          "Leaving out the broker and its devices, because there is no " + Mosquitto.PROGRAM);
    }
    nodes = new NodeProcesses(cluster, directory, null, settings);
  }

  /** Plays until the time is up or the cluster has failed, and at least one round. */
  void play(long seed, Duration duration, Set<Kind> kinds)
      throws IOException, InterruptedException {
    nodes.protect();
    Files.writeString(tokenFile, nodes.token("processes"));
    if (broker != null) {
      broker.start();
    }
    if (!nodes.start(line -> output.accept(line))) {
      throw new IOException("the nodes did not form a cluster");
    }
    if (broker != null) {
      // Nodes that have just connected to it are blind to clients that they have never heard.
      Thread.sleep(MqttDevices.RETURN_MILLIS);
    }
    long startNanos = System.nanoTime();
    try (WebUiReader reader =
        new WebUiReader(nodes.all().get(0), nodes.token("reader"), this::onFinding)) {
      for (int next = 1; next == 1 || System.nanoTime() - startNanos < duration.toNanos(); next++) {
        if (!nodes.awaitWhole(nodes.regular())) {
          throw new IOException("the cluster is not whole");
        }
        round = next;
        out.println("\nround " + round);
        attempt(() -> playRound(plan(seed, kinds)));
        if (reader.takeAnswers() == 0) {
          onFinding("the page's reader got no answer");
        }
        attempt(this::cleanUp);
        attempt(() -> {
          out.println(curves.measure((System.nanoTime() - startNanos) / 60e9, nodes));
          Files.writeString(directory.resolve("soak.svg"), curves.svg());
        });
      }
    } catch (IOException e) {
      onFinding("the soak could not go on: " + e.getMessage());
    }
    curves.judge(findings::add, gaps::add);
  }

  private void attempt(ProcessBackend.Chore step) throws InterruptedException {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      onFinding("a step failed: " + e);
      e.printStackTrace(out);
    }
  }

  private void onFinding(String text) {
    findings.add("round " + round + ": " + text);
    out.println("finding: round " + round + ": " + text);
  }

  private void onGap(String why) {
    gaps.add("round " + round + ": " + why);
    out.println("not checked: round " + round + ": " + why);
  }

  private Plan plan(long seed, Set<Kind> kinds) {
    Set<BrokerFault> ofBroker =
        round % ROUNDS_PER_BROKER_FAULT == 0 ? Set.of(BrokerFault.values()) : Set.of();
    var faults = new Plan.Faults(kinds, ofBroker, 2 + round % (Plan.OVERLAP_MAX - 1));
    return new Plan(
        seed * 1_000 + round, STORIES_MILLIS, NODES, faults, Plan.Clients.all(GAP_MILLIS));
  }

  private void playRound(Plan plan) throws IOException, InterruptedException {
    History history = new History(false);
    if (round > 1) {
      history.followFaults();
    }
    try (AgentProcess steady = startAgent("steady");
        AgentProcess thawed = startAgent("thawed");
        AgentProcess frozen = startAgent("frozen");
        ProcessBackend backend = new ProcessBackend(nodes, broker, history, out)) {
      List<AgentProcess> agents = List.of(steady, thawed, frozen);
      for (AgentProcess agent : agents) {
        agent.expect("ALIVE", this::onFinding);
      }
      backend.serveSites(host);
      output = backend::onOutput;
      receivers.time(backend::nowMillis);
      receivers.use(history);
      long freezeMillis =
          new SplittableRandom(plan.seed()).nextLong(20_000, STORIES_MILLIS - FREEZE_MILLIS);
      backend.later(freezeMillis, () -> thawed.freeze(backend));
      backend.later(freezeMillis + FREEZE_MILLIS, () -> thawed.thaw(backend));
      backend.later(STORIES_MILLIS - freezeMillis, () -> frozen.freeze(backend));
      backend.playOnRunningNodes(Script.of(plan).asRound("r" + round), 0);
      check(history, agents);
      receivers.use(new History(false));
      // The clients stop soon, which is no news.
      call("PUT", "/v1/mutes/ID?for=1h", List.of("*"));
      // A storm leaves larger tables and files behind, so each measurement must follow one. During
      // the faults, its events would displace those that the checker reads.
      var storm = new RegistrationStorm(nodes, history, "storm" + round + "/");
      out.println(storm.play(cluster, tokenFile, this::onFinding));
    }
  }

  /** The operator's prefix is muted, so the checker's receivers hear nothing of the agents. */
  private AgentProcess startAgent(String name) throws IOException {
    String id = Operator.PREFIX + "agent-" + name + round;
    return new AgentProcess(cluster, nodes, agentJar, tokenFile, id);
  }

  private void check(History history, List<AgentProcess> agents)
      throws IOException, InterruptedException {
    Result result = Checker.check(history);
    out.println(result.details() + result.findings().size() + " findings of the checker");
    result.findings().forEach(finding -> onFinding(finding.toString()));
    result.gaps().forEach(this::onGap);
    List<String> report =
        new ArrayList<>(
            List.of(result.details(), result.summary(), result.messages(), result.traces()));
    for (AgentProcess agent : agents) {
      agent.check(history, this::onFinding);
      report.add(agent.trace(history));
    }
    Files.write(directory.resolve("round-" + round + ".txt"), report);
  }

  private void cleanUp() throws IOException, InterruptedException {
    Member node = nodes.all().get(0);
    if (!Poll.until(CALM_LIMIT, this::forgetAll)) {
      onFinding("clients or alerts stay after all was forgotten: " + nodes.get(node, "/v1/alerts"));
    }
    // This also drops the services' removals. Nodes keep those for days, which would hide a leak.
    // That storm's clients have outlasted their retention already.
    nodes.administer(node, "DELETE", "/v1/admin/prefixes/storm" + (round - 2) + "/");
    Thread.sleep(LAST_MESSAGE_MILLIS);
    call("DELETE", "/v1/mutes/ID", ids(nodes.ask(node, "/v1/mutes").path("mutes")));
  }

  /** Returns whether nothing was left. */
  private boolean forgetAll() throws InterruptedException {
    Member node = nodes.all().get(0);
    try {
      List<String> ids = ids(nodes.ask(node, "/v1/expectations").path("expectations"));
      for (JsonNode client : nodes.ask(node, "/v1/clients?limit=10000").path("clients")) {
        if (!client.path("verdict").asText().equals("LEFT")) {
          ids.add(client.path("id").asText());
        }
      }
      // A node may have lost the client of an alert.
      JsonNode answer = nodes.ask(node, "/v1/alerts");
      for (JsonNode alert : answer.path("alerts")) {
        if (alert.path("kind").asText().matches("CLIENT|MANY")) {
          String subject = alert.path("subject").asText();
          ids.add(subject.isEmpty() ? "*" : subject);
        }
      }
      call("DELETE", "/v1/expectations/ID", ids);
      // A service that has announced a long silence is ALIVE, so only a goodbye ends it.
      call("DELETE", "/v1/clients/ID/beat", ids);
      Thread.sleep(1_000);
      // The next round does not wait ten minutes for such a problem to end.
      return ids.isEmpty()
          && ReceiverServer.listed(answer, 0).stream().allMatch(Notification::isAboutThePast);
    } catch (IOException e) {
      return false;
    }
  }

  private static List<String> ids(JsonNode rows) {
    List<String> ids = new ArrayList<>();
    rows.forEach(row -> ids.add(row.path("id").asText()));
    return ids;
  }

  /** Ignores the answers. A change that has failed shows in the next list, or in the next round. */
  private void call(String method, String path, List<String> ids) {
    for (int first = 0; first < ids.size(); first += CALLS_AT_ONCE) {
      ids.subList(first, Math.min(ids.size(), first + CALLS_AT_ONCE)).stream()
          .map(id ->
              nodes.send(
                  nodes.all().get(0),
                  method,
                  path.replace("ID", URLEncoder.encode(id, StandardCharsets.UTF_8))))
          .map(answer -> answer.orTimeout(15, TimeUnit.SECONDS).exceptionally(failure -> null))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  @Override
  public void close() {
    receivers.close();
    if (broker != null) {
      broker.close();
    }
  }
}
