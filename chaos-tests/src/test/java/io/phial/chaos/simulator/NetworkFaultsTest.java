package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Network.Rule.cut;
import static io.phial.chaos.simulator.Network.Rule.loss;
import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.ALIVE;
import static io.phial.membership.gossip.PeerState.DEAD;
import static io.phial.membership.gossip.PeerState.SUSPECT;
import static io.phial.membership.gossip.PeerState.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.simulator.Network.Profile;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerState;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Loss, one-way links, partitions and random mixes of faults, each case with many seeds. */
class NetworkFaultsTest extends ScriptedCluster {
  @Property
  void shouldKeepANodeThatOneObserverCannotHear(@ForAll long seed) {
    warm(seed, 3);
    network(cut((from, to) -> from == n(1) && to == n(2)));
    run(30);
    assertVerdicts(UNREACHABLE, DEAD).isEmpty();
    assertState(List.of(n(2)), List.of(n(1)), ALIVE);
    // The node is accused only once or twice before other nodes vouch for it.
    assertVerdicts(SUSPECT).hasSizeLessThan(6);
  }

  @Example
  void shouldReportOnlyTheCutDirectionUntilItHeals() {
    warm(1, 3);
    network(cut((from, to) -> from == n(1) && to == n(2)));
    for (int i = 0; i < 30; i++) {
      run(3);
      assertThat(unheard()).containsExactly("n1 to n2");
    }
    heal();
    run(2);
    assertThat(unheard()).isEmpty();
  }

  private List<String> unheard() {
    return allBut().stream()
        .flatMap(
            to -> allBut().stream().filter(n -> !member(to, n).heard()).map(n -> n + " to " + to))
        .toList();
  }

