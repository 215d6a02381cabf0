package io.phial.core.phi;

/**
 * Packs one client's estimate into four longs.
 *
 * <ul>
 *   <li>Word 0: last arrival in ns.
 *   <li>Word 1: interval in ns (50 bits) and the candidate for a new interval (14 bits of a float).
 *   <li>Word 2: lead (high float: mean offset minus last offset) and deviation (low float), in ns.
 *   <li>Word 3: loss rate (22 bits), share of gaps with a lost beat (22), number of learned gaps
 *       (8, saturating) and the marks. The highest shares of gaps mean that the client is unsteady.
 * </ul>
 *
 * <p>The marks are: consecutive gaps that match the candidate (4 bits), beats that may be queued
 * (6), interval change detected (1) and phase unknown (1).
 */
final class EstimateLayout {
  static final int COUNT_MAX = 255;
  static final int TELLING_MAX = 15;
  static final int HELD_MAX = 63;
  static final int SHARE_MAX = (1 << 22) - 1;

  /** A client that stalls again just after this many beats still keeps the promise of phi 4. */
  static final int UNSTEADY_BEATS = 4_096;

  private static final int SHARE_BITS = 22;
  private static final int COUNT_AT = 44;
  private static final int COUNT_BITS = 8;
  private static final int TELLING_AT = 52;
  private static final int HELD_AT = 56;
  private static final long UNPHASED = 1L << 63;
  private static final long FOUND_OUT = 1L << 62;
  private static final long TELLING = (long) TELLING_MAX << TELLING_AT;
  private static final long HELD = (long) HELD_MAX << HELD_AT;
  private static final int INTERVAL_BITS = 50;
  private static final long INTERVAL = (1L << INTERVAL_BITS) - 1;
  private static final int GAP_SHIFT = 17;

  /** If any of these bits is set, the next arrival takes the slow path. */
  static final long MARKS = UNPHASED | FOUND_OUT | TELLING | HELD;

  /** The packed counts of a client with no recent loss and no marks. */
  static final long WITHOUT_LOSS = (long) COUNT_MAX << COUNT_AT;

  private EstimateLayout() {}

  static long last(long[] s, int at) {
    return s[at];
  }

  static void last(long[] s, int at, long nanos) {
    s[at] = nanos;
  }

  static long interval(long[] s, int at) {
    return s[at + 1] & INTERVAL;
  }

  static long interval(long word) {
    return word & INTERVAL;
  }

  /** Sets the interval and clears the candidate interval. */
  static void interval(long[] s, int at, long nanos) {
    s[at + 1] = nanos;
  }

  /** Returns the candidate for a new interval in ns, accurate to 1.6 %. */
  static double tellingGap(long[] s, int at) {
    return Float.intBitsToFloat((int) (s[at + 1] >>> INTERVAL_BITS) << GAP_SHIFT);
  }

  static void tellingGap(long[] s, int at, double nanos) {
    long bits = (long) Float.floatToRawIntBits((float) nanos) >>> GAP_SHIFT;
    s[at + 1] = (s[at + 1] & INTERVAL) | bits << INTERVAL_BITS;
  }

  static float lead(long[] s, int at) {
    return Float.intBitsToFloat((int) (s[at + 2] >>> 32));
  }

  static float deviation(long[] s, int at) {
    return Float.intBitsToFloat((int) s[at + 2]);
  }

  /** Extracts the lead from the timing word. */
  static float lead(long word) {
    return Float.intBitsToFloat((int) (word >>> 32));
  }

  /** The lead, or 0 when it is negative, without a branch. */
  static float base(long word) {
    int lead = (int) (word >>> 32);
    return Float.intBitsToFloat(lead & ~(lead >> 31));
  }

  static float deviation(long word) {
    return Float.intBitsToFloat((int) word);
  }

  /** Packs the timing word. */
  static long timing(float lead, float deviation) {
    return (long) Float.floatToRawIntBits(lead) << 32
        | (Float.floatToRawIntBits(deviation) & 0xFFFF_FFFFL);
  }

  static void timing(long[] s, int at, double lead, double deviation) {
    s[at + 2] = timing((float) lead, (float) deviation);
  }

