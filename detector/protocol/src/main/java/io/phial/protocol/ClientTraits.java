package io.phial.protocol;

import static io.phial.common.Bounds.check;

import io.phial.common.DurationText;
import io.phial.common.WirePrimitives;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Properties that a client declares. The node uses them to choose an interval and to distinguish a
 * client failure from a wider outage.
 *
 * @param profile profile name, up to {@value #PROFILE_CHARS_MAX} characters from a-z, 0-9 and -;
 *     empty if unspecified
 * @param mode foreground or background
 * @param natLimitSeconds idle timeout of the path to the node, 1 to {@value #NAT_SECONDS_MAX}; 0
 *     for no known limit, {@value #UNSAID} if unspecified
 * @param zone failure domain, up to {@value #ZONE_CHARS_MAX} characters from A-Z, a-z, 0-9 and . _
 *     -; empty if unspecified
 * @param machine the host that it runs on, with the bounds of a zone; empty if unspecified
 * @param address where its peers can call it, see {@link #isAddress}; empty if unspecified
 * @param graceMillis how late a beat or a run may be, 10 ms to 31 days; 0 if unspecified
 */
public record ClientTraits(
    String profile,
    Mode mode,
    int natLimitSeconds,
    String zone,
    String machine,
    String address,
    long graceMillis) {
  /** Maximum length of a profile name. */
  public static final int PROFILE_CHARS_MAX = 16;

  /** Maximum length of the name of a zone or a machine. */
  public static final int ZONE_CHARS_MAX = 64;

  /** Maximum length of an address with its port. */
  public static final int ADDRESS_CHARS_MAX = 64;

  /** Says what a valid address is. */
  public static final String ADDRESS_RULE = "HOST:PORT or [IPV6]:PORT in at most 64 characters";

  private static final Pattern ADDRESS =
      Pattern.compile("(?:[A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+]):([1-9][0-9]{0,4})");

  /** Maximum NAT timeout. */
  public static final int NAT_SECONDS_MAX = 65_535;

  /** Marks an unspecified NAT timeout. */
  public static final int UNSAID = -1;

  /** Traits with every field unspecified. */
  public static final ClientTraits NONE = new ClientTraits("", Mode.UNSAID, UNSAID);

  /** Whether the client is in active use. */
  public enum Mode {
    /** Unspecified. Keeps the previous mode, which is initially foreground. */
    UNSAID,
    /** In use. */
    FOREGROUND,
    /** Not in use. Battery life matters more than fast detection. */
    BACKGROUND
  }

  /** Checks the bounds. */
  public ClientTraits {
    if (graceMillis != 0 && !ClientIds.isJobTime(graceMillis)) {
      throw new IllegalArgumentException(
          "grace must be 10ms to 31d, was " + DurationText.exact(Duration.ofMillis(graceMillis)));
    }
    check(
        profile.isEmpty() || isProfile(profile), "profile", "up to 16 of a-z, 0-9 and -", profile);
    boolean isNat = natLimitSeconds >= UNSAID && natLimitSeconds <= NAT_SECONDS_MAX;
    check(isNat, "natLimitSeconds", "0 to " + NAT_SECONDS_MAX, natLimitSeconds);
    check(zone.isEmpty() || isZone(zone), "zone", "up to 64 of A-Z, a-z, 0-9 and . _ -", zone);
    check(
        machine.isEmpty() || isZone(machine),
        "machine",
        "up to 64 of A-Z, a-z, 0-9 and . _ -",
        machine);
    check(address.isEmpty() || isAddress(address), "address", ADDRESS_RULE, address);
  }

  /** Creates traits without a machine, an address and a grace. */
  public ClientTraits(String profile, Mode mode, int natLimitSeconds, String zone) {
    this(profile, mode, natLimitSeconds, zone, "", "", 0);
  }

  /** Creates traits without a zone. */
  public ClientTraits(String profile, Mode mode, int natLimitSeconds) {
    this(profile, mode, natLimitSeconds, "");
  }

  /** Returns a copy with the given zone. */
  public ClientTraits withZone(String value) {
    return new ClientTraits(profile, mode, natLimitSeconds, value, machine, address, graceMillis);
  }

  /** Returns a copy with the given machine. */
  public ClientTraits withMachine(String value) {
    return new ClientTraits(profile, mode, natLimitSeconds, zone, value, address, graceMillis);
  }

  /** Returns a copy with the given address. */
  public ClientTraits withAddress(String value) {
    return new ClientTraits(profile, mode, natLimitSeconds, zone, machine, value, graceMillis);
  }

  /** Returns a copy with the given grace. */
  public ClientTraits withGrace(long millis) {
    return new ClientTraits(profile, mode, natLimitSeconds, zone, machine, address, millis);
  }

  /** True if any field is specified. */
  public boolean isSaid() {
    return !equals(NONE);
  }

  /** Returns these traits with unspecified fields filled in from {@code before}. */
  public ClientTraits after(ClientTraits before) {
    if (equals(NONE)) {
      return before;
    }
    return new ClientTraits(
        profile.isEmpty() ? before.profile : profile,
        mode == Mode.UNSAID ? before.mode : mode,
        natLimitSeconds == UNSAID ? before.natLimitSeconds : natLimitSeconds,
        zone.isEmpty() ? before.zone : zone,
        machine.isEmpty() ? before.machine : machine,
        address.isEmpty() ? before.address : address,
        graceMillis == 0 ? before.graceMillis : graceMillis);
  }

  /** True if the text is a valid name for a zone or a machine. */
  public static boolean isZone(String text) {
    return !text.isEmpty()
        && text.length() <= ZONE_CHARS_MAX
        && text.chars().allMatch(WirePrimitives::isIdCharacter);
  }

  /** True if the text is {@value #ADDRESS_RULE}. */
  public static boolean isAddress(String text) {
    Matcher form = ADDRESS.matcher(text);
    return text.length() <= ADDRESS_CHARS_MAX
        && form.matches()
        && Integer.parseInt(form.group(1)) <= 65_535;
  }

  /** True if the text is a valid profile name. */
  public static boolean isProfile(String text) {
    return !text.isEmpty()
        && text.length() <= PROFILE_CHARS_MAX
        && text.chars().allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
  }
}
