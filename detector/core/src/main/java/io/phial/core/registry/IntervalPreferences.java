package io.phial.core.registry;

/**
 * What a client said about its interval, which a node may choose ({@link IntervalRule}).
 *
 * @param chosen true when the interval was chosen; false when the client keeps what it declares, or
 *     nobody knows yet
 * @param follows the client also follows an interval that an acknowledgement tells later
 * @param declaredMillis what it declared, 0 for nothing
 * @param background nobody looks at it
 * @param natLimitSeconds silence after which its path to the node is closed, up to {@value
 *     #NAT_SECONDS_MAX}; 0 for not known
 */
public record IntervalPreferences(
    boolean chosen, boolean follows, int declaredMillis, boolean background, int natLimitSeconds) {
  /** Longest limit. */
  public static final int NAT_SECONDS_MAX = 0xFFFF;

  /** The client keeps what it declares. */
  public static final IntervalPreferences NONE = new IntervalPreferences(false, false, 0, false, 0);

  // What most clients with a connection have; shared, as each of their specs refers to it.
  private static final IntervalPreferences FOLLOWING =
      new IntervalPreferences(false, true, 0, false, 0);

  private static final int CHOSEN = 1;
  private static final int FOLLOWS = 2;
  private static final int BACKGROUND = 4;

  /** Checks the bounds. */
  public IntervalPreferences {
    if (declaredMillis < 0) {
      throw new IllegalArgumentException("declaredMillis must be 0 or more, was " + declaredMillis);
    }
    if (natLimitSeconds < 0 || natLimitSeconds > NAT_SECONDS_MAX) {
      throw new IllegalArgumentException(
          "natLimitSeconds must be 0 to " + NAT_SECONDS_MAX + ", was " + natLimitSeconds);
    }
  }

  /** The same for a client that follows what acknowledgements tell. */
  public IntervalPreferences following() {
    if (equals(NONE)) {
      return FOLLOWING;
    }
    return new IntervalPreferences(chosen, true, declaredMillis, background, natLimitSeconds);
  }

  /** All that is no number, in three bits. */
  int marks() {
    return (chosen ? CHOSEN : 0) | (follows ? FOLLOWS : 0) | (background ? BACKGROUND : 0);
  }

  static boolean isMarks(int marks) {
    return marks >= 0 && marks <= (CHOSEN | FOLLOWS | BACKGROUND);
  }

  static IntervalPreferences of(int marks, int declaredMillis, int natLimitSeconds) {
    return new IntervalPreferences(
        (marks & CHOSEN) != 0,
        (marks & FOLLOWS) != 0,
        declaredMillis,
        (marks & BACKGROUND) != 0,
        natLimitSeconds);
  }
}
