package io.phial.chaos.sim;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;

/** Conditions under which no node but the impaired one may be declared DEAD. */
public enum Hardship {
  /** All links lose 30 % of packets. */
  LOSS_EVERYWHERE(10),
  /** One node loses 60 % of inbound packets. */
  INBOUND_60(10),
  /** One node loses 80 % of inbound packets. */
  INBOUND_80(10),
  /** Inbound traffic of one node in 100 is blocked for 20 s every 40 s. */
  FLIP_FLOP_IN(100),
  /** Outbound traffic of one node in 100 is blocked for 20 s every 40 s. */
  FLIP_FLOP_OUT(100),
  /** The nodes of one machine run in short slices with long gaps. */
  STARVATION(12),
  /** A random node pauses for 0.5 to 4 s every minute. Even that node must not become DEAD. */
  SHORT_PAUSES(10);

  private static final double PERIOD_SECONDS = 20;

  private final int nodes;

  Hardship(int nodes) {
    this.nodes = nodes;
  }

  int nodes() {
    return nodes;
  }

  /** Returns the description used in claim names. */
  public String text() {
    return switch (this) {
      case LOSS_EVERYWHERE -> "30 % loss on all links";
      case INBOUND_60 -> "60 % inbound loss at one node";
      case INBOUND_80 -> "80 % inbound loss at one node";
      case FLIP_FLOP_IN -> "inbound traffic of 1 % of the nodes blocked for 20 s every 40 s";
      case FLIP_FLOP_OUT -> "outbound traffic of 1 % of the nodes blocked for 20 s every 40 s";
      case STARVATION -> "CPU starvation on a machine that hosts a quarter of the nodes";
      case SHORT_PAUSES -> "a random node pausing for 0.5 to 4 s every minute";
    };
  }

  /** Starts the condition and returns the impaired nodes. */
  Set<SimNode> begin(Cluster cluster, double seconds) {
    World world = cluster.world;
    Links links = new Links(world);
    SimNode victim = cluster.any();
    return switch (this) {
      case LOSS_EVERYWHERE -> started(links.lossy(0.3));
      case INBOUND_60 -> started(links.deafen(victim, 0.6, false), victim);
      case INBOUND_80 -> started(links.deafen(victim, 0.8, false), victim);
      case FLIP_FLOP_IN -> started(links.flipFlop(List.of(victim), PERIOD_SECONDS, true), victim);
      case FLIP_FLOP_OUT -> started(links.flipFlop(List.of(victim), PERIOD_SECONDS, false), victim);
      case STARVATION -> {
        List<SimNode> machine = world.nodes().subList(0, nodes / 4);
        Processes processes = new Processes(world, world.random().split());
        yield started(processes.starvation(machine, seconds), machine.toArray(SimNode[]::new));
      }
      case SHORT_PAUSES -> {
        pauses(world, seconds);
        yield Set.of();
      }
    };
  }

  private static Set<SimNode> started(Fault fault, SimNode... impaired) {
    fault.start().run();
    return new HashSet<>(List.of(impaired));
  }

  private static void pauses(World world, double seconds) {
    SplittableRandom random = world.random().split();
    for (int minute = 0; minute * 60 + 10 < seconds; minute++) {
      double at = minute * 60 + 50 * random.nextDouble();
      double length = 0.5 + 3.5 * random.nextDouble();
      SimNode victim = world.nodes().get(random.nextInt(world.nodes().size()));
      world.later(
          (long) (at * World.SECOND),
          () -> {
            victim.pause();
            world.later((long) (length * World.SECOND), victim::resume);
          });
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
