package io.phial.core.phi;

/**
 * Models the arrival times of a client's beats. The caller stores each client's state in {@link
 * #WORDS} longs, so a million clients fit in a flat array. The model holds the statistics that
 * clients share. Not thread-safe. Only {@link #exported} and gaps with a missing beat allocate.
 *
 * <p>Times are nanoseconds on any monotonic clock, compared by subtraction. For every state:
 *
 * <ol>
 *   <li>{@link #phi} is finite, never negative, never NaN, and never decreases during a silence;
 *   <li>{@link #deadlineNanos} is the first instant at which {@link #phi} reaches the threshold.
 * </ol>
 */
public interface ArrivalModel {
  /** Longs of state per client. */
  int WORDS = 4;

  /** Maximum size of an exported estimate in bytes. */
  int EXPORT_BYTES_MAX = 40;

  /** Maximum interval. Longer intervals are clamped. */
  long INTERVAL_NANOS_MAX = 7L * 86_400_000_000_000L;

  /** Minimum interval. Shorter intervals are clamped. */
  long INTERVAL_NANOS_MIN = 1_000_000L;

  /**
   * Starts a new estimate as if a beat had just arrived. The next arrival only sets the schedule,
   * because its phase is arbitrary.
   */
  void start(long[] state, int at, long intervalNanos, long nowNanos);

  /** Applies an announced interval change. Resets the schedule and keeps the relative jitter. */
  void changeInterval(long[] state, int at, long intervalNanos, long nowNanos);

  /**
   * Records an arrival.
   *
   * @param beats how far the sequence number advanced; if 0 (unknown), the model rounds the gap to
   *     whole intervals
   * @param learn false if the client was suspected. Its own estimate then ignores the gap, and the
   *     shared statistics count it in full only if the silence ended soon afterwards
   */
  void onArrival(long[] state, int at, long nowNanos, int beats, boolean learn);

  /** Advances the schedule without learning from the beat, which was queued during a stall. */
  void onQueued(long[] state, int at, long nowNanos, int beats);

  /** Returns -log10 of the probability that a live client stays silent this long. */
  double phi(long[] state, int at, long nowNanos);

  /** The first instant at which phi reaches the threshold, if no beat comes. */
  long deadlineNanos(long[] state, int at, double threshold);

  /**
   * Moves the schedule later, which restarts the silence. A caller that stalled should pause its
   * own clock instead, so that the current silence continues unchanged.
   */
  void shift(long[] state, int at, long laterNanos);

  /** Returns how many beats have been due since the last arrival. */
  double beatsMissed(long[] state, int at, long nowNanos);

  /** Returns the moving average of the client's loss rate, 0 to 1. */
  double lossRate(long[] state, int at);

  /** Returns the arrival time of the last beat. */
  long lastArrivalNanos(long[] state, int at);

  /** Returns the current interval. */
  long intervalNanos(long[] state, int at);

  /** Returns whether an observed interval has replaced the agreed one. */
  boolean isFoundOut(long[] state, int at);

  /** Exports the estimate without timestamps, in at most {@link #EXPORT_BYTES_MAX} bytes. */
  byte[] exported(long[] state, int at);

  /**
   * Restores an exported estimate as if a beat had just arrived.
   *
   * @return false, leaving the state unchanged, if the bytes are malformed or from another model or
   *     version
   */
  boolean restore(long[] state, int at, byte[] exported, long nowNanos);
}
