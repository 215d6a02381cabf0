package io.phial.chaos.sim;

import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberState;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;

/** Measures the time until all other nodes mark a node UNREACHABLE, and then DEAD. */
final class HangTimer implements BiConsumer<SimNode, MemberEvent> {
  private final World world;
  private final SimNode subject;
  private final long sinceNanos;
  private final int others;
  private final Set<SimNode> unreachable = new HashSet<>();
  private final Set<SimNode> dead = new HashSet<>();
  private double unreachableMillis = Double.NaN;
  private double deadMillis = Double.NaN;

  /** Starts now and listens. */
  HangTimer(World world, SimNode subject) {
    this.world = world;
    this.subject = subject;
    sinceNanos = world.now();
    others = (int) world.nodes().stream().filter(node -> node.up && node != subject).count();
    world.listen(this);
  }

  @Override
  public void accept(SimNode observer, MemberEvent event) {
    if (observer == subject || !event.node().id().equals(subject.id)) {
      return;
    }
    double millis = (world.now() - sinceNanos) / 1e6;
    boolean isDead = event.to() == MemberState.DEAD;
    if (isDead || event.to() == MemberState.UNREACHABLE) {
      if (unreachable.add(observer) && unreachable.size() == others) {
        unreachableMillis = millis;
      }
    }
    if (isDead && dead.add(observer) && dead.size() == others) {
      deadMillis = millis;
    }
  }

  /** Returns the nodes that have not declared the subject DEAD. */
  List<SimNode> unaware() {
    return world.nodes().stream()
        .filter(node -> node.up && node != subject && !dead.contains(node))
        .toList();
  }

  void stop() {
    world.unlisten(this);
  }

  /** Time until all others reported UNREACHABLE or DEAD; NaN if some never did. */
  double unreachableMillis() {
    return unreachableMillis;
  }

  /** Time until all others reported DEAD; NaN if some never did. */
  double deadMillis() {
    return deadMillis;
  }
}
