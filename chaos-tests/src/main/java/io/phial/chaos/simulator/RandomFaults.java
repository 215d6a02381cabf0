package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.SUSPECT;

import io.phial.chaos.simulator.Network.Host;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.chaos.simulator.SimCluster.Verdict;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Injects random faults that leave a majority of the nodes healthy. Regression tests replay seeds,
 * so keep the order of the random draws.
 */
final class RandomFaults {
  /**
   * An active fault.
   *
   * @param crash true if it only removes nodes, which the others must detect while it lasts
   * @param impaired the nodes that may be declared DEAD because of it
   */
  record Fault(String text, boolean crash, List<SimNode> impaired, Runnable heal) {}

  private final SimCluster cluster;
  private final Invariants invariants;
  private final SplittableRandom random;
  private final SplittableRandom firewalls;
  private int newcomers;

  RandomFaults(SimCluster cluster, Invariants invariants, long seed) {
    this.cluster = cluster;
    this.invariants = invariants;
    random = cluster.random.split();
    firewalls = new SplittableRandom(~seed);
  }

  /**
   * Starts a fault.
   *
   * @param alone true if no other fault is active; a short pause must then evict no node
   */
  Fault start(boolean alone) {
    Optional<Fault> drawn = Optional.empty();
    for (int tries = 0; tries < 20 && drawn.isEmpty(); tries++) {
      drawn = tryStart(alone);
    }
    Fault fault = drawn.orElseGet(this::lossEverywhere);
    fault.impaired.forEach(SimNode::impair);
    invariants.onFault(fault.text, fault.crash, true);
    return fault;
  }

  void end(Fault fault) {
    fault.heal.run();
    fault.impaired.forEach(SimNode::repair);
    invariants.onFault(fault.text, fault.crash, false);
  }

  /** Returns nothing if the drawn fault does not suit the state of the cluster. */
  private Optional<Fault> tryStart(boolean alone) {
    return switch (random.nextInt(18)) {
      case 0 -> pick(0).map(victim -> shortPause(victim, alone));
      case 1 -> pick(1).map(this::hang);
      case 2 -> pick(1).map(victim -> kill(List.of(victim)));
      case 3 -> pick(2).map(first -> kill(Stream.of(first, anyHealthy()).distinct().toList()));
      case 4 -> pick(1).map(this::powerLoss);
      case 5 -> pick(1).filter(victim -> newcomers < 3).map(this::addressReuse);
      case 6 -> random.nextInt(3) == 0 ? Optional.of(restartAll()) : Optional.empty();
      case 7 -> partition(true);
      case 8 -> partition(false);
      case 9 ->
          pick(0).flatMap(from -> pick(0).filter(to -> to != from).map(to -> block(from, to)));
      case 10 -> flipFlop();
      case 11 -> Optional.of(lossEverywhere());
      case 12 -> lossAtOneNode(random.nextBoolean() ? 60 : 80, false);
      case 13 -> lossAtOneNode(80, true);
      case 14 -> starvation();
      case 15 -> clockJump();
      case 16 -> pick(1).map(this::leave);
      default -> pick(2).filter(n -> healthy().size() >= 7).map(n -> hangAndKillAccuser());
    };
  }

  /** Picks a healthy node, unless losing this many would break the majority. */
  private Optional<SimNode> pick(int lost) {
    long majority = cluster.nodes.stream().filter(node -> !node.left).count() / 2 + 1;
    return healthy().size() - lost < majority ? Optional.empty() : Optional.of(anyHealthy());
  }

  private List<SimNode> healthy() {
    return cluster.nodes.stream().filter(SimNode::isHealthy).toList();
  }

  private SimNode anyHealthy() {
    return sample(1).get(0);
  }

  private List<SimNode> sample(int count) {
    List<SimNode> rest = new ArrayList<>(healthy());
    return Stream.generate(() -> rest.remove(random.nextInt(rest.size()))).limit(count).toList();
  }

  private Fault shortPause(SimNode victim, boolean alone) {
    double seconds = 0.5 + 3.5 * random.nextDouble();
    victim.pause(Scheduler.nanos(seconds));
    String text = String.format(Locale.ROOT, "pause of %.1f s of %s", seconds, victim);
    return new Fault(text, false, alone ? List.of() : List.of(victim), () -> {});
  }

  private Fault hang(SimNode victim) {
    int process = victim.generation;
    victim.pause();
    invariants.expectDead(victim);
    return new Fault("hang of " + victim, true, List.of(victim), () -> victim.resume(process));
  }

  private Fault hangAndKillAccuser() {
    SimNode hung = anyHealthy();
    Fault hang = hang(hung);
    List<SimNode> killed = new ArrayList<>();
    Consumer<Verdict> killer =
        verdict -> {
          SimNode accuser = verdict.observer();
          boolean accuses = verdict.subject() == hung && verdict.is(SUSPECT);
          if (accuses && killed.isEmpty() && accuser.isHealthy()) {
            killed.add(accuser);
            accuser.impair();
            cluster.time.later(random.nextLong(20 * MILLI), () -> crash(accuser));
          }
        };
    cluster.listeners.add(killer);
    Runnable heal =
        () -> {
          cluster.listeners.remove(killer);
          hang.heal.run();
          restart(killed, 0);
          killed.forEach(SimNode::repair);
        };
    return new Fault(hang.text + ", the first to accuse it dies", true, hang.impaired, heal);
  }

