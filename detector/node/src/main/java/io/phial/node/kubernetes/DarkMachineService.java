package io.phial.node.kubernetes;

import static io.phial.protocol.ClientIds.MACHINES;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.Verdict;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.kubernetes.DarkMachineRules;
import io.phial.core.kubernetes.DarkMachineRules.KubeletReachability;
import io.phial.core.record.ClientRecord;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.node.alert.HealthSurveyCollector;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.Json;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.events.StatusFeed;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.kubernetes.DarkMachineController.Agent;
import io.phial.node.kubernetes.MachineApi.Machine;
import io.phial.node.query.ClusterQueries;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link DarkMachineController} on threads of its own, and shows which machines it could
 * not protect. It watches only if {@code machines.account} is set. Thread-safe.
 */
public final class DarkMachineService implements HealthSurveyCollector.Machines {
  private static final String PROBE = "machine-probe";
  private static final String DECISION = "machine-decision";
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final long TICK_MILLIS = 250;
  private static final long IDLE_MILLIS = 15_000;
  private static final long NEW_MACHINE_MILLIS = 120_000;
  private static final long REFRESH_MILLIS = 30_000;

  record Decision(String node, String machine, @Nullable Condition action) {}

  private interface Task {
    void run() throws IOException;
  }

  private final Vertx vertx;
  private final NodeConfig config;
  private final NodeBus bus;
  private final ClusterQueries queries;
  private final StatusFeed feed;
  private final MembershipSource members;
  private final ReportSink reports;
  private final KubeletProbes probes = new KubeletProbes();
  private final Peers peers = new Peers();
  private final Map<String, String> problems = new ConcurrentHashMap<>();
  private final long startNanos = System.nanoTime();
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(2, new DefaultThreadFactory("phial-machines", true));
  private volatile @Nullable DarkMachineController controller;
  private volatile Map<String, Machine> machines = Map.of();
  private volatile long machinesAtMillis = -1;
  private @Nullable MachineApi api;
  private long position;
  private long dueAtMillis;
  private boolean wasDeciding;

  /** Creates the service without starting it. */
  public DarkMachineService(
      Vertx vertx,
      NodeConfig config,
      NodeBus bus,
      ClusterQueries queries,
      StatusFeed feed,
      MembershipSource members,
      ReportSink reports) {
    this.vertx = vertx;
    this.config = config;
    this.bus = bus;
    this.queries = queries;
    this.feed = feed;
    this.members = members;
    this.reports = reports;
  }

  /** Starts to watch. Call before the view store starts. */
  public void start() {
    if (config.auth().machineAccount().isEmpty()) {
      return;
    }
    bus.serve(
        PROBE,
        name ->
            vertx.executeBlocking(() -> Buffer.buffer(probeHere(name.toString()).name()), false));
    bus.listen(DECISION, body -> onDecision(Json.decode(body.getBytes(), Decision.class)));
    repeat(this::refresh, REFRESH_MILLIS, "cannot list the Kubernetes nodes");
    repeat(this::tick, TICK_MILLIS, "cannot look for lost machines");
  }

  /**
   * Says goodbye for a machine's agent if machines are no longer watched. Its own goodbye is lost
   * if it stops together with the nodes, as in an uninstall.
   */
  public void onRestored(ClientRecord record) {
    String id = record.spec().id();
    if (id.startsWith(MACHINES)
        && record.verdict() != Verdict.LEFT
        && config.auth().machineAccount().isEmpty()) {
      var goodbye = new Report.Goodbye(new Sender.Named(id), "machines are no longer watched");
      var _ = reports.request(goodbye);
    }
  }

  /** Stops, also in the middle of an action. */
  public void stop() {
    threads.shutdownNow();
  }

  /** Says what would keep this node from acting on a dark machine. */
  public List<String> problems() {
    return problems.entrySet().stream().map(one -> one.getKey() + ": " + one.getValue()).toList();
  }

  @Override
  public List<Condition> conditions() {
    return controller == null ? List.of() : controller.conditions();
  }

  @Override
  public boolean isRemoved(String id) {
    return machinesAtMillis >= 0
        && id.startsWith(MACHINES)
        && !machines.containsKey(id.substring(MACHINES.length()));
  }

  private void onDecision(Decision decision) {
    if (controller != null && !decision.node.equals(config.node().id())) {
      controller.onDecision(decision.machine, decision.action);
    }
  }

  private void repeat(Task task, long everyMillis, String problem) {
    Runnable guarded =
        () -> {
          try {
            task.run();
            problems.remove(problem);
          } catch (IOException | RuntimeException e) {
            problems.put(problem, e instanceof IOException ? "" + e.getMessage() : e.toString());
          }
        };
    var _ = threads.scheduleWithFixedDelay(guarded, 0, everyMillis, TimeUnit.MILLISECONDS);
  }

