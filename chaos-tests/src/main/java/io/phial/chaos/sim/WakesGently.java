package io.phial.chaos.sim;

import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberState;

/** A paused node evicts no healthy peers when it resumes. */
final class WakesGently implements Invariant {
  private static final long WAKING_NANOS = 15 * World.SECOND;

  private final World world;

  WakesGently(World world) {
    this.world = world;
  }

  @Override
  public String sentence() {
    return "a paused node evicts no peers when it resumes";
  }

  @Override
  public void onEvent(SimNode observer, MemberEvent event) {
    SimNode subject = world.node(event.node().id());
    boolean waking = world.now() - observer.wokeNanos < WAKING_NANOS;
    if (!waking || event.to() != MemberState.DEAD || subject == null || subject == observer) {
      return;
    }
    // The current incarnation has been healthy for a minute, so this cannot be a late valid
    // verdict.
    boolean innocent =
        subject.isWell()
            && subject.wellNanos() > 60 * World.SECOND
            && event.incarnation() >= subject.birth;
    if (innocent) {
      world.violated(this, observer + " evicts " + subject + ": " + event.reason());
    }
  }
}
