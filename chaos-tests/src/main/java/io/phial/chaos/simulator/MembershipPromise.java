package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.ALIVE;
import static io.phial.membership.gossip.PeerState.SUSPECT;
import static io.phial.membership.gossip.PeerState.UNREACHABLE;

import io.phial.chaos.simulator.Network.Rule;
import io.phial.chaos.simulator.SimCluster.Verdict;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets any share of a cluster fail, heals the network, and checks the promise of membership:
 *
 * <ol>
 *   <li>Completeness: 15 s after the last fault, nobody lists a failed member as live. A member has
 *       failed if it does not run, or if no chain of two-way links leads to it.
 *   <li>Agreement: 30 s after the network has healed, all list exactly the running members as live,
 *       provided that a seed runs.
 *   <li>One majority: with a fixed quorum, two sides never both claim it for more than 15 s.
 *   <li>Accuracy: nobody lists a member as UNREACHABLE, or as DEAD from silence, with which it has
 *       had a link all along.
 * </ol>
 *
 * <p>Under packet loss the times are only measured, and just the state at the end must be right.
 */
final class MembershipPromise {
  static final int COMPLETE_SECONDS_MAX = 15;
  static final int AGREED_SECONDS_MAX = 30;

  /** The times are promised up to this size. */
  private static final int MEMBERS_MAX = 100;

  private static final Network.Profile FAR = new Network.Profile("far", 40, 1, 0, 0, 0, 0, 1e8);
  private static final int SMALL_MAX = 16;
  private static final double STEP_SECONDS = 0.5;
  private static final int WAIT_SECONDS_MAX = 180;

  /**
   * What a run measured.
   *
   * @param agreedSeconds NaN if no seed was running
   * @param violations the first of each rule
   */
  record Result(
      long seed,
      double completeSeconds,
      double agreedSeconds,
      double twoMajoritiesSeconds,
      List<String> violations) {}

  private final long seed;
  private final double loss;
  private final int size;
  private final boolean isTimed;
  private final Random random;
  private final SimCluster cluster;
  private final List<SimNode> members;
  private final Map<String, String> violations = new TreeMap<>();

  /** Members that two-way links connect have the same number. 0 if a member does not run. */
  private final int[] sides;

  // By observer and subject.
  private final long[][] changedNanos;
  private final boolean[][] wasApart;
  private final int[][] rivalSteps;

  private int rivalStepsMax;

  /** Prepares a run that reports each event to {@code out}, unless that is null. */
  MembershipPromise(
      long seed, int sizeMin, int sizeMax, double loss, @Nullable Consumer<String> out) {
    this.seed = seed;
    this.loss = loss;
    random = new Random(new SplittableRandom(seed).nextLong());
    // A large cluster costs as much as dozens of small ones.
    int most =
        sizeMin > SMALL_MAX || random.nextInt(10) == 0 ? sizeMax : Math.min(sizeMax, SMALL_MAX);
    size = random.nextInt(sizeMin, most + 1);
    isTimed = loss == 0 && size <= MEMBERS_MAX;
    int quorum = random.nextBoolean() ? size / 2 + 1 : 0;
    cluster =
        new SimCluster(
            seed,
            GossipOptions.defaults().withQuorum(quorum),
            random.nextInt(4) == 0 ? FAR : Network.Profile.LAN,
            1);
    cluster.out = out;
    members = cluster.nodes;
    sides = new int[size];
    changedNanos = new long[size][size];
    wasApart = new boolean[size][size];
    rivalSteps = new int[size][size];
    int zones = 1 + random.nextInt(4);
    for (int i = 0; i < size; i++) {
      cluster.add("m" + i + "-" + random.nextInt(10_000), "z" + random.nextInt(zones));
    }
    cluster.seeds.subList(1 + random.nextInt(cluster.seeds.size()), cluster.seeds.size()).clear();
    cluster.log(size + " members, quorum " + quorum + ", seeds " + cluster.seeds);
  }

