package io.phial.core.spec;

import static io.phial.common.Bounds.check;

import io.phial.protocol.ClientTraits;

/**
 * The client's inputs to {@link IntervalRule}.
 *
 * @param chosen true if the node chose the interval; false if the client keeps its declared
 *     interval or the choice is still open
 * @param follows true if the client accepts interval changes in acknowledgements
 * @param declaredMillis the declared interval, or 0 for none
 * @param background true if the client runs in the background
 * @param natLimitSeconds idle timeout of its network path, up to {@value
 *     ClientTraits#NAT_SECONDS_MAX}; 0 if unknown
 * @param viaBroker true if its beats are messages at an MQTT broker, so the interval is only its
 *     longest usual pause
 */
public record IntervalPreferences(
    boolean chosen,
    boolean follows,
    int declaredMillis,
    boolean background,
    int natLimitSeconds,
    boolean viaBroker) {
  /** The client keeps its declared interval. */
  public static final IntervalPreferences NONE = new IntervalPreferences(false, false, 0, false, 0);

  /** The client publishes to the MQTT broker. */
  public static final IntervalPreferences BROKER =
      new IntervalPreferences(false, false, 0, false, 0, true);

  // Most connected clients have these preferences, so their specs share one instance.
  private static final IntervalPreferences FOLLOWING =
      new IntervalPreferences(false, true, 0, false, 0);

  private static final int CHOSEN = 1;
  private static final int FOLLOWS = 2;
  private static final int BACKGROUND = 4;
  public static final int VIA_BROKER = 16;

  /** Validates the values. */
  public IntervalPreferences {
    check(declaredMillis >= 0, "declaredMillis", "0 or more", declaredMillis);
    boolean isNat = natLimitSeconds >= 0 && natLimitSeconds <= ClientTraits.NAT_SECONDS_MAX;
    check(isNat, "natLimitSeconds", "0 to " + ClientTraits.NAT_SECONDS_MAX, natLimitSeconds);
  }

  /** The preferences of a client that beats directly to a node. */
  public IntervalPreferences(
      boolean chosen,
      boolean follows,
      int declaredMillis,
      boolean background,
      int natLimitSeconds) {
    this(chosen, follows, declaredMillis, background, natLimitSeconds, false);
  }

  /** Returns a copy for a client that accepts interval changes. */
  public IntervalPreferences following() {
    if (equals(NONE)) {
      return FOLLOWING;
    }
    return new IntervalPreferences(chosen, true, declaredMillis, background, natLimitSeconds);
  }

  /** Packs the booleans into bits. */
  public int marks() {
    return (chosen ? CHOSEN : 0)
        | (follows ? FOLLOWS : 0)
        | (background ? BACKGROUND : 0)
        | (viaBroker ? VIA_BROKER : 0);
  }

  public static IntervalPreferences of(int marks, int declaredMillis, int natLimitSeconds) {
    return new IntervalPreferences(
        (marks & CHOSEN) != 0,
        (marks & FOLLOWS) != 0,
        declaredMillis,
        (marks & BACKGROUND) != 0,
        natLimitSeconds,
        (marks & VIA_BROKER) != 0);
  }
}
