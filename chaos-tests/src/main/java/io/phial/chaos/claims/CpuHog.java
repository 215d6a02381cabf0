package io.phial.chaos.claims;

import java.time.Duration;

/** Spins one thread per core until it is closed or its time is up. */
public final class CpuHog implements AutoCloseable {
  private final long untilNanos;
  private volatile boolean closed;

  private CpuHog(long untilNanos) {
    this.untilNanos = untilNanos;
  }

  /** Starts the load, which ends by itself after the limit. */
  public static CpuHog start(Duration limit) {
    CpuHog busy = new CpuHog(System.nanoTime() + limit.toNanos());
    for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
      Thread spinner = new Thread(busy::spin, "spinner-" + i);
      spinner.setDaemon(true);
      spinner.start();
    }
    return busy;
  }

  private void spin() {
    while (isBusy()) {
      // Reading the clock is enough to keep the core busy.
    }
  }

  /** Returns whether the load is still running. */
  public boolean isBusy() {
    return !closed && untilNanos - System.nanoTime() > 0;
  }

  @Override
  public void close() {
    closed = true;
  }
}
