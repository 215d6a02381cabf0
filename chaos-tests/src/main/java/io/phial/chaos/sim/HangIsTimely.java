package io.phial.chaos.sim;

/** In calm times a hang is known everywhere soon, not only at most nodes or in most worlds. */
final class HangIsTimely implements Invariant {
  /** 5 s are promised without loss; this is for the climates with loss. */
  static final double BOUND_SECONDS = 9;

  private final World world;

  HangIsTimely(World world) {
    this.world = world;
  }

  @Override
  public String sentence() {
    return "without other faults, all survivors declare a hung node DEAD within " + BOUND_SECONDS + " s";
  }

  /** Checks a measurement that has lasted so long. */
  void check(SimNode victim, HangTimer timer) {
    if (Double.isNaN(timer.deadMillis())) {
      world.violated(this, victim + " is not DEAD at " + timer.unaware());
    }
  }
}
