package io.phial.phi.model;

/**
 * Reads and writes the fields of one sender's arrival history, which fills {@value PhiModel#WORDS}
 * longs.
 *
 * <pre>
 *   word 0  last arrival
 *   word 1  interval (50 bits), odd gaps in a row (5), backlog (7), overridden (1), unphased (1)
 *   word 2  remembered stall (float), loss rate (float)
 *   word 3  mean length of the odd gaps (float), unused (15), no first guess (1), gaps seen (16)
 * </pre>
 */
final class ArrivalHistory {
  private static final long UNPHASED = 1;
  private static final long INTERVAL_OVERRIDDEN = 2;
  private static final int BACKLOG_SHIFT = 2;
  private static final int BACKLOG_MAX = 127;
  private static final int ODD_GAPS_SHIFT = 9;
  private static final int ODD_GAPS_MAX = 31;
  private static final int INTERVAL_SHIFT = 14;
  private static final long GAPS_MASK = 0xFFFF;
  private static final long NO_FIRST_GUESS = GAPS_MASK + 1;
  private static final long INT_MASK = 0xFFFF_FFFFL;

  private ArrivalHistory() {}

  static long lastNanos(long[] state, int at) {
    return state[at];
  }

  static void lastNanos(long[] state, int at, long nanos) {
    state[at] = nanos;
  }

  static long intervalNanos(long[] state, int at) {
    return state[at + 1] >>> INTERVAL_SHIFT;
  }

  /** Stores the interval, clamped to the range of the model. */
  static void intervalNanos(long[] state, int at, long nanos) {
    long clamped =
        Math.max(PhiModel.INTERVAL_NANOS_MIN, Math.min(PhiModel.INTERVAL_NANOS_MAX, nanos));
    put(state, at + 1, INTERVAL_SHIFT, -1L >>> INTERVAL_SHIFT, clamped);
  }

  /** True until the first beat after a start, which may come at any point of the interval. */
  static boolean isUnphased(long[] state, int at) {
    return (state[at + 1] & UNPHASED) != 0;
  }

  static void unphased(long[] state, int at, boolean value) {
    state[at + 1] = value ? state[at + 1] | UNPHASED : state[at + 1] & ~UNPHASED;
  }

  static boolean isIntervalOverridden(long[] state, int at) {
    return (state[at + 1] & INTERVAL_OVERRIDDEN) != 0;
  }

  static void setIntervalOverridden(long[] state, int at, boolean value) {
    state[at + 1] =
        value ? state[at + 1] | INTERVAL_OVERRIDDEN : state[at + 1] & ~INTERVAL_OVERRIDDEN;
  }

  /** Beats that are overdue and may still arrive in a burst. */
  static int backlog(long[] state, int at) {
    return (int) (state[at + 1] >>> BACKLOG_SHIFT) & BACKLOG_MAX;
  }

  static void backlog(long[] state, int at, long beats) {
    put(state, at + 1, BACKLOG_SHIFT, BACKLOG_MAX, Math.max(0, Math.min(BACKLOG_MAX, beats)));
  }

  /** Gaps in a row that agree with each other, but not with the interval. */
  static int oddGaps(long[] state, int at) {
    return (int) (state[at + 1] >>> ODD_GAPS_SHIFT) & ODD_GAPS_MAX;
  }

  static float oddGapNanos(long[] state, int at) {
    return Float.intBitsToFloat((int) (state[at + 3] >>> Integer.SIZE));
  }

  static void oddGaps(long[] state, int at, int count, double meanNanos) {
    put(state, at + 1, ODD_GAPS_SHIFT, ODD_GAPS_MAX, count);
    put(state, at + 3, Integer.SIZE, INT_MASK, Float.floatToRawIntBits((float) meanNanos));
  }

  static float stallNanos(long[] state, int at) {
    return Float.intBitsToFloat((int) (state[at + 2] >>> Integer.SIZE));
  }

  static void stallNanos(long[] state, int at, double nanos) {
    put(state, at + 2, Integer.SIZE, INT_MASK, Float.floatToRawIntBits((float) nanos));
  }

  static float lossRate(long[] state, int at) {
    return Float.intBitsToFloat((int) state[at + 2]);
  }

  static void lossRate(long[] state, int at, double rate) {
    put(state, at + 2, 0, INT_MASK, Float.floatToRawIntBits((float) rate));
  }

  /** How many gaps the loss rate rests on. */
  static int gaps(long[] state, int at) {
    return (int) (state[at + 3] & GAPS_MASK);
  }

  static void gaps(long[] state, int at, int count) {
    put(state, at + 3, 0, GAPS_MASK, count);
  }

  static boolean hasFirstGuess(long[] state, int at) {
    return (state[at + 3] & NO_FIRST_GUESS) == 0;
  }

  static void dropFirstGuess(long[] state, int at) {
    state[at + 3] |= NO_FIRST_GUESS;
  }

  private static void put(long[] state, int word, int shift, long mask, long value) {
    state[word] = (state[word] & ~(mask << shift)) | (value & mask) << shift;
  }
}
