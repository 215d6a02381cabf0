package io.phial.core.phi;

/**
 * Decides when to rebuild a table and how much to decay its counts. A table is rebuilt after
 * growing by a sixteenth, or sooner after outliers. A new class therefore learns quickly, and an
 * established one costs almost nothing per beat.
 */
final class TableRebuildPolicy {
  private static final double GROWTH = 1 / 16.0;
  private static final int PENDING_MIN = 8;
  private static final int RARE = 64;
  private static final double CALM = 16_384;

  /** The minimum time span of a busy table's history. */
  private static final double MEMORY_NANOS = 600e9;

  private final double memoryBeats;
  private double held;
  private int pending;
  private int urgent;
  private int pendingMax = 1;
  private boolean refreshed;
  private long refreshedNanos;

  TableRebuildPolicy(double memoryBeats) {
    this.memoryBeats = memoryBeats;
  }

  void counted(int beats) {
    pending += beats;
  }

  /** Returns the number of beats until the table is stale; at least 1. */
  int left() {
    return Math.max(1, pendingMax - pending - urgent);
  }

  /** Brings the next rebuild forward after an outlier. */
  void hurry() {
    urgent += RARE;
  }

  /** True if there is enough data to count only a sample of the usual beats. */
  boolean isCalm() {
    return held >= CALM && pendingMax > 0;
  }

  boolean isStale() {
    return pending + urgent >= pendingMax;
  }

  /** Marks the table as stale. */
  void spoil() {
    pendingMax = 0;
  }

  /** Starts a new period and returns the decay factor for the counts. */
  double renew(long nowNanos) {
    double share = pending / memoryBeats;
    if (refreshed) {
      share = Math.min(share, Math.max(0, nowNanos - refreshedNanos) / MEMORY_NANOS);
    }
    refreshed = true;
    refreshedNanos = nowNanos;
    return renewed(Math.exp(-share));
  }

  private double renewed(double factor) {
    held = (held + pending) * factor;
    pending = 0;
    urgent = 0;
    pendingMax = PENDING_MIN + (int) Math.min(1e9, GROWTH * held);
    return factor;
  }

  /** Shrinks the history to at most this many beats and returns the decay factor. */
  double forget(double beats) {
    return renewed(Math.min(1, beats / Math.max(1, held + pending)));
  }
}
