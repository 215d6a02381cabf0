package io.phial.chaos.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.simulator.Network.Profile;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.chaos.simulator.SimCluster.Verdict;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import java.util.List;
import java.util.StringJoiner;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import org.assertj.core.api.AbstractDoubleAssert;
import org.assertj.core.api.ListAssert;

/** Shorthands and assertions for tests of a {@link SimCluster}. Failures show all its events. */
@PropertyDefaults(tries = 10, shrinking = ShrinkingMode.OFF)
abstract class ScriptedCluster {
  SimCluster cluster;

  /** Detection times count from here. */
  long sinceNanos;

  private StringJoiner log;

  /** Starts nodes n1, n2 and so on at the same time, in a new cluster. */
  void start(long seed, int size, GossipOptions options, Profile network) {
    log = new StringJoiner("\n").add("\nseed " + seed);
    cluster = new SimCluster(seed, options, network, 1);
    cluster.out = log::add;
    cluster.add(size).forEach(SimNode::start);
  }

  void start(long seed, int size) {
    start(seed, size, GossipOptions.defaults(), Profile.LAN);
  }

  /** Starts a cluster and lets it learn its network. */
  void warm(long seed, int size) {
    start(seed, size);
    run(15 + cluster.random.nextInt(20));
    sinceNanos = cluster.time.now();
  }

  void run(double seconds) {
    cluster.run(seconds);
  }

  SimNode n(int number) {
    return cluster.node("n" + number);
  }

  List<SimNode> allBut(SimNode... excluded) {
    return cluster.allBut(excluded);
  }

  /** Replaces the faults of the network. */
  void network(Rule... rules) {
    heal();
    cluster.network.rules.addAll(List.of(rules));
  }

  void heal() {
    cluster.network.rules.clear();
  }

  PeerStatus member(SimNode observer, SimNode subject) {
    return observer.membership.members(observer.clock()).stream()
        .filter(member -> member.node().id().equals(subject.id))
        .findFirst()
        .orElseThrow(() -> new AssertionError(observer + " does not know " + subject + log));
  }

  /** Asserts on all verdicts since the start that give one of these states. */
  ListAssert<Verdict> assertVerdicts(PeerState... states) {
    return assertThat(cluster.verdicts.stream().filter(v -> v.is(states)).toList())
        .as(log::toString);
  }

  /** Asserts on the seconds until the observer gave this verdict, which it must have. */
  AbstractDoubleAssert<?> assertSeconds(SimNode observer, SimNode subject, PeerState to) {
    double millis = cluster.millisUntil(observer, subject, sinceNanos, to);
    return assertThat(millis / 1e3).as(log::toString).isNotNaN();
  }

  void assertState(List<SimNode> observers, List<SimNode> subjects, PeerState state) {
    for (SimNode observer : observers) {
      assertThat(subjects)
          .as(() -> "the view of " + observer + log)
          .allMatch(subject -> member(observer, subject).state() == state, state.name());
    }
  }

  void assertAllAlive() {
    assertState(allBut(), allBut(), PeerState.ALIVE);
  }

  /** Asserts that no other node came under lasting suspicion. */
  void assertOnly(SimNode subject) {
    assertVerdicts(PeerState.UNREACHABLE, PeerState.DEAD).allMatch(v -> v.subject() == subject);
  }

  void assertRefused(SimNode observer, SimNode subject) {
    assertThat(member(observer, subject).reason()).as(log::toString).contains("probe refused");
    assertThat(member(observer, subject).hasRefused()).isTrue();
  }

  void assertImpaired(SimNode node, boolean expected) {
    assertThat(node.membership.isImpaired()).as(() -> node.id + log).isEqualTo(expected);
  }

  /** Asserts that all nodes have a majority, are not impaired, and have a correct view. */
  void assertConverged() {
    assertThat(Invariants.viewErrors(cluster)).as(log::toString).isEmpty();
  }
}
