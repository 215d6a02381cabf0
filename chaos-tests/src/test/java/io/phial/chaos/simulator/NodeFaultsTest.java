package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Network.Rule.cut;
import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.ALIVE;
import static io.phial.membership.gossip.PeerState.DEAD;
import static io.phial.membership.gossip.PeerState.LEFT;
import static io.phial.membership.gossip.PeerState.SUSPECT;
import static io.phial.membership.gossip.PeerState.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.chaos.simulator.Network.Profile;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Nodes that start, crash, hang, return and leave, each case with many seeds. */
class NodeFaultsTest extends ScriptedCluster {
  /** Returns a network without loss in which a packet takes 1.5 times this long on average. */
  private static Profile delay(double millis) {
    return new Profile("slow", millis, millis / 2, 0, 0, 0, 0, 1e8);
  }

  @Property(tries = 12)
  void shouldFormAClusterOfThree(@ForAll long seed) {
    // On a faster network, the drift of the clocks can hide the round trip.
    start(seed, 3, GossipOptions.defaults(), delay(1));
    run(4);
    assertConverged();
    assertVerdicts(PeerState.values()).hasSize(6);
    for (SimNode node : allBut()) {
      assertThat(node.subjects.keySet()).hasSize(2);
      PeerStatus other = member(node, allBut(node).get(0));
      assertThat(other.roundTripNanos()).isBetween(1L, 20 * MILLI);
      assertThat(other.observed()).isTrue();
    }
  }

  @Property(tries = 5)
  void shouldFormAClusterOfTwentyAtOnce(@ForAll long seed) {
    start(seed, 20);
    run(15);
    assertConverged();
    assertVerdicts(SUSPECT).isEmpty();
    hang(2.5, 4.2, 6.5, n(7));
    assertOnly(n(7));
  }

  /** Their rosters differ for seconds, and so do their ideas of who observes whom. */
  @Property(tries = 3)
  void shouldSuspectNobodyWhenAHundredJoinThroughOneSeed(@ForAll long seed) {
    start(seed, 1);
    run(3);
    for (int number = 2; number <= 100; number++) {
      cluster.time.later(cluster.random.nextLong(SECOND), cluster.add("n" + number)::start);
    }
    cluster.seeds.retainAll(List.of(n(1).info.gossip()));
    run(15);
    assertVerdicts(SUSPECT, UNREACHABLE, DEAD).isEmpty();
  }

  @Property(tries = 5)
  void shouldNotSuspectANodeThatMissedTheGoodbyesOfItsObservers(@ForAll long seed) {
    warm(seed, 16);
    SimNode deaf = n(9);
    network(cut((from, to) -> to == deaf));
    allBut(deaf).stream().filter(it -> it.subjects.containsKey(deaf.id)).forEach(SimNode::leave);
    run(3);
    heal();
    run(15);
    assertVerdicts(SUSPECT, UNREACHABLE, DEAD).noneMatch(verdict -> verdict.subject() == deaf);
  }

  /** Pauses nodes for 10 s, and checks when each of the others gives its verdicts. */
  private void hang(double unreachableMax, double deadMin, double deadMax, SimNode... hung) {
    sinceNanos = cluster.time.now();
    List.of(hung).forEach(SimNode::pause);
    run(10);
    for (SimNode node : allBut(hung)) {
      for (SimNode subject : hung) {
        assertSeconds(node, subject, UNREACHABLE).isLessThan(unreachableMax);
        assertSeconds(node, subject, DEAD).isBetween(deadMin, deadMax);
      }
    }
  }

