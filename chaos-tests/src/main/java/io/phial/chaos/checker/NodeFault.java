package io.phial.chaos.checker;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * One fault of the schedule.
 *
 * @param peer the node to which {@link Kind#CUT} drops the packets, or that a {@link
 *     Kind#PARTITION} cuts off too; the same node if there is no second one
 * @param atMillis when it begins, unless it must wait for another
 */
public record NodeFault(Kind kind, int node, int peer, long atMillis, long lastsMillis) {
  /** The share of packets that {@link Kind#LOSS} drops. */
  public static final double LOSS_SHARE = 0.3;

  private static final long CALM_MILLIS_MIN = 6_000;
  private static final long CALM_MILLIS_MAX = 14_000;

  /** About how long a cluster needs to be whole again after a fault. */
  private static final long RECOVERY_MILLIS = 6_000;

  /** What happens to the node. */
  public enum Kind {
    /** It is killed, and starts again with its data directory. */
    KILL(1, 25),
    /** It stands still while its sockets fill, and then continues. */
    FREEZE(2, 15),
    /** It stops gracefully, and starts again. */
    STOP(1, 8),
    /** The spare node joins, stays for the time, and stops gracefully. */
    JOIN(5, 12),
    /** Its packets to one peer are dropped. */
    CUT(5, 20),
    /** A share of the packets between it and the other nodes is dropped, in both directions. */
    LOSS(8, 20),
    /** No node reaches Hazelcast, while gossip works. */
    STORE_AWAY(8, 20),
    /** It freezes again and again; see {@link #pausesMillis}. */
    PAUSES(20, 60),
    /**
     * It, its peer and {@linkplain Story#isWithMinority some clients} are cut off from all others.
     */
    PARTITION(10, 120),
    /** All nodes stop gracefully at once, and start again. */
    STOP_ALL(1, 10),
    /** All nodes are killed at once, and start again with their data directories. */
    KILL_ALL(1, 10),
    /** Its wall clock or that of all nodes steps, and later steps back; see {@link #stepMillis}. */
    CLOCK(10, 30),
    /** All nodes are killed, and start one at a time with this pause; see {@link #order}. */
    ONE_BY_ONE(3, 20),
    /** It is killed, and starts again with an empty data directory. */
    EMPTY_DISK(1, 10),
    /** It is killed, and starts again with a copy of its disk from an earlier calm time. */
    OLD_DISK(1, 10),
    /** Its disk or that of all nodes refuses all writes. */
    FULL_DISK(10, 30),
    /**
     * The other nodes stop gracefully in turn. It runs alone for the time, and they start again.
     */
    SHRINK(10, 30),
    /** It stops gracefully, and starts with a wall clock that is wrong for the time. */
    WRONG_CLOCK(10, 30);

    private final int secondsMin;
    private final int secondsMax;

    Kind(int secondsMin, int secondsMax) {
      this.secondsMin = secondsMin;
      this.secondsMax = secondsMax;
    }

    /** Returns whether a node's process ends and starts again. */
    public boolean isRestart() {
      return isStop() || this == KILL || isLossOfDisk() || isRestartOfAll();
    }

    /** Returns whether a node says goodbye to others that stay. */
    boolean isStop() {
      return this == STOP || this == SHRINK || this == WRONG_CLOCK;
    }

    /** Returns whether the view store begins anew. */
    public boolean isRestartOfAll() {
      return this == STOP_ALL || this == KILL_ALL || this == ONE_BY_ONE;
    }

    /** Returns false if all nodes go on running and reach each other. */
    boolean disruptsNodes() {
      return this != CLOCK && this != FULL_DISK;
    }

    boolean isLossOfDisk() {
      return this == EMPTY_DISK || this == OLD_DISK;
    }

    /** Returns whether packets between nodes are dropped. */
    public boolean isOfNetwork() {
      return this == CUT || this == LOSS || this == STORE_AWAY || this == PARTITION;
    }

    /** Returns false if it needs a second node, or a second disk, and there is none. */
    public boolean isPossibleWith(int nodes) {
      return nodes > 1
          || !(isOfNetwork() || isLossOfDisk() || this == SHRINK || this == ONE_BY_ONE);
    }

    /** Returns whether a wall clock is wrong for a while. */
    public boolean isOfClock() {
      return this == CLOCK || this == WRONG_CLOCK;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /**
   * Returns the faults of a run in the order of time. They come in bursts, with a calm time between
   * them. In a burst, each further fault begins during those before it or during the recovery. No
   * kind repeats before all have been drawn.
   */
  static List<NodeFault> random(RandomGenerator random, Plan plan) {
    int nodes = plan.nodes();
    List<Kind> kinds =
        plan.faults().ofNodes().stream().filter(it -> it.isPossibleWith(nodes)).sorted().toList();
    List<NodeFault> faults = new ArrayList<>();
    List<Kind> unused = new ArrayList<>();
    long atMillis = 0;
    long wholeMillis = 0;

    int inBurst = 0;
    int node = 0;
    while (!kinds.isEmpty()) {
      if (unused.isEmpty()) {
        unused.addAll(kinds);
      }
      Kind kind = unused.remove(random.nextInt(unused.size()));
      boolean isFirst = inBurst % plan.faults().overlap() == 0 || kind.isLossOfDisk();
      inBurst = isFirst ? 1 : inBurst + 1;
      atMillis =
          isFirst
              ? wholeMillis + random.nextLong(CALM_MILLIS_MIN, CALM_MILLIS_MAX)
              : 1 + random.nextLong(atMillis, Math.min(wholeMillis, plan.durationMillis()));
      if (atMillis >= plan.durationMillis()) {
        break;
      }
      node = isFirst || random.nextBoolean() ? random.nextInt(nodes) : node;
      NodeFault fault = random(random, kind, node, nodes, atMillis);
      faults.add(fault);
      wholeMillis = Math.max(wholeMillis, atMillis + fault.lengthMillis(nodes) + RECOVERY_MILLIS);
    }
    return faults;
  }

  private static NodeFault random(
      RandomGenerator random, Kind kind, int node, int nodes, long atMillis) {
    boolean hasPeer = kind == Kind.PARTITION ? nodes >= 5 && random.nextBoolean() : nodes > 1;
    int peer = hasPeer ? (node + random.nextInt(1, nodes)) % nodes : node;
    long lastsMillis = random.nextLong(kind.secondsMin * 1_000L, kind.secondsMax * 1_000L);
    return new NodeFault(kind, kind == Kind.JOIN ? nodes : node, peer, atMillis, lastsMillis);
  }

  private long lengthMillis(int nodes) {
    return switch (kind) {
      case ONE_BY_ONE -> nodes * lastsMillis;
      case JOIN -> Nemesis.JOIN_MILLIS + lastsMillis;
      case PAUSES -> pausesMillis().stream().reduce(0L, Long::sum);
      default -> lastsMillis;
    };
  }

  /**
   * Returns how long a node with {@link Kind#PAUSES} stands still, runs, stands still and so on.
   * The last entry is a pause.
   */
  public List<Long> pausesMillis() {
    RandomGenerator random = new SplittableRandom(lastsMillis);
    List<Long> turns = new ArrayList<>();
    for (long sum = 0; sum < lastsMillis || turns.size() % 2 == 0; ) {
      turns.add(random.nextLong(turns.size() % 2 == 0 ? 2_000 : 1_000, 8_000));
      sum += turns.get(turns.size() - 1);
    }
    return turns;
  }

  /** Returns the regular nodes: this one, its peer, and the rest. */
  public List<Integer> order(int nodes) {
    return IntStream.concat(IntStream.of(node, peer), IntStream.range(0, nodes))
        .distinct()
        .boxed()
        .toList();
  }

  /**
   * Returns the step of a wall clock, forward or back. It is longer than any run, so the time of an
   * event shows whether its judge's clock was wrong.
   */
  public long stepMillis() {
    RandomGenerator random = new SplittableRandom(lastsMillis);
    return random.nextLong(3_600, 100_000) * (random.nextBoolean() ? 1_000 : -1_000);
  }

  /** Returns whether the fault hits a node itself, be it alone or with the others. */
  public boolean hits(int any) {
    return kind == Kind.SHRINK
        ? any != node
        : any == node || (kind == Kind.PARTITION && any == peer) || isOfAllNodes();
  }

  boolean isOfAllNodes() {
    return kind == Kind.STORE_AWAY
        || kind.isRestartOfAll()
        || ((kind == Kind.CLOCK || kind == Kind.FULL_DISK) && lastsMillis % 2 == 0);
  }

  @Override
  public String toString() {
    String subject =
        isOfAllNodes() ? "" : (kind == Kind.SHRINK ? " to " : " ") + Backend.name(node);
    subject += kind == Kind.ONE_BY_ONE ? " from " + Backend.name(node) : "";
    subject += kind == Kind.PARTITION && peer != node ? " and " + Backend.name(peer) : "";
    subject += kind.isOfClock() ? " by " + stepMillis() / 1_000 + " s" : "";
    String target = kind == Kind.CUT ? " to " + Backend.name(peer) : "";
    return kind + subject + target + " for " + History.seconds(lastsMillis);
  }
}
