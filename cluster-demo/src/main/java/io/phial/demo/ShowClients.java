package io.phial.demo;

import io.phial.client.Phial;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/**
 * The clients of the interactive demo: those of a small online shop. Confined to one event loop.
 */
final class ShowClients {
  /** The clients that are processes of their own. */
  static final List<String> PROCESSES = List.of("shop/web/1", "shop/web/2", "shop/web/3");

  static final int VISITORS = 500;
  static final String JOB = "jobs/backup";
  static final List<String> GROUPS = List.of("shop/web/", "shop/workers/", "trucks/", "sensors/");

  private static final int TRUCKS = 12;
  private static final int WORKERS = 6;
  private static final List<String> ROOMS = List.of("freezer", "warehouse", "dock", "office");

  private final FaultyNetwork network;
  private final ClusterSpec spec;
  private final Scoreboard scoreboard;
  private final Map<String, Future<? extends Breakable>> clients = new LinkedHashMap<>();
  private final Map<String, List<Future<EmbeddedClient>>> visitors = new HashMap<>();

  ShowClients(FaultyNetwork network, ClusterSpec spec, Scoreboard scoreboard) {
    this.network = network;
    this.spec = spec;
    this.scoreboard = scoreboard;
  }

  /** Opens the sockets of this many clients. They do not beat yet. */
  Future<Void> open(int count, DemoCluster cluster, Executor processes) {
    for (String id : PROCESSES.subList(0, Math.min(count, PROCESSES.size()))) {
      clients.put(
          id,
          relay(id, spec.link())
              .openForProcess()
              .map(
                  nodes ->
                      new BreakableProcess(
                          processes, id, null, () -> cluster.spawnUdpClient(id, nodes))));
    }
    for (int i = 1; i <= TRUCKS && clients.size() < count; i++) {
      add("trucks/" + i, ActiveFaults.LOSSY, "parcels=" + network.random().nextInt(5, 90));
    }
    for (int i = 1; i <= WORKERS && clients.size() < count; i++) {
      add("shop/workers/" + i, spec.link(), "queue=orders,version=2.4." + i % 2);
    }
    if (clients.size() < count) {
      Phial.Builder job = builder(JOB).interval(Duration.ofSeconds(5)).grace(Duration.ofSeconds(3));
      clients.put(
          JOB, new EmbeddedClient(network, relay(JOB, Link.PERFECT), job, "saved=42GB", 0).open());
    }
    for (int i = 0; clients.size() < count; i++) {
      String id = "sensors/" + ROOMS.get(i % ROOMS.size()) + "/" + (i / ROOMS.size() + 1);
      add(id, spec.link(), i < 20 ? "battery=" + network.random().nextInt(20, 100) + "%" : "");
    }
    // A job's deadline is a fixed timeout already.
    clients.keySet().stream().filter(id -> !id.equals(JOB)).forEach(scoreboard::add);
    return Future.all(List.copyOf(clients.values())).mapEmpty();
  }

  private void add(String id, Link link, String payload) {
    int node = clients.size() % spec.nodes();
    clients.put(
        id, new EmbeddedClient(network, relay(id, link), builder(id), payload, node).open());
  }

  private Phial.Builder builder(String id) {
    return Phial.builder().id(id).interval(spec.interval());
  }

  private ClientRelay relay(String id, Link link) {
    return new ClientRelay(
        network, id, link, () -> scoreboard.onBeat(id, System.currentTimeMillis()));
  }

  /** True if the target is one of these clients, or a group with at least one. */
  boolean has(String target) {
    return clients.containsKey(target)
        || (target.endsWith("/")
            && clients.keySet().stream().anyMatch(id -> id.startsWith(target)));
  }

  /** Trucks retry at other nodes so often that they must wait until all nodes run. */
  void startAllButTrucks() {
    clients.forEach(
        (id, client) -> {
          if (!id.startsWith("trucks/")) {
            client.result().become(Breakable.State.RUNNING);
          }
        });
  }

  /** Brings all clients into the state that the faults call for. */
  void applyFaults() {
    ActiveFaults faults = network.faults();
    clients.forEach(
        (id, client) -> {
          Breakable.State state = faults.state(id);
          boolean down = state != Breakable.State.RUNNING || faults.has(Fault.Kind.CUT, id);
          scoreboard.setDown(id, down, System.currentTimeMillis());
          client.result().become(state);
        });
    for (DemoNode node : network.nodes()) {
      if (faults.has(Fault.Kind.STORM, node.id())) {
        visitors
            .computeIfAbsent(node.id(), id -> openVisitors(node))
            .forEach(visitor -> visitor.onSuccess(v -> v.become(Breakable.State.RUNNING)));
      } else {
        visitors
            .getOrDefault(node.id(), List.of())
            .forEach(v -> v.onSuccess(EmbeddedClient::leave));
      }
    }
  }

  private List<Future<EmbeddedClient>> openVisitors(DemoNode node) {
    int index = network.nodes().indexOf(node);
    return IntStream.rangeClosed(1, VISITORS)
        .mapToObj(i -> "visitors/" + node.id() + "/" + i)
        .map(
            id ->
                new EmbeddedClient(network, relay(id, Link.PERFECT), builder(id), "", index).open())
        .toList();
  }

  /** Restarts the running clients that are in a storm. */
  void restartStorming() {
    ActiveFaults faults = network.faults();
    clients.forEach(
        (id, client) -> {
          if (faults.has(Fault.Kind.STORM, id) && faults.state(id) == Breakable.State.RUNNING) {
            client.result().become(Breakable.State.KILLED);
            client.result().become(Breakable.State.RUNNING);
          }
        });
  }
}