  private void crash(SimNode victim) {
    if (victim.up) {
      victim.kill();
      invariants.expectDead(victim);
    }
  }

  private void restart(List<SimNode> nodes, long clockBehindSeconds) {
    for (SimNode node : nodes) {
      if (!node.up) {
        node.start(cluster.wallSeconds() - clockBehindSeconds);
      }
    }
  }

  private Fault kill(List<SimNode> victims) {
    long clockBehindSeconds = random.nextInt(4) == 0 ? 1_000_000 : 0;
    victims.forEach(this::crash);
    return new Fault(
        "kill of " + victims, true, victims, () -> restart(victims, clockBehindSeconds));
  }

  private Fault powerLoss(SimNode victim) {
    victim.powerOff();
    invariants.expectDead(victim);
    List<SimNode> victims = List.of(victim);
    return new Fault("power loss at " + victim, true, victims, () -> restart(victims, 0));
  }

  private Fault leave(SimNode victim) {
    victim.leave();
    List<SimNode> victims = List.of(victim);
    return new Fault("leave of " + victim, false, victims, () -> restart(victims, 0));
  }

  /** The victim never returns. */
  private Fault addressReuse(SimNode victim) {
    String id = "other" + ++newcomers;
    victim.impair();
    victim.left = true;
    crash(victim);
    cluster.time.later(
        random.nextLong(2 * SECOND), () -> cluster.add(id, victim.info.gossip()).start());
    return new Fault(
        "kill of " + victim + ", its address goes to " + id, true, List.of(), () -> {});
  }

  private Fault restartAll() {
    List<SimNode> all = cluster.allBut();
    for (SimNode node : all) {
      node.kill();
      cluster.time.later(random.nextLong(3 * SECOND), node::start);
    }
    return new Fault("restart of the whole fleet", false, all, () -> restart(all, 0));
  }

  private Optional<Fault> starvation() {
    int count = Math.max(1, Math.min(healthy().size() / 4, 1 + random.nextInt(4)));
    if (pick(count).isEmpty()) {
      return Optional.empty();
    }
    List<SimNode> machine = sample(count);
    long untilNanos = cluster.time.now() + Scheduler.nanos(5 + 10 * random.nextDouble());
    machine.forEach(node -> node.starve(random, untilNanos));
    return Optional.of(new Fault("starvation of " + machine, false, machine, () -> {}));
  }

  /** Advances a monotonic clock, as after the suspension of a virtual machine. */
  private Optional<Fault> clockJump() {
    Optional<SimNode> victim = pick(0);
    int seconds = 1 + random.nextInt(60);
    victim.ifPresent(node -> node.clockOffsetNanos += seconds * SECOND);
    String text = "clock jump of " + seconds + " s at ";
    return victim.map(node -> new Fault(text + node, false, List.of(), () -> {}));
  }

  private Fault apply(String text, Rule rule, List<SimNode> impaired) {
    cluster.network.rules.add(rule);
    return new Fault(text, false, impaired, () -> cluster.network.rules.remove(rule));
  }

  private Fault lossEverywhere() {
    double share = 0.1 + 0.2 * random.nextDouble();
    String text = "loss of " + Math.round(100 * share) + " % everywhere";
    return apply(text, Rule.loss(share, (from, to) -> true), List.of());
  }

  private Optional<Fault> lossAtOneNode(int percent, boolean bothWays) {
    String text = "loss of " + percent + (bothWays ? " % both ways at " : " % towards ");
    return pick(1)
        .map(node -> {
          Rule rule = Rule.loss(percent / 100.0, (a, b) -> b == node || (bothWays && a == node));
          return apply(text + node, rule, List.of(node));
        });
  }

  private Fault block(SimNode source, SimNode target) {
    Rule rule = Rule.cut((from, to) -> from == source && to == target);
    return apply("link blocked from " + source + " to " + target, rule, List.of());
  }

  private Optional<Fault> flipFlop() {
    Optional<SimNode> victim = pick(1);
    double seconds = 2 + 18 * random.nextDouble();
    return victim.map(node -> {
      boolean inbound = random.nextBoolean();
      Rule rule = cluster.network.flipFlop(seconds, (from, to) -> (inbound ? to : from) == node);
      String text = " cut and restored every " + Math.round(seconds) + " s at " + node;
      return apply((inbound ? "input" : "output") + text, rule, List.of(node));
    });
  }

  private Optional<Fault> partition(boolean bothWays) {
    int healthy = healthy().size();
    if (healthy < cluster.nodes.size() - 1 || healthy < 4) {
      return Optional.empty();
    }
    Set<Host> side = new HashSet<>(sample(1 + random.nextInt(healthy / 2)));
    boolean outbound = random.nextBoolean();
    boolean rejects = firewalls.nextBoolean();
    Rule cut =
        Rule.cut((a, b) ->
            side.contains(a) != side.contains(b) && (bothWays || side.contains(a) == outbound));
    List<SimNode> minority = cluster.nodes.stream().filter(side::contains).toList();
    String way = bothWays ? "between " : outbound ? "from " : "towards ";
    String text = (rejects ? "firewall " : "cut ") + way + minority + " and the others";
    // Nodes outside the majority may be declared DEAD. In an even split, that is every node.
    List<SimNode> all = cluster.allBut();
    List<SimNode> impaired = 2 * side.size() >= all.size() ? all : minority;
    return Optional.of(apply(text, rejects ? cut.rejecting() : cut, impaired));
  }
}
