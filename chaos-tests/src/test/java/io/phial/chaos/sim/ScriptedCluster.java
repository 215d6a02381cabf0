package io.phial.chaos.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.member.Member;
import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberOptions;
import io.phial.core.member.MemberState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import org.assertj.core.api.AbstractDoubleAssert;
import org.assertj.core.api.ListAssert;

/** The base of tests that script faults in a {@link World}. Failures show all its events. */
@PropertyDefaults(tries = 10, shrinking = ShrinkingMode.OFF)
abstract class ScriptedCluster {
  /** An event that a node published. */
  record Seen(SimNode observer, SimNode subject, MemberState to, long atNanos) {}

  World world;

  private final List<String> story = new ArrayList<>();
  private final List<Seen> seen = new ArrayList<>();
  private final List<LinkRule> rules = new ArrayList<>();
  private long sinceNanos;

  /** Starts nodes n1, n2 and so on at the same time, in a new world. */
  void start(long seed, int size, MemberOptions options, Climate climate) {
    story.clear();
    seen.clear();
    sinceNanos = 0;
    world = new World(seed, options, climate, 1, Narrator.to(story::add));
    world.listen(this::onEvent);
    for (int number = 1; number <= size; number++) {
      world.create("n" + number);
    }
    world.nodes().forEach(node -> node.boot(world.wallSeconds()));
  }

  void start(long seed, int size) {
    start(seed, size, MemberOptions.defaults(), Climate.LAN);
  }

  private void onEvent(SimNode observer, MemberEvent event) {
    seen.add(new Seen(observer, world.node(event.node().id()), event.to(), world.now()));
  }

  /** Starts a cluster and lets it learn its network. Detection times count from the return. */
  void warm(long seed, int size) {
    start(seed, size);
    run(15 + world.random().nextInt(20));
    startTiming();
  }

  void startTiming() {
    sinceNanos = world.now();
  }

  void run(double seconds) {
    world.run(seconds);
  }

  SimNode n(int number) {
    return world.node("n" + number);
  }

  /** Returns the running or paused nodes, without these. */
  List<SimNode> allBut(SimNode... excluded) {
    return world.nodes().stream().filter(n -> n.up && !List.of(excluded).contains(n)).toList();
  }

  /** Replaces the faults of the network. */
  void network(LinkRule... now) {
    rules.forEach(world.network()::remove);
    rules.clear();
    rules.addAll(List.of(now));
    rules.forEach(world.network()::add);
  }

  void heal() {
    network();
  }

  /** Returns a rule that loses this share of the packets from one node to another. */
  LinkRule loss(double share, BiPredicate<SimNode, SimNode> link) {
    return (from, to, now) -> link.test(world.nodes().get(from), world.nodes().get(to)) ? share : 0;
  }

  LinkRule cut(BiPredicate<SimNode, SimNode> link) {
    return loss(1, link);
  }

  Member member(SimNode observer, SimNode subject) {
    return observer.membership.members(observer.clock()).stream()
        .filter(member -> member.node().id().equals(subject.id))
        .findFirst()
        .orElseThrow(() -> new AssertionError(observer + " does not know " + subject + story()));
  }

  String story() {
    return "\nseed " + world.seed() + "\n" + String.join("\n", story);
  }

  /** Asserts on all events since the start that give one of these states. */
  ListAssert<Seen> assertEvents(MemberState... states) {
    return assertThat(seen.stream().filter(s -> List.of(states).contains(s.to())).toList())
        .as(this::story);
  }

  /** Asserts on the seconds until the observer gave this verdict, which it must have. */
  AbstractDoubleAssert<?> assertSeconds(SimNode observer, SimNode subject, MemberState to) {
    double seconds =
        seen.stream()
            .filter(s -> s.atNanos() >= sinceNanos && s.observer() == observer)
            .filter(s -> s.subject() == subject && s.to() == to)
            .mapToDouble(s -> (s.atNanos() - sinceNanos) / 1e9)
            .findFirst()
            .orElse(Double.NaN);
    return assertThat(seconds).as(this::story).isNotNaN();
  }

  void assertState(List<SimNode> observers, List<SimNode> subjects, MemberState state) {
    for (SimNode observer : observers) {
      for (SimNode subject : subjects) {
        assertThat(member(observer, subject).state())
            .as(() -> observer + " of " + subject + story())
            .isEqualTo(state);
      }
    }
  }

  void assertAllAlive() {
    assertState(allBut(), allBut(), MemberState.ALIVE);
  }

  /** Asserts that no other node came under lasting suspicion. */
  void assertOnly(SimNode subject) {
    assertEvents(MemberState.UNREACHABLE, MemberState.DEAD).allMatch(s -> s.subject() == subject);
  }

  void assertImpaired(SimNode node, boolean expected) {
    assertThat(node.membership.isImpaired()).as(() -> node + story()).isEqualTo(expected);
  }

  /** Asserts that all nodes have a majority, are not impaired, and have a correct view. */
  void assertConverged() {
    new ViewsConverge(world).atEnd();
    assertThat(world.violations()).as(this::story).isEmpty();
  }
}
