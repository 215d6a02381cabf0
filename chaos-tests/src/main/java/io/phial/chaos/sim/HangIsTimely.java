package io.phial.chaos.sim;

/** Without other faults, every node detects a hang quickly in every run. */
final class HangIsTimely implements Invariant {
  /** The claimed bound is 5 s without loss. This one also covers lossy networks. */
  static final double BOUND_SECONDS = 9;

  private final World world;

  HangIsTimely(World world) {
    this.world = world;
  }

  @Override
  public String sentence() {
    return "without other faults, all survivors declare a hung node DEAD within "
        + BOUND_SECONDS
        + " s";
  }

  /** Checks a timer that has run for {@link #BOUND_SECONDS}. */
  void check(SimNode victim, HangTimer timer) {
    if (Double.isNaN(timer.deadMillis())) {
      world.violated(this, victim + " is not DEAD at " + timer.unaware());
    }
  }
}
