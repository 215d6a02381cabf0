package io.phial.core.phi;

import java.nio.ByteBuffer;

/**
 * Computes phi from one sender's own history (Hayashibara et al., <i>The phi accrual failure
 * detector</i>, SRDS 2004). The caller keeps that history in {@link #WORDS} longs, so a million
 * senders fit in a flat array. Senders share nothing. Only {@link #exported} and {@link #restore}
 * allocate.
 *
 * <p>Times are nanoseconds on any monotonic clock, compared by subtraction. For every history:
 *
 * <ol>
 *   <li>{@link #phi} is finite, never negative, and never decreases during a silence;
 *   <li>{@link #deadlineNanos} is the instant at which {@link #phi} reaches the threshold.
 * </ol>
 */
public final class PhiModel {
  /** Longs of state per sender. */
  public static final int WORDS = 4;

  /** Maximum size of an exported history in bytes. */
  public static final int EXPORT_BYTES_MAX = 40;

  /** Maximum interval. Longer intervals are clamped. */
  public static final long INTERVAL_NANOS_MAX = 7L * 86_400_000_000_000L;

  /** Minimum interval. Shorter intervals are clamped. */
  public static final long INTERVAL_NANOS_MIN = 1_000_000L;

  private static final byte FORMAT = 16;
  private static final int EXPORT_BYTES = 1 + 3 * Long.BYTES;
  // Caps deadlines at 73 years, for any threshold and interval.
  private static final long SILENCE_NANOS_MAX = Long.MAX_VALUE / 4;
  private static final double LN10 = Math.log(10);
  private static final int MEMORY = 300;
  private static final double FIRST_SCALE = 0.3;

  private PhiModel() {}

  /**
   * Starts a new history as if a beat had just arrived. The next arrival teaches nothing, because
   * it may come at any point of the interval.
   */
  public static void start(long[] state, int at, long intervalNanos, long nowNanos) {
    state[at + 1] = 0;
    state[at + 2] = 0;
    state[at + 3] = 0;
    changeInterval(state, at, intervalNanos, nowNanos);
  }

  /** Applies an announced interval and restarts the silence. Keeps the history, in intervals. */
  public static void changeInterval(long[] state, int at, long intervalNanos, long nowNanos) {
    revertInterval(state, at, intervalNanos);
    History.lastNanos(state, at, nowNanos);
    History.unphased(state, at, true);
  }

  /** Replaces an interval that was just found out. The silence goes on. */
  public static void revertInterval(long[] state, int at, long intervalNanos) {
    History.intervalNanos(state, at, intervalNanos);
    History.foundOut(state, at, false);
    IntervalLearner.reset(state, at);
  }

  /**
   * Records an arrival and learns from the gap that it ends.
   *
   * @param beats how far the sequence number advanced; if 0 (unknown), the model rounds the gap to
   *     whole intervals
   */
  public static void onArrival(long[] state, int at, long nowNanos, int beats) {
    long gapNanos = nowNanos - History.lastNanos(state, at);
    if (History.isUnphased(state, at)) {
      // This beat may also end an announced silence early, so the time may move back.
      History.unphased(state, at, false);
      History.lastNanos(state, at, nowNanos);
      return;
    }
    if (gapNanos <= 0) {
      return;
    }
    long intervalNanos = History.intervalNanos(state, at);
    if (IntervalLearner.onGap(state, at, gapNanos, beats)) {
      if (History.intervalNanos(state, at) > intervalNanos) {
        History.moments(state, at, 0, 0);
        History.lossRate(state, at, 0);
        History.gaps(state, at, 0);
      }
    } else if (gapNanos >= intervalNanos / 4) {
      learn(state, at, (double) gapNanos / intervalNanos, beats);
    }
    History.lastNanos(state, at, nowNanos);
  }

  private static void learn(long[] state, int at, double gap, int beats) {
    double late = Math.max(0, gap - 1);
    if (late > 3) {
      late = Math.min(late, Math.max(3, latenessAt(state, at, 8)));
    }
    int gaps = History.gaps(state, at) + 1;
    double weight = 1.0 / Math.min(gaps + 10, MEMORY);
    double squares = History.squares(state, at);
    double cubes = History.cubes(state, at);
    History.moments(
        state,
        at,
        squares + weight * (late * late - squares),
        cubes + weight * (late * late * late - cubes));
    double sent = Math.min(4, beats > 0 ? beats : Math.max(1, Math.rint(gap)));
    double loss = History.lossRate(state, at);
    History.lossRate(state, at, loss + weight * (sent - 1 - sent * loss));
    History.gaps(state, at, gaps);
  }

  /** Records an arrival without learning from it, because it was queued during a stall. */
  public static void onQueued(long[] state, int at, long nowNanos, int beats) {
    if (nowNanos - History.lastNanos(state, at) > 0) {
      History.lastNanos(state, at, nowNanos);
    }
  }

