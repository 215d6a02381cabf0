package io.phial.agent;

/** Counts a slow check as all those that were due meanwhile. Not thread-safe. */
final class DueChecks {
  private final long intervalNanos;
  private final long timeoutNanos;
  private long checkedNanos = System.nanoTime();

  DueChecks(AgentConfig config) {
    this.intervalNanos = config.interval().toNanos();
    this.timeoutNanos = config.timeout().toNanos();
  }

  /** Call it when a check has ended. Runs the action once for each check that it stands for. */
  void forEach(Runnable action) {
    long nowNanos = System.nanoTime();
    long tookNanos = Math.min(nowNanos - checkedNanos + intervalNanos / 4, timeoutNanos);
    checkedNanos = nowNanos;
    for (long i = Math.max(1, tookNanos / intervalNanos); i > 0; i--) {
      action.run();
    }
  }
}