  Result play() {
    cluster.listeners.add(this::onVerdict);
    cluster.startAll();
    healNetwork();
    for (int waves = 1 + random.nextInt(6); waves > 0; waves--) {
      findSides();
      run(random.nextInt(3) == 0 ? 0 : 25 * random.nextDouble() * random.nextDouble());
      injectFault();
    }
    double complete = await("completeness", COMPLETE_SECONDS_MAX, false);

    cluster.log("the network heals");
    healNetwork();
    if (random.nextBoolean()) {
      pick().forEach(this::revive);
    }
    boolean hasSeed = cluster.seeds.stream().map(cluster::at).anyMatch(SimNode::isHealthy);
    double agreed = hasSeed ? await("agreement", AGREED_SECONDS_MAX, true) : Double.NaN;
    return new Result(
        seed, complete, agreed, rivalStepsMax * STEP_SECONDS, List.copyOf(violations.values()));
  }

  private void injectFault() {
    List<SimNode> some = pick();
    switch (random.nextInt(12)) {
      case 0 -> hit("crash", some, member -> member.up, SimNode::kill);
      case 1 -> hit("power loss", some, member -> member.up, SimNode::powerOff);
      case 2 -> hit("hang", some, SimNode::isHealthy, SimNode::pause);
      case 3 -> hit("goodbye", some, SimNode::isHealthy, SimNode::leave);
      case 4 -> hit("restart", some, SimNode::isHealthy, this::restart);
      case 5, 6 -> hit("return", some, member -> !member.isHealthy(), this::revive);
      default -> cut(some);
    }
  }

  /** Returns a zone, a few members, all but a few, or any share. */
  private List<SimNode> pick() {
    List<SimNode> all = new ArrayList<>(members);
    Collections.shuffle(all, random);
    int few = 1 + random.nextInt(Math.min(3, size - 1));
    return switch (random.nextInt(6)) {
      case 0 -> all.stream().filter(it -> it.info.zone().equals(all.get(0).info.zone())).toList();
      case 1 -> all.subList(0, few);
      case 2 -> all.subList(few, size);
      default -> all.subList(0, 1 + random.nextInt(size - 1));
    };
  }

  private void hit(
      String name, List<SimNode> some, Predicate<SimNode> can, Consumer<SimNode> fault) {
    List<SimNode> victims = some.stream().filter(can).toList();
    cluster.log("fault: " + name + " of " + victims);
    victims.forEach(fault);
  }

  private void restart(SimNode member) {
    if (random.nextBoolean()) {
      member.kill();
    } else {
      member.leave();
    }
    for (boolean[] subjects : wasApart) {
      subjects[member.index] = true;
    }
    revive(member);
  }

  private void revive(SimNode member) {
    if (!member.up) {
      member.start();
    } else if (member.isPaused()) {
      member.resume();
    }
  }

  private void cut(List<SimNode> some) {
    boolean moves = random.nextBoolean();
    if (moves) {
      healNetwork();
    }
    // Some cuts leave members that reach both ends.
    BitSet near = indexes(some);
    BitSet far = indexes(random.nextInt(4) == 0 ? pick() : members);
    far.andNot(near);
    int way = random.nextInt(4);
    boolean isOutCut = way != 0;
    boolean isInCut = way != 1;
    Rule rule =
        Rule.cut((from, to) ->
            (isOutCut && near.get(from.index) && far.get(to.index))
                || (isInCut && far.get(from.index) && near.get(to.index)));
    boolean rejects = random.nextInt(4) == 0;
    cluster.network.rules.add(rejects ? rule.rejecting() : rule);
    String links = near + (isInCut ? " <-" : " -") + (isOutCut ? "> " : " ") + far;
    cluster.log(
        "fault: " + (moves ? "the only " : "another ") + (rejects ? "firewall " : "cut ") + links);
  }

  private static BitSet indexes(List<SimNode> some) {
    BitSet indexes = new BitSet();
    some.forEach(member -> indexes.set(member.index));
    return indexes;
  }

  private void healNetwork() {
    cluster.network.rules.clear();
    if (loss > 0) {
      cluster.network.rules.add(Rule.loss(loss, (from, to) -> true));
    }
  }

  private void findSides() {
    Arrays.fill(sides, 0);
    ArrayDeque<SimNode> found = new ArrayDeque<>();
    for (SimNode first : members) {
      if (sides[first.index] == 0) {
        sides[first.index] = first.isHealthy() ? first.index + 1 : 0;
        found.add(first);
      }
      for (SimNode one = found.poll(); one != null; one = found.poll()) {
        for (SimNode other : members) {
          if (!one.isHealthy() || !other.isHealthy() || cluster.network.isBlocked(one, other)) {
            wasApart[one.index][other.index] = true;
          } else if (sides[other.index] == 0) {
            sides[other.index] = sides[one.index];
            found.add(other);
          }
        }
      }
    }
  }

