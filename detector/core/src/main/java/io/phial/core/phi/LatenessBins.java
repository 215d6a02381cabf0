package io.phial.core.phi;

/**
 * Histogram bins for the lateness z. There are eight per octave of |z| + 1, so they are linear near
 * 0 and logarithmic further out. The bin index comes from the bits of a float. Edges are exact
 * floats, so rounding never moves a value to a lower bin.
 */
final class LatenessBins {
  private static final int PART_BITS = 3;
  private static final int SHIFT = 23 - PART_BITS;
  private static final int ONE = 0x3F80_0000 >> SHIFT;
  private static final int FINE_SHIFT = 52 - PART_BITS;
  private static final int FINE_ONE = 0x3FF << PART_BITS;
  private static final long FINE = (1L << FINE_SHIFT) - 1;
  private static final double PER_FINE = 1.0 / (1L << FINE_SHIFT);
  private static final int OCTAVES_BELOW = 3;
  private static final int OCTAVES_ABOVE = 25;

  /** The bin that starts at the due time. */
  static final int ZERO = OCTAVES_BELOW << PART_BITS;

  static final int BINS = ZERO + (OCTAVES_ABOVE << PART_BITS);

  /** The lower end of the histogram: 7 deviations before the due time. */
  static final double Z_MIN = 1 - (1 << OCTAVES_BELOW);

  private static final double[] EDGE = edges();

  private LatenessBins() {}

  private static double[] edges() {
    double[] edge = new double[BINS + 1];
    for (int b = 0; b <= BINS; b++) {
      double u = Float.intBitsToFloat((Math.abs(b - ZERO) + ONE) << SHIFT);
      edge[b] = b < ZERO ? 1 - u : u - 1;
    }
    return edge;
  }

  /** Returns the bin of z, clamped to the first and last bin. */
  static int bin(double z) {
    return bin((float) z);
  }

  /** Like {@link #bin(double)}. Avoids branching on the sign, which is unpredictable. */
  static int bin(float z) {
    int bits = Float.floatToRawIntBits(z + 0f);
    float size = Float.intBitsToFloat(bits & Integer.MAX_VALUE);
    int away = (Float.floatToRawIntBits(size + 1) >> SHIFT) - ONE;
    // A negative value counts down from the bin below: ~n is -1 - n.
    int bin = ZERO + (away ^ bits >> 31);
    return Math.max(0, Math.min(bin, BINS - 1));
  }

  /** Returns the lower edge of a bin. */
  static double edge(int bin) {
    return EDGE[bin];
  }

  /** Encodes |z| for {@link #steps} and {@link #part}. */
  static long away(double z) {
    return Double.doubleToRawLongBits(Math.abs(z) + 1);
  }

  /** Whole bins between 0 and z. */
  static int steps(long away) {
    return (int) (away >>> FINE_SHIFT) - FINE_ONE;
  }

  /** Returns the position of z in its bin, 0 to 1, measured from the edge nearer to zero. */
  static double part(long away) {
    return (away & FINE) * PER_FINE;
  }
}
