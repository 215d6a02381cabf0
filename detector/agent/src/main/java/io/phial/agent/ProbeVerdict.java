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
  private long passingSinceNanos;
  private boolean wasAvailable;

  ProbeVerdict(PodReadiness probe) {
    this.probe = probe;
  }

  void onResult(boolean hasPassed, long nowNanos) {
    wasAvailable = wasAvailable(nowNanos);
    againstInARow = hasPassed == isPassing ? 0 : againstInARow + 1;
    if (againstInARow >= (isPassing ? probe.failures() : probe.successes())) {
      againstInARow = 0;
      isPassing = hasPassed;
      passingSinceNanos = nowNanos;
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
    return wasAvailable
        || (isPassing && nowNanos - passingSinceNanos >= probe.minReady().toNanos());
  }
}
