package io.phial.phi.model;

import java.nio.ByteBuffer;

/**
 * Computes phi from one sender's own history (Hayashibara et al., <i>The phi accrual failure
 * detector</i>, SRDS 2004). The caller keeps that history in {@link #WORDS} longs, so a million
 * senders fit in a flat array. Senders share nothing. Only {@link #exported} and {@link #restore}
 * allocate.
 *
 * <p>A live sender can be silent for two reasons: its beats were lost, or something stalled. Phi is
 * the smaller of the two suspicions:
 *
 * <pre>
 *   loss   (silence / interval - 0.5) * -log10(loss rate + margin)
 *   stall  1.6 * silence / remembered stall
 * </pre>
 *
 * <p>Phi is 0 for one interval, and joins the first line half an interval later. It is an estimate:
 * docs/contributing/accuracy.md says how often live senders reach each value. {@link SilenceLimits}
 * has the floor and the ceiling, which the caller applies.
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
  public static final long INTERVAL_NANOS_MAX = 7 * 86_400_000_000_000L;

  /** Minimum interval. Shorter intervals are clamped. */
  public static final long INTERVAL_NANOS_MIN = 1_000_000L;

  private static final byte FORMAT = 16;
  private static final int EXPORT_BYTES = 1 + 3 * Long.BYTES;
  // Caps deadlines at 73 years, for any threshold and interval.
  private static final long SILENCE_NANOS_MAX = Long.MAX_VALUE / 4;

  // The following constants were fitted to the recordings of docs/contributing/accuracy.md.
  /** The loss rate averages over so many beats, and a stall fades to 1/e in as many. */
  private static final int WINDOW_BEATS = 500;

  /** A new history counts as so many punctual beats, so that one loss is not a rate of 50 %. */
  private static final int FIRST_BEATS = 10;

  /** The first guess: a sender without a history reaches {@link #OUTAGE_PHI} after so many. */
  private static final double FIRST_INTERVALS = 8.3;

  private static final double FIRST_LOSS_RATE = lossRateFor(FIRST_INTERVALS);

  /**
   * From 10 s on, the floor outlasts a connection's retransmissions. A measured interval may come
   * out a little shorter.
   */
  private static final long CONNECTED_NANOS_MIN = 9_900_000_000L;

  /** The rule of three: n beats without a loss leave a rate of 3/n plausible, at 95 %. */
  private static final double UNSEEN_LOSSES = 3;

  /** One gap counts as at most so many beats, so that an outage does not pass for a loss rate. */
  private static final int GAP_BEATS_MAX = 8;

  private static final double LOSS_RATE_MAX = 0.9;

  /** A smaller rate becomes 0, or it would fade into subnormal floats, which are slow. */
  private static final double LOSS_RATE_MIN = 1e-6;

  /** A gap is a stall if it is longer than one lost beat, and loss explains it this badly. */
  private static final double STALL_PHI = 3;

  /** Phi after a silence as long as the remembered stall. */
  private static final double PHI_PER_STALL = 1.6;

  /** A silence beyond this phi, and beyond the floor, is an outage. It counts only up to there. */
  private static final double OUTAGE_PHI = 8;

  private PhiModel() {}

  /**
   * Starts a new history as if a beat had just arrived. The next arrival teaches nothing, because
   * it may come at any point of the interval.
   */
  public static void start(long[] state, int at, long intervalNanos, long nowNanos) {
    state[at + 1] = 0;
    state[at + 2] = 0;
    state[at + 3] = 0;
    ArrivalHistory.gaps(state, at, FIRST_BEATS);
    changeInterval(state, at, intervalNanos, nowNanos);
  }

  /** Applies an announced interval and restarts the silence. Keeps the history. */
  public static void changeInterval(long[] state, int at, long intervalNanos, long nowNanos) {
    long beforeNanos = ArrivalHistory.intervalNanos(state, at);
    revertInterval(state, at, intervalNanos);
    if (intervalNanos < beforeNanos) {
      // A few beats lost at a long interval must not count as hundreds at a short one.
      double ratio = (double) ArrivalHistory.intervalNanos(state, at) / beforeNanos;
      ArrivalHistory.stallNanos(state, at, ArrivalHistory.stallNanos(state, at) * ratio);
    }
    ArrivalHistory.lastNanos(state, at, nowNanos);
    ArrivalHistory.unphased(state, at, true);
  }

  /** Replaces an interval that was just overridden. The silence goes on. */
  public static void revertInterval(long[] state, int at, long intervalNanos) {
    ArrivalHistory.intervalNanos(state, at, intervalNanos);
    ArrivalHistory.setIntervalOverridden(state, at, false);
    IntervalChangeDetector.reset(state, at);
  }

  /**
   * Records an arrival and learns from the gap that it ends.
   *
   * @param beats how far the sequence number advanced; if 0 (unknown), the model rounds the gap to
   *     whole intervals
   */
  public static void onArrival(long[] state, int at, long nowNanos, int beats) {
    long gapNanos = nowNanos - ArrivalHistory.lastNanos(state, at);
    if (ArrivalHistory.isUnphased(state, at)) {
      // This beat may also end an announced silence early, so the time may move back.
      ArrivalHistory.unphased(state, at, false);
      ArrivalHistory.lastNanos(state, at, nowNanos);
      return;
    }
    if (gapNanos <= 0) {
      return;
    }
    long intervalNanos = ArrivalHistory.intervalNanos(state, at);
    if (IntervalChangeDetector.onGap(state, at, gapNanos, beats)) {
      if (ArrivalHistory.intervalNanos(state, at) > intervalNanos) {
        unlearn(state, at, beats > 0);
      }
    } else if (isInformative(state, at, gapNanos)) {
      learnStall(state, at, gapNanos);
      learnLoss(state, at, beats > 0 ? beats : beatsIn(gapNanos, intervalNanos));
    }
    ArrivalHistory.lastNanos(state, at, nowNanos);
  }

  /**
   * The gaps that showed a longer interval were taken for stalls, and unless numbered, for loss.
   */
  private static void unlearn(long[] state, int at, boolean isNumbered) {
    double oneLossNanos =
        SilenceLimits.ONE_LOSS_INTERVALS * ArrivalHistory.intervalNanos(state, at);
    if (ArrivalHistory.stallNanos(state, at) <= oneLossNanos) {
      ArrivalHistory.stallNanos(state, at, 0);
    }
    if (!isNumbered) {
      ArrivalHistory.lossRate(state, at, 0);
      ArrivalHistory.gaps(state, at, FIRST_BEATS);
    }
  }

  private static boolean isInformative(long[] state, int at, long gapNanos) {
    long intervalNanos = ArrivalHistory.intervalNanos(state, at);
    // A very short gap comes from a queue that drains, and the stall before it is counted already.
    boolean isBurst = gapNanos < intervalNanos / 4;
    // A sender that never stalled, and then is silent beyond the ceiling, was really away.
    boolean isOutage =
        gapNanos > SilenceLimits.ceilingNanos(intervalNanos)
            && ArrivalHistory.stallNanos(state, at) == 0;
    return !isBurst && !isOutage;
  }

  private static long beatsIn(long gapNanos, long intervalNanos) {
    return gapNanos < intervalNanos + intervalNanos / 2
        ? 1
        : Math.round((double) gapNanos / intervalNanos);
  }

  /** Remembers the longest recent stall. One that follows another counts up to twice. */
  private static void learnStall(long[] state, int at, long gapNanos) {
    long intervalNanos = ArrivalHistory.intervalNanos(state, at);
    double stallNanos = ArrivalHistory.stallNanos(state, at) * (1 - 1.0 / WINDOW_BEATS);
    if (gapNanos > SilenceLimits.ONE_LOSS_INTERVALS * intervalNanos
        && lossPhi(state, at, gapNanos, false) > STALL_PHI) {
      double outageNanos =
          Math.max(
              silenceNanos(state, at, OUTAGE_PHI, false),
              (double) SilenceLimits.floorNanos(intervalNanos));
      double counted = Math.min((double) gapNanos, outageNanos);
      stallNanos = Math.max(stallNanos, counted + Math.min(counted, stallNanos));
      // Repeated outages must not raise it without limit, or it would take too long to fade.
      stallNanos = Math.min(stallNanos, SilenceLimits.ceilingNanos(intervalNanos) * 2.0);
    }
    ArrivalHistory.stallNanos(state, at, stallNanos < intervalNanos / 4.0 ? 0 : stallNanos);
  }

  private static void learnLoss(long[] state, int at, long beats) {
    int gaps = Math.min(ArrivalHistory.gaps(state, at) + 1, WINDOW_BEATS);
    ArrivalHistory.gaps(state, at, gaps);
    double rate = ArrivalHistory.lossRate(state, at);
    if (beats > 1 || rate > 0) {
      long sent = Math.min(beats, GAP_BEATS_MAX);
      rate += (sent - 1 - sent * rate) / gaps;
      ArrivalHistory.lossRate(state, at, rate < LOSS_RATE_MIN ? 0 : rate);
    }
  }

  /** Records an arrival without learning from it, because the receiver disturbed the gap. */
  public static void onQueued(long[] state, int at, long nowNanos) {
    if (nowNanos - ArrivalHistory.lastNanos(state, at) > 0) {
      ArrivalHistory.lastNanos(state, at, nowNanos);
    }
  }

  /** Returns -log10 of the probability that a live sender stays silent this long. */
  public static double phi(long[] state, int at, long nowNanos) {
    return phi(state, at, nowNanos, false);
  }

  /**
   * Returns phi for a sender that may be on a connection, which loses no beats. From an interval of
   * 10 s on, such a sender reaches phi 8 at the default floor, unless it has missed a beat.
   */
  public static double phi(long[] state, int at, long nowNanos, boolean isConnected) {
    long intervalNanos = ArrivalHistory.intervalNanos(state, at);
    long silenceNanos = nowNanos - ArrivalHistory.lastNanos(state, at);
    if (silenceNanos <= intervalNanos) {
      return 0;
    }
    double phi = lossPhi(state, at, silenceNanos, isConnected);
    double stallNanos = ArrivalHistory.stallNanos(state, at);
    return stallNanos > 0 ? Math.min(phi, PHI_PER_STALL * silenceNanos / stallNanos) : phi;
  }

  /** Returns the instant at which phi reaches the threshold, if no beat comes. */
  public static long deadlineNanos(long[] state, int at, double threshold) {
    return deadlineNanos(state, at, threshold, false);
  }

  /** Returns that instant for {@link #phi(long[], int, long, boolean)}. */
  public static long deadlineNanos(long[] state, int at, double threshold, boolean isConnected) {
    // The extra nanosecond and the factor keep rounding from ending the silence too early.
    double nanos =
        threshold > 0 ? silenceNanos(state, at, threshold, isConnected) * (1 + 1e-14) + 1 : 0;
    return ArrivalHistory.lastNanos(state, at) + Math.min(SILENCE_NANOS_MAX, (long) nanos);
  }

  private static double lossPhi(long[] state, int at, long silenceNanos, boolean isConnected) {
    double intervals = (double) silenceNanos / ArrivalHistory.intervalNanos(state, at);
    return phiPerBeat(state, at, isConnected) * Math.min(2 * (intervals - 1), intervals - 0.5);
  }

  /** The inverse of {@link #phi}. */
  private static double silenceNanos(long[] state, int at, double phi, boolean isConnected) {
    double beats = phi / phiPerBeat(state, at, isConnected);
    double lossNanos =
        Math.max(1 + beats / 2, 0.5 + beats) * ArrivalHistory.intervalNanos(state, at);
    return Math.max(lossNanos, phi / PHI_PER_STALL * ArrivalHistory.stallNanos(state, at));
  }

  /** Returns what each missing beat adds to phi. The margin is for what so few beats may hide. */
  private static double phiPerBeat(long[] state, int at, boolean isConnected) {
    double rate = ArrivalHistory.lossRate(state, at);
    long intervalNanos = ArrivalHistory.intervalNanos(state, at);
    boolean isSteady = rate == 0 && ArrivalHistory.stallNanos(state, at) == 0;
    if (isConnected && isSteady && intervalNanos >= CONNECTED_NANOS_MIN) {
      return OUTAGE_PHI / ((double) SilenceLimits.floorNanos(intervalNanos) / intervalNanos - 0.5);
    }
    int gaps = ArrivalHistory.gaps(state, at);
    int trusted = ArrivalHistory.hasFirstGuess(state, at) ? gaps : WINDOW_BEATS;
    double unseen = Math.min(UNSEEN_LOSSES / trusted, firstLossRate(intervalNanos));
    double margin = Math.sqrt(rate / gaps) + unseen;
    return -Math.log10(Math.min(LOSS_RATE_MAX, rate + margin));
  }

  private static double firstLossRate(long intervalNanos) {
    return intervalNanos <= SilenceLimits.SLOW_NANOS
        ? FIRST_LOSS_RATE
        : lossRateFor(SilenceLimits.taperedNanos(FIRST_INTERVALS, intervalNanos) / intervalNanos);
  }

  /** Returns the loss rate at which a silence of so many intervals has {@link #OUTAGE_PHI}. */
  private static double lossRateFor(double intervals) {
    return Math.pow(10, -OUTAGE_PHI / (intervals - 0.5));
  }

  /** Moves the last arrival later, which shortens the present silence. */
  public static void shift(long[] state, int at, long laterNanos) {
    ArrivalHistory.lastNanos(state, at, ArrivalHistory.lastNanos(state, at) + laterNanos);
  }

  /** Returns how many beats have been due since the last arrival. */
  public static double beatsMissed(long[] state, int at, long nowNanos) {
    long silenceNanos = nowNanos - ArrivalHistory.lastNanos(state, at);
    long beats =
        silenceNanos <= 0 ? 0 : (silenceNanos - 1) / ArrivalHistory.intervalNanos(state, at);
    return (double) beats;
  }

  /** Returns the moving average of the share of beats that were lost, 0 to 1. */
  public static double lossRate(long[] state, int at) {
    return ArrivalHistory.lossRate(state, at);
  }

  /** Returns the arrival time of the last beat. */
  public static long lastArrivalNanos(long[] state, int at) {
    return ArrivalHistory.lastNanos(state, at);
  }

  /** Returns the current interval. */
  public static long intervalNanos(long[] state, int at) {
    return ArrivalHistory.intervalNanos(state, at);
  }

  /** Returns whether an observed interval has replaced the agreed one. */
  public static boolean isIntervalOverridden(long[] state, int at) {
    return ArrivalHistory.isIntervalOverridden(state, at);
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
    long intervalNanos = ArrivalHistory.intervalNanos(read, 0);
    if (intervalNanos < INTERVAL_NANOS_MIN
        || intervalNanos > INTERVAL_NANOS_MAX
        || ArrivalHistory.gaps(read, 0) < FIRST_BEATS
        || ArrivalHistory.gaps(read, 0) > WINDOW_BEATS
        || !(ArrivalHistory.stallNanos(read, 0) >= 0
            && ArrivalHistory.stallNanos(read, 0) < SILENCE_NANOS_MAX)
        || !(ArrivalHistory.lossRate(read, 0) >= 0 && ArrivalHistory.lossRate(read, 0) <= 1)) {
      return false;
    }
    IntervalChangeDetector.reset(read, 0);
    ArrivalHistory.unphased(read, 0, true);
    System.arraycopy(read, 0, state, at, WORDS);
    return true;
  }
}