  @Property
  void shouldKeepEveryoneAtThirtyPercentLoss(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 5) int size) {
    warm(seed, size);
    network(loss(0.3, (from, to) -> true));
    run(60);
    assertVerdicts(DEAD).isEmpty();
    assertAllAliveAfterHealing(5);
  }

  private void assertAllAliveAfterHealing(double seconds) {
    heal();
    run(seconds);
    assertAllAlive();
  }

  @Property
  void shouldHoldANodeThatLosesMostBothWays(
      @ForAll long seed, @ForAll @IntRange(min = 5, max = 7) int size) {
    warm(seed, size);
    network(loss(0.8, (from, to) -> from == n(1) || to == n(1)));
    run(60);
    assertState(allBut(n(1)), List.of(n(1)), UNREACHABLE);
    assertVerdicts(DEAD).allMatch(v -> v.subject() == n(1) && v.observer() != n(1));
    assertAllAliveAfterHealing(30);
  }

  @Property
  void shouldNotBelieveANodeThatLosesMostOfItsInput(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 5) int size) {
    warm(seed, size);
    network(loss(0.8, (from, to) -> to == n(1)));
    run(60);
    assertVerdicts(DEAD).isEmpty();
    assertImpaired(n(1), true);
    assertVerdicts(UNREACHABLE).allMatch(v -> v.observer() == n(1));
    assertAllAliveAfterHealing(30);
    assertImpaired(n(1), false);
  }

  private Rule partition(List<SimNode> side) {
    return cut((from, to) -> side.contains(from) != side.contains(to));
  }

  @Property
  void shouldHealAPartition(@ForAll long seed) {
    warm(seed, 5);
    List<SimNode> minority = List.of(n(4), n(5));
    List<SimNode> majority = allBut(n(4), n(5));
    network(partition(minority));
    run(20);
    assertState(majority, minority, DEAD);
    assertState(minority, majority, UNREACHABLE);
    assertThat(allBut()).filteredOn(node -> node.membership.hasMajority()).isEqualTo(majority);
    assertAllAliveAfterHealing(12);
  }

  @Property
  void shouldLeaveACutOffNodeWithoutConvictions(@ForAll long seed) {
    warm(seed, 4);
    network(partition(List.of(n(1))));
    run(20);
    assertImpaired(n(1), false);
    assertState(List.of(n(1)), allBut(n(1)), UNREACHABLE);
    assertThat(n(1).membership.hasMajority()).isFalse();
    assertState(List.of(n(2)), List.of(n(1)), DEAD);
    assertAllAliveAfterHealing(12);
    assertVerdicts(UNREACHABLE).allMatch(v -> v.subject() == n(1) || v.observer() == n(1));
    assertVerdicts(DEAD).allMatch(v -> v.subject() == n(1));
  }

  @Property
  void shouldGiveUpANodeThatSendsButReceivesNothing(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 9) int size) {
    warm(seed, size);
    network(cut((from, to) -> to == n(1)));
    run(25);
    assertState(allBut(n(1)), List.of(n(1)), DEAD);
    assertAllAliveAfterHealing(12);
    assertVerdicts(UNREACHABLE).allMatch(v -> v.subject() == n(1) || v.observer() == n(1));
  }

  /** A firewall REJECT looks like a closed port. The larger side must not be declared dead. */
  @Property(tries = 30)
  void shouldNotTakeAFirewallForADeadProcess(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 7) int size, @ForAll boolean resets) {
    warm(seed, size);
    List<SimNode> few = allBut().subList(0, size / 2);
    network(partition(few).rejecting());
    for (SimNode node : allBut()) {
      for (String subject : List.copyOf(node.subjects.keySet())) {
        if (resets && few.contains(node) != few.contains(cluster.node(subject))) {
          node.membership.onConnectionLost(subject, false, node.clock());
        }
      }
    }
    run(20);
    boolean even = 2 * few.size() == size;
    assertVerdicts(DEAD)
        .allMatch(v -> !even && few.contains(v.subject()) && !few.contains(v.observer()));
    assertAllAliveAfterHealing(15);
  }

  /** A proxy may close a connection. That proves nothing once the peer has answered again. */
  @Property(tries = 30)
  void shouldNotTakeAnEarlierCloseAndAFirewallForADeadProcess(@ForAll long seed) {
    warm(seed, 2);
    n(1).membership.onConnectionLost(n(2).id, true, n(1).clock());
    run(0.1);
    network(partition(List.of(n(1))).rejecting());
    run(20);
    assertVerdicts(DEAD).isEmpty();
  }

  /** The pause has caused a probe just before the close. */
  @Property(tries = 50)
  void shouldNotTakeACloseAfterAPauseAndAFirewallForADeadProcess(@ForAll long seed) {
    warm(seed, 2);
    n(2).pause();
    run(1 + cluster.random.nextDouble(2));
    n(2).resume();
    run(0.01 + cluster.random.nextDouble(0.1));
    n(1).membership.onConnectionLost(n(2).id, true, n(1).clock());
    run(1.5);
    network(partition(List.of(n(1))).rejecting());
    run(20);
    assertVerdicts(DEAD).isEmpty();
  }

  /** Short beats carry a 16-bit sequence number. This gap exceeds half of that range. */
  @Example
  void shouldHearANodeAgainAfterHalfADay() {
    var coarse = new GossipOptions(SECOND, 4 * SECOND, 4, 2.5, 5, 24 * SECOND);
    start(1, 3, coarse, Profile.LAN);
    run(200);
    network(cut((from, to) -> from != n(3) && to != n(3)));
    run(4 * 40_000);
    heal();
    run(40);
    long healedNanos = cluster.time.now();
    run(400);
    assertThat(member(n(1), n(2)).phi()).isLessThan(coarse.suspectPhi());
    assertVerdicts(PeerState.values()).noneMatch(v -> v.atNanos() > healedNanos);
  }

  /** With two of four nodes left, a stall or restart must not leave one permanently impaired. */
  @Property(tries = 15)
  void shouldBeFitAgainWhenHalfOfTheClusterIsGone(@ForAll long seed, @ForAll boolean restarts) {
    warm(seed, 4);
    List<SimNode> lost = List.of(n(3), n(4));
    network(cut((from, to) -> lost.contains(from) || lost.contains(to)));
    run(20);
    if (restarts) {
      n(1).kill();
      run(1);
      n(1).start();
    } else {
      pause(n(1), 1.5);
    }
    run(20);
    assertImpaired(n(1), false);
    assertImpaired(n(2), false);
    assertState(List.of(n(1), n(2)), lost, UNREACHABLE);
  }

  private void pause(SimNode node, double seconds) {
    node.pause();
    run(seconds);
    node.resume();
  }

  @Property(tries = 15)
  void shouldKillNobodyByTolerableFaults(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 6) int size) {
    warm(seed, size);
    Random random = new Random(seed);
    for (int round = 0; round < 6; round++) {
      SimNode victim = n(1 + random.nextInt(size));
      SimNode other = n(1 + random.nextInt(size));
      double share = random.nextDouble(0.3);
      Rule everywhere = loss(share, (from, to) -> true);
      network(everywhere);
      Rule link = cut((from, to) -> from == victim && to == other);
      switch (random.nextInt(3)) {
        case 0 -> pause(victim, random.nextDouble(0.2, 3));
        case 1 -> network(everywhere, link);
        default -> network(loss(0.8, (a, b) -> b == victim), loss(share, (a, b) -> b != victim));
      }
      run(random.nextDouble(3, 10));
      cluster.network.rules.remove(link);
      run(3);
    }
    assertVerdicts(DEAD).isEmpty();
    assertAllAliveAfterHealing(40);
    assertConverged();
  }

  /**
   * Unlike the faults of a {@link GossipSimulation}, these hit small clusters and spare no
   * majority.
   */
  @Property(tries = 15)
  void shouldAgreeAgainAfterAnything(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 6) int size) {
    warm(seed, size);
    Random random = new Random(seed);
    for (int round = 0; round < 5; round++) {
      SimNode victim = n(1 + random.nextInt(size));
      List<SimNode> side = allBut().stream().filter(node -> random.nextBoolean()).toList();
      switch (random.nextInt(4)) {
        case 0 -> victim.pause();
        case 1 -> victim.kill();
        case 2 -> network(partition(side));
        default -> network(cut((from, to) -> side.contains(from) && !side.contains(to)));
      }
      run(random.nextDouble(12));
      if (victim.isPaused()) {
        victim.resume();
      } else if (!victim.up) {
        victim.start(cluster.wallSeconds() + 100L * round);
      }
      if (random.nextBoolean()) {
        heal();
      }
    }
    assertAllAliveAfterHealing(40);
    assertConverged();
  }

  @Property
  void shouldNotBeBoundByANodeThatWasCutOffOnASlowNetwork(@ForAll long seed) {
    start(seed, 10, GossipOptions.defaults(), new Profile("far", 70, 1, 0, 0, 0, 0, 1e8));
    run(20);
    network(partition(List.of(n(1))));
    run(20);
    n(1).membership.declareGone("n2", "removed", n(1).clock());
    assertAllAliveAfterHealing(20);
    assertVerdicts(UNREACHABLE, DEAD).allMatch(v -> v.subject() == n(1) || v.observer() == n(1));
  }

  @Property
  void shouldSettleWhenOnlyOneNodeReachesBothSides(@ForAll long seed) {
    warm(seed, 9);
    network(cut((a, b) -> a.index != 8 && b.index != 8 && (a.index < 3) != (b.index < 3)));
    run(60);
    long settledNanos = cluster.time.now();
    run(60);
    assertVerdicts(UNREACHABLE, DEAD).noneMatch(v -> v.atNanos() > settledNanos);
  }
}
