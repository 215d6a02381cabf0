package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.chaos.simulator.Scheduler.nanos;

import io.phial.Verdict;
import io.phial.chaos.scenario.Backend;
import io.phial.chaos.scenario.Playback;
import io.phial.chaos.scenario.Scenario;
import io.phial.chaos.scenario.Scenario.Clients;
import io.phial.chaos.scenario.Scenario.Step;
import io.phial.chaos.simulator.Network.Host;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.client.Phial;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictSink;
import io.phial.membership.gossip.GossipOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a scenario in virtual time. There is no Hazelcast and no takeover: one shard on m1 judges
 * all clients, and shares the faults of that node.
 */
public final class SimBackend implements Backend {
  private static final long QUOTA_PERIOD_NANOS = 100 * MILLI;

  private final Scenario scenario;
  private final Consumer<String> notes;
  private final SimCluster cluster;
  private final Scheduler time;
  private final Map<String, List<SimClient>> groups = new HashMap<>();

  /** Clients have no network faults of their own, so they share a host. */
  private final Host clientHost = new Host(-1);

  private @Nullable SimIngress ingress;
  private @Nullable Playback log;

  /** Prepares a cluster. The notes say which faults have no effect here. */
  public SimBackend(Scenario scenario, long seed, Consumer<String> notes) {
    this.scenario = scenario;
    this.notes = notes;
    int zones = scenario.cluster().zones();
    cluster = new SimCluster(seed, GossipOptions.defaults(), Network.Profile.LAN, zones);
    time = cluster.time;
  }

  @Override
  public void start(Playback log) {
    this.log = log;
    cluster.listeners.add(
        v -> log.addState(v.observer().id, v.subject().id, v.event().to().name()));
    scenario.nodes().forEach(cluster::add);
    cluster.nodes.forEach(node -> time.later(cluster.random.nextLong(SECOND), () -> boot(node)));
    scenario.clients().forEach(this::startClients);
  }

  /** Returns m1, or the node that has taken its address. */
  private SimNode owner() {
    return cluster.at(cluster.seeds.get(0));
  }

  private void boot(SimNode node) {
    node.start();
    Playback verdicts = log;
    if (node == owner() && verdicts != null) {
      int process = node.generation;
      VerdictSink sink = (row, v) -> verdicts.addState(node.id, v.id(), v.to().name());
      ingress = new SimIngress(time, cluster.random.split(), ShardOptions.defaults(), sink);
      ingress.isRunning = () -> node.generation == process && !node.isPaused();
    }
  }

  private void startClients(Clients group) {
    List<SimClient> clients = new ArrayList<>();
    for (String id : group.ids()) {
      Phial.Builder options =
          Phial.builder()
              .interval(Duration.ofNanos(nanos(group.interval())))
              .incarnation(1 + time.now() / MILLI)
              .random(cluster.random.split());
      SimClient client = new SimClient(clientHost, id, options, time, this::send);
      time.later(cluster.random.nextLong(SECOND), client::start);
      clients.add(client);
    }
    groups.put(group.name(), clients);
  }

  private void send(SimClient.Datagram beat) {
    SimNode owner = owner();
    Network network = cluster.network;
    Consumer<byte[]> answer =
        data -> network.datagram(owner, clientHost, data.length, () -> beat.reply().accept(data));
    Runnable arrival =
        () -> {
          SimIngress current = ingress;
          if (owner.up && current != null) {
            owner.input(() -> current.onDatagram(0, beat.data(), beat.sender(), answer));
          }
        };
    network.datagram(clientHost, owner, beat.data().length, arrival);
  }

  @Override
  public double now() {
    return time.now() / 1e9;
  }

  @Override
  public void runUntil(double seconds) {
    time.run(Math.max(0, seconds - now()));
  }

  @Override
  public void inject(Step step) {
    for (SimNode node : List.copyOf(cluster.nodes)) {
      if (step.members().contains(node.id)) {
        inject(step, node, nanos(step.lasts()));
      }
    }
    for (Clients group : scenario.clients()) {
      List<SimClient> clients = groups.getOrDefault(group.name(), List.of());
      if (step.members().contains(group.name()) && step.fault() == Scenario.Kind.FREEZE) {
        clients.forEach(client -> client.pause(nanos(step.lasts())));
      } else if (step.members().contains(group.name())) {
        clients.forEach(SimClient::kill);
        time.later(nanos(step.lasts()), () -> startClients(group));
      }
    }
  }

  private void inject(Step step, SimNode node, long nanos) {
    // Links are cut by address, so the cut also applies to the successor of a replaced node.
    List<String> others =
        step.others().stream().flatMap(id -> Stream.of(id, Scenario.successor(id))).toList();
    BiPredicate<Host, Host> outbound =
        (from, to) -> from == node && to instanceof SimNode other && others.contains(other.id);
    switch (step.fault()) {
      case KILL -> during(nanos, node::kill, () -> boot(node));
      case RESTART -> during(nanos, node::leave, () -> boot(node));
      case REPLACE -> {
        String id = Scenario.successor(node.id);
        during(nanos, node::kill, () -> boot(cluster.add(id, node.info.gossip())));
      }
      case FREEZE -> pause(node, nanos);
      case PARTITION -> apply(nanos, Rule.cut(outbound.or((from, to) -> outbound.test(to, from))));
      case BLOCK -> apply(nanos, Rule.cut(outbound));
      case LOSS -> apply(nanos, Rule.loss(step.amount(), (from, to) -> to == node));
      case DELAY ->
          apply(nanos, new Rule((a, b) -> a == node || b == node, 0, nanos(step.amount()), false));
      case THROTTLE -> {
        // Simulated work takes no time, so assume that the node uses up its quota in each period.
        long waitNanos = (long) (QUOTA_PERIOD_NANOS * Math.max(0, 1 - step.amount()));
        for (long at = 0; at < nanos; at += QUOTA_PERIOD_NANOS) {
          time.later(at, () -> pause(node, waitNanos));
        }
      }
      case CLOCK_JUMP, HANG_HAZELCAST ->
          notes.accept("  " + step.fault() + " " + node + " has no effect in the simulator");
    }
  }

  private void pause(SimNode node, long nanos) {
    int process = node.generation;
    time.later(
        nanos,
        () -> {
          if (node.generation == process && node == owner() && ingress != null) {
            // The worse order: the timer fires before the queued beats are read.
            ingress.shard.onTick(time.now());
          }
        });
    node.pause(nanos);
  }

  private void apply(long nanos, Rule rule) {
    List<Rule> rules = cluster.network.rules;
    during(nanos, () -> rules.add(rule), () -> rules.remove(rule));
  }

  private void during(long nanos, Runnable begin, Runnable end) {
    begin.run();
    time.later(nanos, end);
  }

  @Override
  public long aliveClients(Clients group) {
    if (ingress == null || !owner().up) {
      return 0;
    }
    Shard shard = ingress.shard;
    return group.ids().stream()
        .mapToInt(shard::rowOf)
        .filter(row -> row != Shard.NONE && shard.verdict(row) == Verdict.ALIVE)
        .count();
  }
}