  static double loss(long[] s, int at) {
    return (s[at + 3] & SHARE_MAX) / (double) SHARE_MAX;
  }

  static double gapsWithLoss(long[] s, int at) {
    return gapsWithLossBits(s[at + 3]) / (double) SHARE_MAX;
  }

  static int gapsWithLossBits(long word) {
    return (int) (word >>> SHARE_BITS) & SHARE_MAX;
  }

  static int count(long[] s, int at) {
    return count(s[at + 3]);
  }

  static int count(long word) {
    return (int) (word >>> COUNT_AT) & COUNT_MAX;
  }

  /** Sets all three and clears the marks. */
  static void counts(long[] s, int at, double loss, double gapsWithLoss, int count) {
    s[at + 3] =
        (long) Math.min(count, COUNT_MAX) << COUNT_AT
            | bits(gapsWithLoss) << SHARE_BITS
            | bits(loss);
  }

  /**
   * Updates the packed counts for a gap without loss. The share of lossy gaps decays by 1/512 and
   * the loss rate by 1/1024. Both decrements are rounded up so that the values reach zero.
   */
  static long withoutLoss(long word) {
    long loss = word & SHARE_MAX;
    long gaps = gapsWithLossBits(word);
    long full = ((word >>> COUNT_AT & COUNT_MAX) + 1) >>> COUNT_BITS;
    long lossLess = Math.min(loss, (loss + 2048) >>> 10);
    long less = lossLess + ((isUnsteady(word) ? 1 : (gaps + 511) >>> 9) << SHARE_BITS);
    return word - less + ((1 - full) << COUNT_AT);
  }

  /** Returns the lower of the two shares as a fixed-point value. */
  static int lowerShareBits(long word) {
    return Math.min((int) word & SHARE_MAX, gapsWithLossBits(word));
  }

  /** True from {@link #unsteady} until {@value #UNSTEADY_BEATS} more beats have arrived. */
  static boolean isUnsteady(long word) {
    return gapsWithLossBits(word) > SHARE_MAX - UNSTEADY_BEATS;
  }

  /** Raises the share of lossy gaps to 1, where it counts beats down instead of decaying. */
  static void unsteady(long[] s, int at) {
    s[at + 3] |= (long) SHARE_MAX << SHARE_BITS;
  }

  /** Identifies a client. A reference would keep a page of the client table from being freed. */
  static long identity(long[] s, int at) {
    return (long) System.identityHashCode(s) << Integer.SIZE | at;
  }

  static long marks(long[] s, int at) {
    return s[at + 3] & MARKS;
  }

  static void marks(long[] s, int at, long marks) {
    s[at + 3] = (s[at + 3] & ~MARKS) | marks;
  }

  /** True until the first arrival, whose phase is arbitrary, has set the schedule. */
  static boolean isUnphased(long[] s, int at) {
    return (s[at + 3] & UNPHASED) != 0;
  }

  static void unphased(long[] s, int at, boolean value) {
    s[at + 3] = value ? s[at + 3] | UNPHASED : s[at + 3] & ~UNPHASED;
  }

  /** True if an observed interval has replaced the declared one. */
  static boolean isFoundOut(long[] s, int at) {
    return (s[at + 3] & FOUND_OUT) != 0;
  }

  static void foundOut(long[] s, int at) {
    s[at + 3] |= FOUND_OUT;
  }

  static int telling(long[] s, int at) {
    return (int) (s[at + 3] >>> TELLING_AT) & TELLING_MAX;
  }

  static void telling(long[] s, int at, int count) {
    s[at + 3] = (s[at + 3] & ~TELLING) | (long) Math.min(count, TELLING_MAX) << TELLING_AT;
  }

  static int held(long[] s, int at) {
    return (int) (s[at + 3] >>> HELD_AT) & HELD_MAX;
  }

  static void held(long[] s, int at, long beats) {
    long bounded = Math.max(0, Math.min(HELD_MAX, beats));
    s[at + 3] = (s[at + 3] & ~HELD) | bounded << HELD_AT;
  }

  private static long bits(double share) {
    return Math.round(Math.max(0, Math.min(1, share)) * SHARE_MAX);
  }
}
