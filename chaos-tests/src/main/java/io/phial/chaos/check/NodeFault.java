package io.phial.chaos.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * One fault of the schedule.
 *
 * @param peer another node, to which {@link Kind#CUT} drops the packets
 * @param calmMillis from the cluster's recovery from the previous fault to this one
 */
public record NodeFault(Kind kind, int node, int peer, long calmMillis, long lastsMillis) {
  /** The share of packets that {@link Kind#LOSS} drops. */
  public static final double LOSS_SHARE = 0.3;

  private static final long CALM_MILLIS_MIN = 6_000;
  private static final long CALM_MILLIS_MAX = 14_000;

  /** What happens to the node. */
  public enum Kind {
    /** It is killed, and starts again with its data directory. */
    KILL(1, 10),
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
    /** No node reaches the store, while gossip works. */
    STORE_AWAY(8, 20),
    /** It freezes again and again; see {@link #pausesMillis}. */
    PAUSES(20, 60),
    /** It and {@linkplain Story#isWithMinority some clients} are cut off from all others. */
    PARTITION(10, 75),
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
    /** It is killed, and starts again with a copy of its disk from the start of the calm time. */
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
      return this == STOP || this == SHRINK || this == WRONG_CLOCK || isKill() || isRestartOfAll();
    }

    /** Returns whether the store begins anew. */
    public boolean isRestartOfAll() {
      return this == STOP_ALL || isKillOfAll();
    }

    boolean isKill() {
      return this == KILL || this == EMPTY_DISK || this == OLD_DISK;
    }

    boolean isKillOfAll() {
      return this == KILL_ALL || this == ONE_BY_ONE;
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

  /** Returns more faults than fit into the duration. No kind repeats before all have occurred. */
  public static List<NodeFault> random(
      RandomGenerator random, Set<Kind> kinds, long durationMillis) {
    List<NodeFault> faults = new ArrayList<>();
    List<Kind> unused = new ArrayList<>();
    while (!kinds.isEmpty() && faults.size() * CALM_MILLIS_MIN < durationMillis) {
      if (unused.isEmpty()) {
        unused.addAll(new TreeSet<>(kinds));
      }
      Kind kind = unused.remove(random.nextInt(unused.size()));
      int node = kind == Kind.JOIN ? Backend.SPARE : random.nextInt(Backend.SPARE);
      int peer = (node + random.nextInt(1, Backend.SPARE)) % Backend.SPARE;
      long calmMillis = random.nextLong(CALM_MILLIS_MIN, CALM_MILLIS_MAX);
      long lastsMillis = random.nextLong(kind.secondsMin * 1_000L, kind.secondsMax * 1_000L);
      faults.add(new NodeFault(kind, node, peer, calmMillis, lastsMillis));
    }
    return faults;
  }

  /** Returns the same fault after another calm time. */
  NodeFault after(long otherCalmMillis) {
    return new NodeFault(kind, node, peer, otherCalmMillis, lastsMillis);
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

  /** Returns the regular nodes: this one, its peer, and the third. */
  public List<Integer> order() {
    return IntStream.concat(IntStream.of(node, peer), IntStream.range(0, Backend.SPARE))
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
    return kind == Kind.SHRINK ? any != node : any == node || isOfAllNodes();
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
    subject += kind == Kind.ONE_BY_ONE ? " " + order().stream().map(Backend::name).toList() : "";
    subject += kind.isOfClock() ? " by " + stepMillis() / 1_000 + " s" : "";
    String target = kind == Kind.CUT ? " to " + Backend.name(peer) : "";
    return kind + subject + target + " for " + History.seconds(lastsMillis);
  }
}
