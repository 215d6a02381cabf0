package io.phial.agent;

/**
 * What the pod's own readiness probe says, counted as the kubelet counts it. Not thread-safe.
 *
 * <p>The kubelet has the same count unless a failure was hidden from it. From then on only this one
 * is true.
 */
final class ProbeVerdict {
  private final PodReadiness probe;
  private boolean isPassing;
  private int againstInARow;
  private long changedNanos;
  private boolean wasAvailable;
  private long availableNanos;

  ProbeVerdict(PodReadiness probe) {
    this.probe = probe;
  }

  void onResult(boolean hasPassed, long nowNanos) {
    noteAvailability(nowNanos);
    againstInARow = hasPassed == isPassing ? 0 : againstInARow + 1;
    if (againstInARow >= (isPassing ? probe.failures() : probe.successes())) {
      againstInARow = 0;
      isPassing = hasPassed;
      changedNanos = nowNanos;
    }
  }

  /** The program no longer listens. Its successor has proven nothing. */
  void onExit() {
    isPassing = false;
    againstInARow = 0;
    wasAvailable = false;
  }

  boolean isPassing() {
    return isPassing;
  }

  /**
   * Returns whether the probe has let a rollout count this run of the program as available. To keep
   * any other in its Service would let a bad release roll on.
   */
  boolean wasAvailable(long nowNanos) {
    noteAvailability(nowNanos);
    return wasAvailable;
  }

  /** Returns how long ago it first was, or 0 if it has not been. */
  long availableNanos(long nowNanos) {
    return wasAvailable(nowNanos) ? nowNanos - availableNanos : 0;
  }

  /** Returns for how long the probe of a program that was available has failed. */
  long failingNanos(long nowNanos) {
    return (wasAvailable && !isPassing) ? nowNanos - changedNanos : 0;
  }

  private void noteAvailability(long nowNanos) {
    if (!wasAvailable && isPassing) {
      availableNanos = changedNanos + probe.minReady().toNanos();
      wasAvailable = nowNanos - availableNanos >= 0;
    }
  }
}
