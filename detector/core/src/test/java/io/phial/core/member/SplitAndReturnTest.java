package io.phial.core.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** Tests partitions, their survivors, and nodes that return late or at a new address. */
final class SplitAndReturnTest {
  /** A firewall REJECT looks like a closed port. The larger side must not be declared dead. */
  @Property(tries = 30, shrinking = ShrinkingMode.OFF)
  void shouldNotTakeAFirewallForADeadProcess(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 7) int size, @ForAll boolean resets) {
    SimCluster cluster = ClusterScenarioTest.warm(seed, size);
    Set<String> few = Set.copyOf(List.copyOf(cluster.nodes.keySet()).subList(0, size / 2));
    cluster.rejects = true;
    cluster.cut = (from, to) -> few.contains(from) != few.contains(to);
    if (resets) {
      cluster.nodes.values().forEach(SimCluster.SimNode::resetAcrossCuts);
    }
    cluster.run(20);
    for (SimCluster.Seen seen : cluster.events(MemberState.DEAD)) {
      assertThat(few).as(cluster::story).contains(seen.event().node().id());
      assertThat(few).as(cluster::story).doesNotContain(seen.observer());
      assertThat(2 * few.size()).as(cluster::story).isLessThan(size);
    }
    cluster.cut = (from, to) -> false;
    cluster.run(15);
    ClusterScenarioTest.assertAllAlive(cluster);
  }

  /** A node without a disk or clock battery restarts with a new address and a clock far behind. */
  @Property(tries = 10, shrinking = ShrinkingMode.OFF)
  void shouldTakeBackANodeFromElsewhereWhoseClockWentBack(@ForAll long seed) {
    SimCluster cluster = ClusterScenarioTest.warm(seed, 4);
    cluster.node("n4").kill();
    cluster.run(1);
    cluster.start("n4", "10.0.0.44", 1_600_000_000L);
    cluster.run(10);
    ClusterScenarioTest.assertAllAlive(cluster);
    assertThat(cluster.node("n1").member("n4").node().gossip().host()).isEqualTo("10.0.0.44");
  }

  /** Short beats carry a 16-bit sequence number. This gap exceeds half of that range. */
  @Test
  void shouldHearANodeAgainAfterHalfADay() {
    MemberOptions coarse =
        new MemberOptions(
            SimCluster.SECOND, 4 * SimCluster.SECOND, 4, 2.5, 5, 24 * SimCluster.SECOND);
    SimCluster cluster = new SimCluster(1, coarse).start(3);
    cluster.run(200);
    cluster.cut = (from, to) -> !from.equals("n3") && !to.equals("n3");
    cluster.run(4 * 40_000);
    cluster.cut = (from, to) -> false;
    cluster.run(40);
    int before = cluster.seen.size();
    cluster.run(400);
    assertThat(cluster.node("n1").member("n2").phi()).isLessThan(coarse.suspectPhi());
    assertThat(cluster.seen).as(cluster::story).hasSize(before);
  }

  /** With two of four nodes left, a stall or restart must not leave one permanently impaired. */
  @Property(tries = 15, shrinking = ShrinkingMode.OFF)
  void shouldBeFitAgainWhenHalfOfTheClusterIsGone(@ForAll long seed, @ForAll boolean restarts) {
    SimCluster cluster = ClusterScenarioTest.warm(seed, 4);
    Set<String> lost = Set.of("n3", "n4");
    cluster.cut = (from, to) -> lost.contains(from) || lost.contains(to);
    cluster.run(20);
    SimCluster.SimNode one = cluster.node("n1");
    if (restarts) {
      one.kill();
      cluster.run(1);
      one.restart(1_700_000_100L);
    } else {
      one.pause();
      cluster.run(1.5);
      one.resume();
    }
    cluster.run(20);
    for (String id : List.of("n1", "n2")) {
      assertThat(cluster.node(id).membership.isImpaired()).as(cluster::story).isFalse();
      for (String other : lost) {
        assertThat(cluster.state(id, other)).as(cluster::story).isEqualTo(MemberState.UNREACHABLE);
      }
    }
  }

  @Property(tries = 10, shrinking = ShrinkingMode.OFF)
  void shouldStartThoughItsOnlyPeerDiesAtOnce(@ForAll long seed) {
    SimCluster cluster = new SimCluster(seed).start(2);
    cluster.run(0.9);
    cluster.node("n2").kill();
    cluster.run(20);
    assertThat(cluster.node("n1").membership.isImpaired()).as(cluster::story).isFalse();
    assertThat(cluster.state("n1", "n2")).as(cluster::story).isEqualTo(MemberState.UNREACHABLE);
  }

  /** An isolated node withdraws its accusations, but that is no evidence about the accused. */
  @Property(tries = 30, shrinking = ShrinkingMode.OFF)
  void shouldNotTakeBackASuspicionBecauseItIsDeaf(@ForAll long seed) {
    SimCluster cluster = ClusterScenarioTest.warm(seed, 3);
    cluster.node("n2").pause();
    cluster.node("n3").pause();
    double since = cluster.seconds();
    cluster.run(20);
    assertThat(cluster.seen)
        .as(cluster::story)
        .noneMatch(seen -> seen.at() > since && seen.event().to() == MemberState.ALIVE);
    cluster.node("n2").resume();
    cluster.node("n3").resume();
    cluster.run(15);
    ClusterScenarioTest.assertAllAlive(cluster);
  }
}