  private void refresh() throws IOException {
    if (api == null) {
      api = new MachineApi(KubernetesApi.inPod(), config.get(Settings.MACHINES_DRY_RUN));
      controller = new DarkMachineController(api, peers, this::uptimeMillis);
    }
    long askedAtMillis = uptimeMillis();
    machines = api.machines();
    machinesAtMillis = askedAtMillis;
    probes.refresh(machines.values().stream().map(Machine::kubelet).toList());
    show(
        "this node cannot connect to some kubelets, so it could not confirm that their machines are lost",
        (name, machine) -> !probes.couldReach(machine.kubelet()));
  }

  private void tick() {
    long knownAtMillis = machinesAtMillis;
    if (knownAtMillis < 0) {
      return;
    }
    boolean isDeciding = peers.isDeciding();
    if (hasNews() || isDeciding != wasDeciding) {
      dueAtMillis = 0;
    }
    wasDeciding = isDeciding;
    if (uptimeMillis() < dueAtMillis) {
      return;
    }
    ClientsResponse list =
        await(queries.clients(new ClientsQuery(null, ClientsQuery.LIMIT_MAX, "", false, MACHINES)));
    Map<String, Agent> agents = new HashMap<>();
    for (ClientJson row : list.clients()) {
      String name = row.id().substring(MACHINES.length());
      var agent = new Agent(Verdict.valueOf(row.verdict()), row.silenceMs(), row.intervalMs());
      if (machines.containsKey(name)) {
        agents.put(name, agent);
      } else if (isDeciding
          && agent.verdict() == Verdict.DEAD
          && uptimeMillis() - agent.silenceMillis() < knownAtMillis) {
        // An autoscaler removes machines without stopping their agents.
        peers.retire(name);
      }
    }
    boolean isComplete = !list.partial() && uptimeMillis() > DarkMachineRules.WINDOW_MILLIS;
    show(
        "some Kubernetes nodes have no agent, so Phial would not notice if they were lost",
        (name, machine) ->
            isDeciding
                && isComplete
                && (!agents.containsKey(name) || agents.get(name).verdict() == Verdict.LEFT));
    boolean isUndecided = controller.step(agents, list.partial(), machines.keySet());
    dueAtMillis = uptimeMillis() + (isUndecided && isDeciding ? 2 * TICK_MILLIS : IDLE_MILLIS);
  }

  /** Listing the agents scans all clients, so it waits for a reason. */
  private boolean hasNews() {
    long end = feed.position();
    StatusFeed.Changes page = feed.read(position, 1_000);
    position = Math.max(end, page.next());
    return page.next() < end
        || page.changes().stream()
            .filter(change -> change.id().startsWith(MACHINES))
            .anyMatch(change ->
                change.verdict().equals(Verdict.DEAD.name())
                    || controller.isSettled(change.id().substring(MACHINES.length())));
  }

  /** Leaves out machines that are down, or that may still be pulling the agent's image. */
  private void show(String problem, BiPredicate<String, Machine> isAffected) {
    List<String> names =
        machines.entrySet().stream()
            .filter(one -> one.getValue().readyMillis() > NEW_MACHINE_MILLIS)
            .filter(one -> isAffected.test(one.getKey(), one.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    String others = names.size() > 1 ? " and " + (names.size() - 1) + " more" : "";
    problems.compute(problem, (key, old) -> names.isEmpty() ? null : names.get(0) + others);
  }

  private KubeletReachability probeHere(String name) {
    Machine machine = machines.get(name);
    return machine == null ? KubeletReachability.UNKNOWN : probes.probe(machine.kubelet());
  }

  private long uptimeMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private static <T> T await(Future<T> future) {
    return future.toCompletionStage().toCompletableFuture().orTimeout(10, TimeUnit.SECONDS).join();
  }

  private final class Peers implements DarkMachineController.Peers {
    @Override
    public boolean isDeciding() {
      return members.all().majority()
          && !members.all().impaired()
          && queries.peers().stream().allMatch(peer -> peer.compareTo(config.node().id()) > 0);
    }

    @Override
    public List<KubeletReachability> probe(String machine) {
      List<Future<KubeletReachability>> answers = new ArrayList<>();
      for (String peer : queries.peers()) {
        answers.add(
            bus.request(peer, PROBE, Buffer.buffer(machine), TIMEOUT)
                .map(answer -> KubeletReachability.valueOf(answer.toString()))
                .otherwise(KubeletReachability.UNKNOWN));
      }
      answers.add(Future.succeededFuture(probeHere(machine)));
      return await(Future.all(answers)).list();
    }

    @Override
    public boolean isNode(String pod) {
      return members.all().members().stream().anyMatch(member -> member.node().id().equals(pod));
    }

    @Override
    public void retire(String machine) {
      var _ = reports.request(Report.Goodbye.retire(MACHINES + machine));
    }

    @Override
    public void announce(String machine, @Nullable Condition action) {
      bus.publish(
          DECISION, Buffer.buffer(Json.encode(new Decision(config.node().id(), machine, action))));
    }
  }
}