  private void onVerdict(Verdict verdict) {
    cluster.verdicts.clear();
    int observer = verdict.observer().index;
    int subject = verdict.subject().index;
    boolean wasLive = verdict.event().from() == ALIVE || verdict.event().from() == SUSPECT;
    if (observer != subject && wasLive != verdict.is(ALIVE, SUSPECT)) {
      changedNanos[observer][subject] = verdict.atNanos();
    }
    boolean isOfSilence =
        verdict.is(UNREACHABLE)
            || (wasLive
                && verdict.is(PeerState.DEAD)
                && verdict.event().reason().contains("evidence: silence"));
    if (loss == 0 && isOfSilence && !wasApart[observer][subject]) {
      violated("accuracy", verdict.toString());
    }
  }

  /**
   * Runs well past the limit, so that a relapse shows. Returns when the lists last became right.
   */
  private double await(String rule, int secondsMax, boolean wantsRunning) {
    findSides();
    long startNanos = cluster.time.now();
    run(isTimed ? secondsMax + 1 + random.nextInt(random.nextInt(8) == 0 ? 90 : 10) : 0);
    while (!isTimed
        && rightSince(wantsRunning).isWrong()
        && cluster.time.now() - startNanos < WAIT_SECONDS_MAX * SECOND) {
      run(1);
    }
    Change last = rightSince(wantsRunning);
    double seconds = Math.max(0, last.atNanos - startNanos) / 1e9;
    if (last.isWrong || (isTimed && seconds > secondsMax)) {
      violated(
          rule,
          String.format(
              Locale.ROOT,
              "%s wrong about %s after %.1f s",
              last.observer + (last.isWrong ? " is still" : " was"),
              last.subject,
              seconds));
    }
    return seconds;
  }

  private record Change(String observer, String subject, long atNanos, boolean isWrong) {}

  /** Returns an entry that is wrong now, or else the one that became right last. */
  private Change rightSince(boolean wantsRunning) {
    Change last = new Change("", "", 0, false);
    for (SimNode observer : members.stream().filter(SimNode::isHealthy).toList()) {
      BitSet live = new BitSet();
      for (PeerStatus peer : observer.membership.members(observer.clock())) {
        live.set(
            cluster.node(peer.node().id()).index, peer.state() == ALIVE || peer.state() == SUSPECT);
      }
      for (SimNode subject : members) {
        boolean hasFailed = sides[subject.index] != sides[observer.index];
        long atNanos = changedNanos[observer.index][subject.index];
        if (!hasFailed && !wantsRunning) {
          continue;
        }
        if (live.get(subject.index) == hasFailed) {
          return new Change(observer.id, subject.id, cluster.time.now(), true);
        } else if (atNanos > last.atNanos) {
          last = new Change(observer.id, subject.id, atNanos, false);
        }
      }
    }
    return last;
  }

  private void run(double seconds) {
    for (double left = seconds; left > 0; left -= STEP_SECONDS) {
      cluster.run(Math.min(left, STEP_SECONDS));
      if (cluster.options.quorum() > 0) {
        checkMajorities();
      }
    }
  }

  private void checkMajorities() {
    BitSet claims =
        indexes(
            members.stream().filter(it -> it.isHealthy() && it.membership.hasMajority()).toList());
    for (int one = 0; one < size; one++) {
      for (int other = 0; other < one; other++) {
        boolean areRivals = sides[one] != sides[other] && claims.get(one) && claims.get(other);
        int steps = areRivals ? rivalSteps[one][other] + 1 : 0;
        rivalSteps[one][other] = steps;
        rivalStepsMax = Math.max(rivalStepsMax, steps);
        if (isTimed && steps * STEP_SECONDS > COMPLETE_SECONDS_MAX) {
          violated(
              "one majority", members.get(one) + " and " + members.get(other) + " both claim it");
        }
      }
    }
  }

  private void violated(String rule, String detail) {
    if (violations.putIfAbsent(rule, rule + ": " + detail) == null) {
      cluster.log("VIOLATED " + rule + ": " + detail);
    }
  }
}
