package io.phial.chaos.sim;

import io.phial.chaos.scenario.Backend;
import io.phial.chaos.scenario.Playback;
import io.phial.chaos.scenario.Scenario;
import io.phial.chaos.scenario.Scenario.Clients;
import io.phial.chaos.scenario.Scenario.Step;
import io.phial.client.Phial;
import io.phial.core.member.MemberOptions;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a scenario in virtual time. There is no Hazelcast and no takeover: one shard on m1 judges
 * all clients, and shares the faults of that node.
 */
public final class SimBackend implements Backend {
  private static final long QUOTA_PERIOD_NANOS = 100 * World.MILLI;

  private final Scenario scenario;
  private final Consumer<String> notes;
  private final World world;
  private final Map<String, List<SimClient>> groups = new HashMap<>();
  private @Nullable SimIngress ingress;
  private @Nullable Playback log;

  /** Prepares a cluster. The notes say which faults have no effect here. */
  public SimBackend(Scenario scenario, long seed, Consumer<String> notes) {
    this.scenario = scenario;
    this.notes = notes;
    int zones = scenario.cluster().zones();
    world = new World(seed, MemberOptions.defaults(), Climate.LAN, zones, Narrator.silent());
  }

  @Override
  public void start(Playback log) {
    this.log = log;
    world.listen((observer, e) -> log.addState(observer.id, e.node().id(), e.to().name()));
    scenario.nodes().forEach(world::create);
    for (SimNode node : world.nodes()) {
      world.later(world.random().nextLong(World.SECOND), () -> boot(node));
    }
    scenario.clients().forEach(this::startClients);
  }

  /** True for m1 and for the node that has taken its address. */
  private boolean hasShard(SimNode node) {
    return node.info.gossip().equals(world.seeds().get(0));
  }

  private SimNode owner() {
    return world.nodes().stream().filter(this::hasShard).reduce((a, b) -> b).orElseThrow();
  }

  private void boot(SimNode node) {
    node.boot(world.wallSeconds());
    Playback verdicts = log;
    if (hasShard(node) && verdicts != null) {
      int life = node.life;
      SimIngress started =
          new SimIngress(
              world.time(),
              world.random().split(),
              ShardOptions.defaults(),
              (row, change) -> verdicts.addState(node.id, change.id(), change.to().name()));
      started.runWhile(() -> node.life == life && !node.isPaused());
      ingress = started;
    }
  }

  private void startClients(Clients group) {
    List<SimClient> clients = new ArrayList<>();
    for (String id : group.ids()) {
      Phial.Builder options =
          Phial.builder()
              .interval(Duration.ofNanos(nanos(group.interval())))
              .incarnation(1 + world.now() / World.MILLI)
              .random(world.random().split());
      // Clients have no faults of their own in the network, so they share the last index.
      SimClient client =
          new SimClient(2 * scenario.nodes().size(), id, options, world.time(), this::send);
      world.later(world.random().nextLong(World.SECOND), client::start);
      clients.add(client);
    }
    groups.put(group.name(), clients);
  }

  private void send(SimClient client, int port, int address, byte[] beat) {
    SimNode owner = owner();
    Consumer<byte[]> answer =
        data -> travel(owner.index, client.index, data, () -> client.receive(port, address, data));
    Runnable arrival =
        () -> {
          SimIngress current = ingress;
          if (owner.up && current != null) {
            owner.input(() -> current.onDatagram(0, beat, client.id, answer));
          }
        };
    travel(client.index, owner.index, beat, arrival);
  }

  private void travel(int from, int to, byte[] data, Runnable arrival) {
    long nanos = world.network().datagramNanos(from, to, data.length, world.now());
    if (nanos != Network.LOST) {
      world.later(nanos, arrival);
    }
  }

  @Override
  public double now() {
    return world.now() / 1e9;
  }

  @Override
  public void runUntil(double time) {
    world.run(Math.max(0, time - now()));
  }

  @Override
  public void inject(Step step) {
    for (SimNode node : List.copyOf(world.nodes())) {
      if (step.members().contains(node.id)) {
        inject(step, node, nanos(step.lasts()));
      }
    }
    for (Clients group : scenario.clients()) {
      List<SimClient> clients = groups.getOrDefault(group.name(), List.of());
      if (step.members().contains(group.name()) && step.fault() == Scenario.Kind.FREEZE) {
        clients.forEach(client -> client.pause(nanos(step.lasts())));
      } else if (step.members().contains(group.name())) {
        clients.forEach(SimClient::die);
        world.later(nanos(step.lasts()), () -> startClients(group));
      }
    }
  }

  private void inject(Step step, SimNode node, long nanos) {
    int self = node.index;
    // Links are cut by address, so the cut also applies to the successor of a replaced node.
    List<String> others =
        step.others().stream().flatMap(id -> Stream.of(id, Scenario.successor(id))).toList();
    IntPredicate isOther =
        i -> i < world.nodes().size() && others.contains(world.nodes().get(i).id);
    switch (step.fault()) {
      case KILL -> during(nanos, node::kill, () -> boot(node));
      case RESTART -> during(nanos, node::leave, () -> boot(node));
      case REPLACE ->
          during(
              nanos,
              node::kill,
              () -> boot(world.create(Scenario.successor(node.id), node.info.gossip())));
      case FREEZE -> pause(node, nanos);
      case PARTITION ->
          apply(
              nanos,
              (a, b, now) ->
                  (a == self && isOther.test(b)) || (b == self && isOther.test(a)) ? 1 : 0);
      case BLOCK -> apply(nanos, (from, to, now) -> from == self && isOther.test(to) ? 1 : 0);
      case LOSS -> apply(nanos, (from, to, now) -> to == self ? step.amount() : 0);
      case DELAY -> apply(nanos, LinkRule.delay(self, nanos(step.amount())));
      case THROTTLE -> {
        // Simulated work takes no time, so assume that the node uses up its quota in each period.
        long waitNanos = (long) (QUOTA_PERIOD_NANOS * Math.max(0, 1 - step.amount()));
        for (long at = 0; at < nanos; at += QUOTA_PERIOD_NANOS) {
          world.later(at, () -> pause(node, waitNanos));
        }
      }
      case CLOCK_JUMP, HANG_HAZELCAST ->
          notes.accept("  " + step.fault() + " " + node + " has no effect in the simulator");
    }
  }

  private void pause(SimNode node, long nanos) {
    int life = node.life;
    during(
        nanos,
        node::pause,
        () -> {
          if (node.life == life) {
            if (hasShard(node) && ingress != null) {
              // The worse order: the timer fires before the queued beats are read.
              ingress.shard().onTick(world.now());
            }
            node.resume();
          }
        });
  }

  private void apply(long nanos, LinkRule rule) {
    during(nanos, () -> world.network().add(rule), () -> world.network().remove(rule));
  }

  private void during(long nanos, Runnable begin, Runnable end) {
    begin.run();
    world.later(nanos, end);
  }

  @Override
  public long aliveClients(Clients group) {
    if (ingress == null || !owner().up) {
      return 0;
    }
    Shard shard = ingress.shard();
    return group.ids().stream()
        .mapToInt(shard::rowOf)
        .filter(row -> row != Shard.NONE && shard.verdict(row) == Verdict.ALIVE)
        .count();
  }

  private static long nanos(double seconds) {
    return (long) (seconds * World.SECOND);
  }
}
