package io.phial.demo;

import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Applies the page's faults to nodes and clients, and ends them. Confined to one event loop. */
final class FaultInjector implements DemoServer.Controls {
  private static final long TICK_MILLIS = 200;
  private static final long RESTART_MILLIS = 4_000;

  private final FaultyNetwork network;
  private final DemoCluster cluster;
  private final Executor processes;
  private final Scoreboard scoreboard;
  private final ShowClients clients;
  private final Map<String, Breakable> nodes = new LinkedHashMap<>();
  private long verdictsRead;

  FaultInjector(FaultyNetwork network, DemoCluster cluster, ClusterSpec spec, Executor processes) {
    this.network = network;
    this.cluster = cluster;
    this.processes = processes;
    this.scoreboard = new Scoreboard(spec.interval());
    this.clients = new ShowClients(network, spec, scoreboard);
  }

  Future<Void> openClients(int count) {
    return clients.open(count, cluster, processes);
  }

  void startClients() {
    clients.startAllButTrucks();
    network.vertx().setPeriodic(TICK_MILLIS, timer -> onTick());
    network.vertx().setPeriodic(RESTART_MILLIS, timer -> clients.restartStorming());
  }

  /** Starts the remaining clients and accepts faults from now on. All nodes must be ready. */
  void enable() {
    for (DemoNode node : network.nodes()) {
      nodes.put(
          node.id(),
          new BreakableProcess(processes, node.id(), node.process(), () -> cluster.respawn(node)));
    }
    clients.applyFaults();
  }

  @Override
  public void inject(Fault fault) {
    if (nodes.isEmpty()) {
      throw new DemoException("the nodes are still starting");
    }
    if (!nodes.containsKey(fault.target()) && !clients.has(fault.target())) {
      throw new IllegalArgumentException(
          "target must be a node, client or group of the demo, was " + fault.target());
    }
    network.faults().add(fault, System.currentTimeMillis());
    apply();
  }

  @Override
  public void heal(Fault fault) {
    network.faults().heal(fault);
    apply();
  }

  private void apply() {
    if (!nodes.isEmpty()) {
      nodes.forEach((id, node) -> node.become(network.faults().state(id)));
      clients.applyFaults();
    }
  }

  private void onTick() {
    // A verdict that arrives between these two calls is read twice, which has no effect.
    long position = cluster.verdicts().position();
    cluster.verdicts().since(verdictsRead).forEach(seen -> scoreboard.onVerdict(seen.event()));
    verdictsRead = position;
    if (network.nodes().stream().noneMatch(DemoNode::isUp)) {
      scoreboard.suspendTimeouts();
    }
    if (network.faults().expire(System.currentTimeMillis())) {
      apply();
    }
  }

  @Override
  public Map<String, Object> state(String clientId) {
    long nowMillis = System.currentTimeMillis();
    Map<String, Object> state = new LinkedHashMap<>();
    state.put("ready", !nodes.isEmpty());
    state.put("nodes", network.nodes().stream().map(DemoNode::id).toList());
    state.put(
        "clients",
        Stream.concat(
                ShowClients.PROCESSES.stream(), Stream.of("trucks/1", ShowClients.JOB, clientId))
            .distinct()
            .filter(clients::has)
            .toList());
    state.put("groups", ShowClients.GROUPS.stream().filter(clients::has).toList());
    state.put("loss", ActiveFaults.LOSSY.loss());
    state.put("visitors", ShowClients.VISITORS);
    state.put("faults", network.faults().rows(nowMillis));
    state.put("total", scoreboard.total(nowMillis));
    scoreboard.of(clientId, nowMillis).ifPresent(result -> state.put("client", result));
    return state;
  }
}