  @Property(tries = 200)
  void shouldKnowAKilledNodeAtOnce(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 6) int size) {
    warm(seed, size);
    n(2).kill();
    run(3);
    for (SimNode node : allBut()) {
      assertSeconds(node, n(2), DEAD).isLessThan(0.5);
      assertRefused(node, n(2));
    }
    assertOnly(n(2));
  }

  /** The kernel closes the sockets of a killed process one by one, and its port may be the last. */
  @Property(tries = 100)
  void shouldKnowAKilledNodeWhosePortAcceptedTheFirstProbe(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 6) int size) {
    warm(seed, size);
    n(2).pause();
    for (SimNode node : allBut(n(2))) {
      if (node.subjects.containsKey(n(2).id)) {
        node.membership.onConnectionLost(n(2).id, true, node.clock());
      }
    }
    run(0.03);
    n(2).stop();
    run(3);
    for (SimNode node : allBut()) {
      assertSeconds(node, n(2), DEAD).isLessThan(1.0);
      assertRefused(node, n(2));
    }
    assertOnly(n(2));
  }

  /** The close can overtake the answers that the node sends as it wakes. */
  @Property(tries = 500)
  void shouldKnowTheOtherNodeOfTwoIfItIsKilledJustAfterAPause(@ForAll long seed) {
    start(seed, 2, GossipOptions.defaults(), new Profile("jitter", 1, 3, 0, 0, 0, 0, 1e8));
    run(15 + cluster.random.nextDouble(5));
    n(2).pause();
    run(2);
    n(2).resume();
    run(cluster.random.nextDouble(0.05));
    n(2).kill();
    run(10);
    assertThat(member(n(1), n(2)).state()).isEqualTo(DEAD);
  }

  @Property(tries = 30)
  void shouldKnowTheOtherNodeOfTwoIfItIsKilledAfterItHasHeardNothing(@ForAll long seed) {
    warm(seed, 2);
    network(cut((from, to) -> from == n(1)));
    run(30);
    heal();
    n(2).kill();
    run(10);
    assertThat(member(n(1), n(2)).state()).isEqualTo(DEAD);
  }

  /** With these seeds, a survivor disputed the verdict although its own probe was refused. */
  @Example
  void shouldNotContradictADeathThatItsOwnProbeConfirms() {
    List.of(31, 34, 36).forEach(seed -> shouldKnowAKilledNodeAtOnce(seed, 4));
  }

  /** A node that missed the gossip learns of the death from a roster, and still learns why. */
  @Property
  void shouldTellTheEvidenceInARowOfTheRoster(@ForAll long seed) {
    warm(seed, 6);
    network(cut((from, to) -> from == n(6) || to == n(6)));
    n(2).kill();
    run(20);
    network(cut((from, to) -> from == n(6) && to == n(2)));
    run(20);
    assertState(allBut(), List.of(n(2)), DEAD);
    assertRefused(n(6), n(2));
  }

  @Property
  void shouldKnowAKilledNodeWithoutAReset(@ForAll long seed) {
    warm(seed, 3);
    n(2).stop();
    run(3);
    assertState(allBut(), List.of(n(2)), DEAD);
  }

  @Property(tries = 12)
  void shouldForgiveAPauseOfFourSeconds(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 6) int size) {
    warm(seed, size);
    n(2).pause();
    run(4);
    n(2).resume();
    allBut(n(2)).forEach(node -> assertSeconds(node, n(2), UNREACHABLE).isLessThan(2.0));
    run(6);
    assertVerdicts(DEAD).isEmpty();
    assertOnly(n(2));
    assertAllAlive();
  }

  @Property(tries = 15)
  void shouldConvictAHungNodeAndTakeItBack(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 6) int size) {
    warm(seed, size);
    hangAndReturn(0);
  }

  @Property
  void shouldConvictAHungNodeOnABusyMachine(@ForAll long seed) {
    start(seed, 3, GossipOptions.defaults(), delay(20));
    allBut().forEach(node -> node.tickJitterNanos = 200 * MILLI);
    run(15);
    hangAndReturn(0);
  }

  @Property
  void shouldLearnOfItsDeathThoughTheFirstWordsAreLost(@ForAll long seed) {
    warm(seed, 3);
    hangAndReturn(0.6);
  }

  private void hangAndReturn(double deafSeconds) {
    long incarnation = n(2).membership.incarnation();
    hang(2.0, 4.2, 6.0, n(2));
    n(2).resume();
    network(cut((from, to) -> to == n(2)));
    run(deafSeconds);
    heal();
    run(5);
    assertThat(n(2).membership.incarnation()).isGreaterThan(incarnation);
    // The node learns exactly once that its clients were taken over, whichever message it reads
    // first.
    assertVerdicts(ALIVE).filteredOn(v -> v.observer() == n(2) && v.subject() == n(2)).hasSize(1);
    assertOnly(n(2));
    assertAllAlive();
  }

  @Example
  void shouldMeetItsTimes() {
    for (int seed = 0; seed < 30; seed++) {
      warm(seed, seed < 15 ? 3 : 5);
      // The last beat is up to an interval older than the fault.
      hang(1.3, 4.45, 5.2, n(2));
    }
  }

  @Property
  void shouldSurviveTwoHungOfFive(@ForAll long seed) {
    warm(seed, 5);
    hang(2.0, 4.2, 6.0, n(2), n(3));
  }

  @Property
  void shouldHoldASilentPeerOfTwoUnreachableAndNeverDead(@ForAll long seed) {
    warm(seed, 2);
    n(2).pause();
    run(60);
    assertSeconds(n(1), n(2), UNREACHABLE).isLessThan(3.0);
    assertVerdicts(DEAD).isEmpty();
    n(2).resume();
    run(5);
    assertAllAlive();
  }

  @Property
  void shouldProveEveryCrashAlone(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 16) int size) {
    warm(seed, size);
    List<SimNode> others = allBut(n(1));
    others.forEach(SimNode::kill);
    run(4);
    assertState(List.of(n(1)), others, DEAD);
  }

  @Property
  void shouldRemoveSilentNodesWithoutAMajority(@ForAll long seed) {
    warm(seed, 10);
    List<SimNode> others = allBut(n(1), n(2));
    others.forEach(SimNode::powerOff);
    run(60);
    assertState(allBut(), others, UNREACHABLE);
    others.forEach(node -> n(1).membership.declareGone(node.id, "removed", n(1).clock()));
    run(0.01);
    n(1).leave();
    run(15);
    assertConverged();
  }

  @Property
  void shouldDeclareNodesDeadWhoseObserversFailedWithThem(@ForAll long seed) {
    warm(seed, 21);
    List<SimNode> all = new ArrayList<>(allBut());
    Collections.shuffle(all, new Random(seed));
    all.subList(0, 10).forEach(SimNode::powerOff);
    run(25);
    assertConverged();
  }

  @Property
  void shouldTolerateAPauseButNoLongerOne(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 9) int size) {
    start(
        seed,
        size,
        GossipOptions.defaults().withToleratedPause(Scheduler.nanos(20)),
        Network.Profile.LAN);
    run(20);
    n(1).pause(Scheduler.nanos(20));
    run(40);
    assertVerdicts(UNREACHABLE, DEAD).isEmpty();
    n(1).pause();
    run(23);
    assertState(allBut(n(1)), List.of(n(1)), UNREACHABLE);
  }

  /** An isolated node withdraws its accusations, but that is no evidence about the accused. */
  @Property(tries = 30)
  void shouldNotTakeBackASuspicionBecauseItIsDeaf(@ForAll long seed) {
    warm(seed, 3);
    allBut(n(1)).forEach(SimNode::pause);
    run(20);
    assertVerdicts(ALIVE).noneMatch(v -> v.atNanos() > sinceNanos);
    allBut(n(1)).forEach(SimNode::resume);
    run(15);
    assertAllAlive();
  }

  @Property
  void shouldStartThoughItsOnlyPeerDiesAtOnce(@ForAll long seed) {
    start(seed, 2);
    run(0.9);
    n(2).powerOff();
    run(20);
    assertImpaired(n(1), false);
    assertState(List.of(n(1)), List.of(n(2)), UNREACHABLE);
  }

  @Property
  void shouldReplaceARestartedNode(@ForAll long seed) {
    warm(seed, 3);
    n(2).kill();
    run(0.05 + cluster.random.nextDouble());
    n(2).start();
    run(5);
    assertAllAlive();
    for (SimNode node : allBut(n(2))) {
      assertThat(member(node, n(2)).incarnation()).isGreaterThanOrEqualTo(n(2).birth);
      assertSeconds(node, n(2), DEAD).isPositive();
    }
    assertOnly(n(2));
  }

  @Property
  void shouldTakeBackANodeWhoseClockWentBack(@ForAll long seed) {
    warm(seed, 3);
    n(2).kill();
    run(1);
    n(2).start(1_600_000_000L);
    run(5);
    assertAllAlive();
    assertThat(n(2).membership.incarnation()).isGreaterThan(n(1).birth);
  }

  /** A node without a disk or clock battery restarts with a new address and a clock far behind. */
  @Property
  void shouldTakeBackANodeFromElsewhereWhoseClockWentBack(@ForAll long seed) {
    warm(seed, 4);
    n(4).kill();
    run(1);
    cluster.add("n4", new Endpoint("10.0.0.44", 7946)).start(1_600_000_000L);
    run(10);
    assertAllAlive();
    assertThat(member(n(1), n(4)).node().gossip().host()).isEqualTo("10.0.0.44");
  }

  @Example
  void shouldKnowThatAnAddressHasANewOwner() {
    warm(1, 3);
    n(2).stop();
    cluster.add("other", n(2).info.gossip()).start();
    run(5);
    assertState(List.of(n(1), n(3)), List.of(n(2)), DEAD);
    assertAllAlive();
  }

  @Property
  void shouldSeeANodeLeave(@ForAll long seed) {
    warm(seed, 4);
    n(2).leave();
    run(10);
    assertState(allBut(), List.of(n(2)), LEFT);
    assertVerdicts(SUSPECT).isEmpty();
  }

  @Example
  void shouldStayBelowItsByteBudget() {
    for (int size : List.of(3, 5, 20)) {
      assertThat(SimCluster.stable(7, size).bytesPerSecond(30)).isLessThan(size <= 5 ? 640 : 1300);
    }
  }

  /** Pauses nodes together, and then lets them run. */
  private void pause(double seconds, double runSeconds, SimNode... nodes) {
    sinceNanos = cluster.time.now();
    List.of(nodes).forEach(SimNode::pause);
    run(seconds);
    List.of(nodes).forEach(SimNode::resume);
    run(runSeconds);
  }

  private void pauseThreeTimes(double seconds, SimNode node) {
    for (int i = 0; i < 3; i++) {
      pause(seconds, 0.5, node);
      allBut(node).forEach(other -> assertSeconds(other, node, UNREACHABLE).isLessThan(2.5));
    }
  }

  private void assertPausing(SimNode subject) {
    assertState(allBut(), List.of(subject), UNREACHABLE);
    assertThat(allBut()).allMatch(node -> member(node, subject).pausing());
    assertThat(allBut(subject))
        .allMatch(node -> member(node, subject).reason().contains("keeps pausing"));
  }

  @Property(tries = 15)
  void shouldHoldANodeThatKeepsPausingUntilItIsSteady(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 25) int size) {
    warm(seed, size);
    pauseThreeTimes(3, n(1));
    long heldNanos = cluster.time.now();
    for (int i = 0; i < 12; i++) {
      assertPausing(n(1));
      pause(3, 0.5, n(1));
    }
    run(18);
    assertVerdicts(ALIVE).noneMatch(v -> v.subject() == n(1) && v.atNanos() > heldNanos);
    run(4);
    assertConverged();
    assertVerdicts(DEAD).isEmpty();
    assertOnly(n(1));
  }

  @Property
  void shouldHoldANodeThatKeepsReturningFromTheDead(@ForAll long seed) {
    warm(seed, 5);
    for (int i = 0; i < 5; i++) {
      pause(10, 6, n(2));
    }
    assertPausing(n(2));
    run(16);
    assertConverged();
  }

  @Property
  void shouldForgetPausesThatAreFarApart(@ForAll long seed) {
    warm(seed, 3);
    for (int i = 0; i < 4; i++) {
      pause(3, 3, n(2));
      assertAllAlive();
      run(20);
    }
  }

  @Property
  void shouldNoticeEveryPauseOfOneOfTwoAndHoldNeither(@ForAll long seed) {
    warm(seed, 2);
    for (int i = 0; i < 20; i++) {
      pause(10, 6, n(2));
      assertSeconds(n(1), n(2), UNREACHABLE).isLessThan(2.0);
      assertAllAlive();
    }
  }

  @Property
  void shouldHoldNoNodeWhenAllPauseTogether(@ForAll long seed) {
    warm(seed, 3);
    for (int i = 0; i < 8; i++) {
      pause(3, 0.5, n(1), n(2), n(3));
    }
    assertVerdicts(UNREACHABLE).isEmpty();
  }

  @Property
  void shouldKeepAMajorityWhenAllPauseInTurn(@ForAll long seed) {
    warm(seed, 3);
    for (int i = 0; i < 18; i++) {
      pause(3, 1.5, n(1 + i % 3));
      assertThat(allBut()).filteredOn(node -> member(node, node).pausing()).hasSizeLessThan(2);
    }
  }

  @Property
  void shouldNeedAPausingNodeAgainWhenAnotherHangs(@ForAll long seed) {
    warm(seed, 3);
    pauseThreeTimes(3, n(3));
    n(2).pause();
    run(10);
    assertState(List.of(n(1), n(3)), List.of(n(2)), DEAD);
    assertState(List.of(n(1), n(3)), List.of(n(3)), ALIVE);
  }

  @Property
  void shouldConvictAPausingNodeThatHangsAndTrustItsNextProcess(@ForAll long seed) {
    warm(seed, 5);
    pauseThreeTimes(3, n(2));
    n(2).pause();
    run(7);
    assertState(allBut(n(2)), List.of(n(2)), DEAD);
    n(2).kill();
    n(2).start();
    run(5);
    assertAllAlive();
  }

  @Property
  void shouldNotTakeLostPacketsForPauses(@ForAll long seed) {
    warm(seed, 5);
    for (int i = 0; i < 6; i++) {
      network(cut((from, to) -> from == n(2) || to == n(2)));
      run(3);
      heal();
      run(1);
      assertThat(allBut()).noneMatch(node -> member(node, n(2)).pausing());
    }
  }

  @Property
  void shouldNoticeFailuresAlthoughItKeepsStalling(@ForAll long seed) {
    warm(seed, 6);
    List<SimNode> others = allBut(n(1));
    others.forEach(SimNode::powerOff);
    for (int i = 0; i < 5; i++) {
      n(1).pause(Scheduler.nanos(1.2));
      run(3);
    }
    assertState(List.of(n(1)), others, UNREACHABLE);
  }

  @Property(tries = 3)
  void shouldNoticeCrashesWithinAToleratedPause(@ForAll long seed) {
    start(
        seed,
        20,
        GossipOptions.defaults().withToleratedPause(Scheduler.nanos(60)),
        Network.Profile.LAN);
    run(20);
    List<SimNode> others = allBut(n(1));
    others.forEach(SimNode::kill);
    run(15);
    assertThat(others).extracting(it -> member(n(1), it).state()).isSubsetOf(UNREACHABLE, DEAD);
  }

  @Property
  void shouldDeclareNodesDeadWithItsQuorum(@ForAll long seed) {
    start(seed, 7, GossipOptions.defaults().withQuorum(3), Network.Profile.LAN);
    run(20);
    allBut(n(1), n(2), n(3)).forEach(SimNode::powerOff);
    run(25);
    assertConverged();
  }

  @Property
  void shouldProveACrashAfterALongHang(@ForAll long seed) {
    warm(seed, 2);
    n(2).pause();
    run(40);
    n(2).kill();
    run(4);
    assertConverged();
  }

  /** Pings keep the peer live anyway. Only the stall guard also spares it the suspicion. */
  @Property
  void shouldNotEvenSuspectItsOnlyPeerAfterItsOwnStall(@ForAll long seed) {
    warm(seed, 2);
    n(1).pause(Scheduler.nanos(10));
    run(20);
    assertVerdicts(SUSPECT).noneMatch(v -> v.observer() == n(1));
  }
}
