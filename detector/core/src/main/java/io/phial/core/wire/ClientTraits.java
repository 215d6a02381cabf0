package io.phial.core.wire;

/**
 * What a client says about its kind, how it is used and where, so that the node can choose its
 * interval and tell its death from that of its surroundings.
 *
 * @param profile name of its profile, up to {@value #PROFILE_CHARS_MAX} of a-z, 0-9 and -; empty
 *     when it does not say
 * @param mode whether anybody looks at it
 * @param natLimitSeconds silence after which its path to the node is closed, 1 to {@value
 *     #NAT_SECONDS_MAX}; 0 when it knows of no limit, {@value #UNSAID} when it does not say
 * @param zone failure domain that it shares with others, up to {@value #ZONE_CHARS_MAX} of A-Z,
 *     a-z, 0-9 and . _ -; empty when it does not say
 */
public record ClientTraits(String profile, Mode mode, int natLimitSeconds, String zone) {
  /** Longest name of a profile. */
  public static final int PROFILE_CHARS_MAX = 16;

  /** Longest zone. */
  public static final int ZONE_CHARS_MAX = 64;

  /** Longest limit. */
  public static final int NAT_SECONDS_MAX = 65_535;

  /** Of a limit: nothing was said. */
  public static final int UNSAID = -1;

  /** Nothing is said. */
  public static final ClientTraits NONE = new ClientTraits("", Mode.UNSAID, UNSAID);

  /** Whether anybody looks at the client. */
  public enum Mode {
    /** Nothing was said: as before, at first in the foreground. */
    UNSAID,
    /** In use. */
    FOREGROUND,
    /** Nobody looks; the battery counts more than quick detection. */
    BACKGROUND
  }

  /** Checks the bounds. */
  public ClientTraits {
    if (!profile.isEmpty() && !isProfile(profile)) {
      throw new IllegalArgumentException(
          "profile must be up to 16 of a-z, 0-9 and -, was " + profile);
    }
    if (natLimitSeconds < UNSAID || natLimitSeconds > NAT_SECONDS_MAX) {
      throw new IllegalArgumentException(
          "natLimitSeconds must be 0 to " + NAT_SECONDS_MAX + ", was " + natLimitSeconds);
    }
    if (!zone.isEmpty() && !isZone(zone)) {
      throw new IllegalArgumentException(
          "zone must be up to 64 of A-Z, a-z, 0-9 and . _ -, was " + zone);
    }
  }

  /** A client that says no zone. */
  public ClientTraits(String profile, Mode mode, int natLimitSeconds) {
    this(profile, mode, natLimitSeconds, "");
  }

  /** The same in a zone. */
  public ClientTraits withZone(String value) {
    return new ClientTraits(profile, mode, natLimitSeconds, value);
  }

  /** True when anything is said. */
  public boolean isSaid() {
    return !equals(NONE);
  }

  /** This, and what was said before where this says nothing. */
  public ClientTraits after(ClientTraits before) {
    if (equals(NONE)) {
      return before;
    }
    return new ClientTraits(
        profile.isEmpty() ? before.profile : profile,
        mode == Mode.UNSAID ? before.mode : mode,
        natLimitSeconds == UNSAID ? before.natLimitSeconds : natLimitSeconds,
        zone.isEmpty() ? before.zone : zone);
  }

  /** True for a text that can name a zone. */
  public static boolean isZone(String text) {
    return !text.isEmpty()
        && text.length() <= ZONE_CHARS_MAX
        && text.chars().allMatch(WirePrimitives::isIdCharacter);
  }

  /** True for a text that can name a profile. */
  public static boolean isProfile(String text) {
    return !text.isEmpty()
        && text.length() <= PROFILE_CHARS_MAX
        && text.chars().allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
  }
}