  /** Returns -log10 of the probability that a live sender stays silent this long. */
  public static double phi(long[] state, int at, long nowNanos) {
    long intervalNanos = History.intervalNanos(state, at);
    long silenceNanos = nowNanos - History.lastNanos(state, at);
    if (silenceNanos <= intervalNanos) {
      return 0;
    }
    double late = (double) (silenceNanos - intervalNanos) / intervalNanos;
    return late / perPhi(state, at) + rarity(state, at) * Math.min(1, late);
  }

  /** Returns the instant at which phi reaches the threshold, if no beat comes. */
  public static long deadlineNanos(long[] state, int at, double threshold) {
    if (!(threshold > 0)) {
      return History.lastNanos(state, at);
    }
    double silence = (1 + latenessAt(state, at, threshold)) * History.intervalNanos(state, at);
    return History.lastNanos(state, at) + Math.min(SILENCE_NANOS_MAX, (long) Math.ceil(silence));
  }

  private static double latenessAt(long[] state, int at, double phi) {
    double perPhi = perPhi(state, at);
    double rarity = rarity(state, at);
    return Math.max((phi - rarity) * perPhi, phi / (1 / perPhi + rarity));
  }

  private static double prior(long[] state, int at) {
    return 1.0 / Math.min(History.gaps(state, at) + 10, 10 * MEMORY);
  }

  private static double squares(long[] state, int at) {
    return History.squares(state, at) + prior(state, at) * 2 * FIRST_SCALE * FIRST_SCALE;
  }

  private static double scale(long[] state, int at) {
    double first = prior(state, at) * 6 * FIRST_SCALE * FIRST_SCALE * FIRST_SCALE;
    return (History.cubes(state, at) + first) / (3 * squares(state, at));
  }

  private static double perPhi(long[] state, int at) {
    return 1.5 * LN10 * scale(state, at);
  }

  private static double rarity(long[] state, int at) {
    double scale = scale(state, at);
    return Math.max(0, -Math.log10(squares(state, at) / (2 * scale * scale)));
  }

  /** Moves the last arrival later, which shortens the present silence. */
  public static void shift(long[] state, int at, long laterNanos) {
    History.lastNanos(state, at, History.lastNanos(state, at) + laterNanos);
  }

  /** Returns how many beats have been due since the last arrival. */
  public static double beatsMissed(long[] state, int at, long nowNanos) {
    long silenceNanos = nowNanos - History.lastNanos(state, at);
    long beats = silenceNanos <= 0 ? 0 : (silenceNanos - 1) / History.intervalNanos(state, at);
    return (double) beats;
  }

  /** Returns the moving average of the share of beats that were lost, 0 to 1. */
  public static double lossRate(long[] state, int at) {
    return History.lossRate(state, at);
  }

  /** Returns the arrival time of the last beat. */
  public static long lastArrivalNanos(long[] state, int at) {
    return History.lastNanos(state, at);
  }

  /** Returns the current interval. */
  public static long intervalNanos(long[] state, int at) {
    return History.intervalNanos(state, at);
  }

  /** Returns whether an observed interval has replaced the agreed one. */
  public static boolean isFoundOut(long[] state, int at) {
    return History.isFoundOut(state, at);
  }

  /** Exports the history without its last arrival, in at most {@link #EXPORT_BYTES_MAX} bytes. */
  public static byte[] exported(long[] state, int at) {
    ByteBuffer bytes = ByteBuffer.allocate(EXPORT_BYTES).put(FORMAT);
    return bytes.putLong(state[at + 1]).putLong(state[at + 2]).putLong(state[at + 3]).array();
  }

  /**
   * Restores an exported history as if a beat had just arrived.
   *
   * @return false, leaving the state unchanged, if the bytes are malformed or of another version
   */
  public static boolean restore(long[] state, int at, byte[] exported, long nowNanos) {
    if (exported.length != EXPORT_BYTES || exported[0] != FORMAT) {
      return false;
    }
    ByteBuffer bytes = ByteBuffer.wrap(exported, 1, EXPORT_BYTES - 1);
    long[] read = {nowNanos, bytes.getLong(), bytes.getLong(), bytes.getLong()};
    long intervalNanos = History.intervalNanos(read, 0);
    if (intervalNanos < INTERVAL_NANOS_MIN
        || intervalNanos > INTERVAL_NANOS_MAX
        || !(History.squares(read, 0) >= 0 && History.squares(read, 0) < 1e20)
        || !(History.cubes(read, 0) >= 0 && History.cubes(read, 0) < 1e30)) {
      return false;
    }
    IntervalLearner.reset(read, 0);
    History.unphased(read, 0, true);
    System.arraycopy(read, 0, state, at, WORDS);
    return true;
  }
}
