package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Runs the tour against real processes. */
final class LiveStage implements Stage {
  /** Independent of the fleet's interval, so the tour's pause fits in the grace period. */
  private static final Duration UDP_INTERVAL = Duration.ofSeconds(1);

  private static final Duration SEED_INTERVAL = Duration.ofMillis(500);

  private final DemoCluster cluster;
  private final int fleetSize;
  private final Map<String, DemoClient> clients = new HashMap<>();

  LiveStage(DemoCluster cluster, int fleetSize) {
    this.cluster = cluster;
    this.fleetSize = fleetSize;
  }

  @Override
  public List<String> nodesUp() {
    return cluster.nodesUp().stream().map(DemoNode::id).toList();
  }

  @Override
  public void startNodes() throws IOException, InterruptedException {
    cluster.start();
  }

  @Override
  public List<String> startFleet() throws IOException {
    return cluster.startFleet(fleetSize - fleetSize / 2, fleetSize / 2).ids();
  }

  @Override
  public Map<Role, String> startClients(String seedNode) throws IOException, InterruptedException {
    Map<Role, DemoClient> started = new EnumMap<>(Role.class);
    started.put(Role.UDP_KILLED, cluster.startUdpClient("tour-killed", UDP_INTERVAL));
    started.put(Role.UDP_PAUSED, cluster.startUdpClient("tour-paused", UDP_INTERVAL));
    for (Role role : List.of(Role.SEED_KILLED, Role.SEED_HUNG, Role.SEED_SPARED)) {
      started.put(role, cluster.startSeedClient(cluster.node(seedNode), SEED_INTERVAL));
    }
    Map<Role, String> ids = new EnumMap<>(Role.class);
    for (Map.Entry<Role, DemoClient> client : started.entrySet()) {
      ids.put(client.getKey(), client.getValue().id());
      clients.put(client.getValue().id(), client.getValue());
    }
    return ids;
  }

  @Override
  public VerdictLog verdicts() {
    return cluster.verdicts();
  }

  @Override
  public HealthBook health() {
    return cluster.health();
  }

  @Override
  public Optional<NodesView> nodes(String observer) throws InterruptedException {
    return cluster.node(observer).api().nodes();
  }

  @Override
  public Optional<Map<String, ClientRow>> clients(String observer) throws InterruptedException {
    return cluster.node(observer).api().clients();
  }

  @Override
  public Optional<ClientRow> client(String observer, String id) throws InterruptedException {
    return cluster.node(observer).api().client(id);
  }

  @Override
  public long act(Action action, String id) throws InterruptedException {
    DemoClient client = clients.get(id);
    return switch (action) {
      case KILL -> client == null ? cluster.kill(cluster.node(id)) : cluster.kill(client);
      case HANG -> client == null ? cluster.pause(cluster.node(id)) : cluster.hang(client);
      case PAUSE -> cluster.pause(Objects.requireNonNull(client, id));
      case RESUME -> client == null ? cluster.resume(cluster.node(id)) : cluster.resume(client);
      case LEAVE -> cluster.leave(cluster.node(id));
    };
  }

  @Override
  public Optional<Integer> awaitExit(String id, Duration limit) throws InterruptedException {
    ChildProcess process = cluster.node(id).process();
    return process.awaitExit(limit) ? Optional.ofNullable(process.exitCode()) : Optional.empty();
  }

  @Override
  public void restartNode(String id) throws IOException, InterruptedException {
    cluster.restart(cluster.node(id));
  }

  @Override
  public long oddLines() {
    return cluster.nodes().stream().mapToLong(node -> node.oddLines.get()).sum();
  }

  @Override
  public Map<String, Long> datagrams() {
    return cluster.datagrams();
  }

  @Override
  public long nowMillis() {
    return System.currentTimeMillis();
  }
}
