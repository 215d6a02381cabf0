package io.phial.demo;

import io.phial.demo.Faults.Fault;
import io.phial.demo.Faults.Kind;
import io.phial.demo.Faults.State;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The backend of the page's fault panel. It applies its faults to nodes and clients, ends them, and
 * keeps the score. Confined to the network's thread.
 */
final class FaultPanel {
  private static final long TICK_MILLIS = 200;
  private static final long RESTART_MILLIS = 4_000;

  final DemoCluster cluster;
  final LossyNetwork network;
  final Faults faults = new Faults();
  final Scoreboard scoreboard;
  final ShopClients clients;

  private final Executor signals;
  private final List<String> nodeIds;
  private final Map<String, ChildProcess> processes = new ConcurrentHashMap<>();
  private long verdictsRead;
  private boolean ready;

  /** The executor signals and starts processes, and must keep the order of its tasks. */
  FaultPanel(DemoCluster cluster, LossyNetwork network, Executor signals) {
    this.cluster = cluster;
    this.network = network;
    this.signals = signals;
    this.nodeIds = cluster.nodes().stream().map(DemoNode::id).toList();
    this.scoreboard = new Scoreboard(cluster.spec.interval());
    this.clients = new ShopClients(this);
  }

  /** Trucks retry at other nodes so often that they must wait until all nodes run. */
  void startAllButTrucks() {
    clients.all.values().stream()
        .filter(client -> !client.id.startsWith("trucks/"))
        .forEach(client -> client.become(State.RUNNING));
    network.every(TICK_MILLIS, this::onTick);
    network.every(RESTART_MILLIS, this::restartStorming);
  }

  /**
   * Starts the remaining clients and the first faults, and accepts more. All nodes must be ready.
   */
  void enable() {
    cluster.nodesUp().forEach(node -> processes.put(node.id(), node.process()));
    // A newcomer should see alerts without pressing anything, however late they open the page.
    Stream.of(new Fault(Kind.FAIL, ShopClients.JOB), new Fault(Kind.KILL, ShopClients.VICTIM))
        .filter(fault -> clients.has(fault.target()))
        .forEach(faults::addLasting);
    ready = true;
    apply();
  }

  /**
   * Starts a fault.
   *
   * @throws IllegalArgumentException if its target is unknown
   * @throws DemoException if it cannot start now
   */
  void inject(Fault fault) {
    if (!ready) {
      throw new DemoException("the nodes are still starting");
    }
    if (!nodeIds.contains(fault.target()) && !clients.has(fault.target())) {
      throw new IllegalArgumentException(
          "target must be a node, client or group of the demo, was " + fault.target());
    }
    faults.add(fault, System.currentTimeMillis());
    try {
      apply();
    } catch (DemoException noSocketsForAStorm) {
      heal(fault);
      throw noSocketsForAStorm;
    }
  }

  /** Ends a fault if it is active. */
  void heal(Fault fault) {
    faults.heal(fault);
    if (ready) {
      apply();
    }
  }

  /** Brings all nodes and clients into the state that the faults call for. */
  private void apply() {
    for (DemoNode node : cluster.nodes()) {
      signal(node.id(), faults.state(node.id()), () -> relaunch(node));
      clients.updateVisitors(node);
    }
    for (ShopClients.Client client : clients.all.values()) {
      State state = faults.state(client.id);
      boolean down = state != State.RUNNING || faults.has(Kind.CUT, client.id);
      scoreboard.setDown(client.id, down, System.currentTimeMillis());
      client.become(state);
    }
  }

  private ChildProcess relaunch(DemoNode node) throws IOException {
    cluster.launch(List.of(node), cluster.nodes());
    return node.process();
  }

  /** Brings a process into a state, starting it if necessary. Never blocks. */
  void signal(String id, State wanted, Callable<ChildProcess> start) {
    signals.execute(() -> {
      try {
        ChildProcess process = processes.get(id);
        if (process == null || !process.isRunning()) {
          if (wanted == State.RUNNING) {
            processes.put(id, start.call());
          }
        } else if (wanted == State.KILLED) {
          process.end(Duration.ZERO);
        } else if (wanted == State.FROZEN) {
          process.pause();
        } else if (process.isPaused()) {
          process.resume();
        }
      } catch (Exception e) {
        System.err.println("phial-demo: " + id + " is not " + wanted + ": " + e.getMessage());
      }
    });
  }

  private void restartStorming() {
    for (ShopClients.Client client : clients.all.values()) {
      if (faults.has(Kind.STORM, client.id) && faults.state(client.id) == State.RUNNING) {
        client.become(State.KILLED);
        client.become(State.RUNNING);
      }
    }
  }

  private void onTick() {
    // A verdict that arrives between these two calls is read twice, which has no effect.
    long position = cluster.verdicts().position();
    cluster.verdicts().since(verdictsRead).forEach(seen -> scoreboard.onVerdict(seen.event()));
    verdictsRead = position;
    if (cluster.nodesUp().isEmpty()) {
      scoreboard.suspendTimeouts();
    }
    if (faults.expire(System.currentTimeMillis())) {
      apply();
    }
  }

  /** Everything that the panel shows, including details of this client if it is known. */
  Map<String, Object> state(String clientId) {
    long nowMillis = System.currentTimeMillis();
    List<String> offered = new ArrayList<>(ShopClients.PROCESSES);
    offered.addAll(List.of("trucks/1", ShopClients.JOB, clientId));
    Map<String, Object> state = new LinkedHashMap<>();
    state.put("ready", ready);
    state.put("nodes", nodeIds);
    state.put("clients", offered.stream().distinct().filter(clients::has).toList());
    state.put("groups", ShopClients.GROUPS.stream().filter(clients::has).toList());
    state.put("job", ShopClients.JOB);
    state.put("loss", Faults.LOSSY.loss());
    state.put("visitors", ShopClients.VISITORS);
    state.put("faults", faults.rows(nowMillis));
    state.put("total", scoreboard.total(nowMillis));
    scoreboard.of(clientId, nowMillis).ifPresent(result -> state.put("client", result));
    return state;
  }
}
