package io.phial.protocol;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses {@link ClientTraits} from the text of each of the {@link #KEYS}. */
public final class ClientTraitsText {
  private static final String PROFILE = "profile";
  private static final String MODE = "mode";
  private static final String NAT = "nat";
  private static final String ZONE = "zone";
  private static final String MACHINE = "machine";
  private static final String ADDRESS = "address";
  private static final String GRACE = "grace";

  /** The keys of all traits. */
  public static final List<String> KEYS =
      List.of(PROFILE, MODE, NAT, GRACE, ZONE, MACHINE, ADDRESS);

  private ClientTraitsText() {}

  /** True if the key names a trait. */
  public static boolean isKey(String key) {
    return KEYS.contains(key);
  }

  /** Returns the error message that describes a key's valid values. */
  public static String bound(String key) {
    return switch (key) {
      case PROFILE -> "profile must be 1 to 16 of a-z 0-9 -";
      case ZONE, MACHINE -> key + " must be 1 to 64 of A-Z a-z 0-9 . _ -";
      case ADDRESS -> "address must be " + ClientTraits.ADDRESS_RULE;
      case MODE -> "mode must be foreground or background";
      case GRACE -> "grace must be 10ms to 31d (such as 500ms or 2h30m)";
      default -> "nat must be 0s to 18h in whole seconds (such as 90s)";
    };
  }

  /** Parses one trait, or returns null if the value is invalid. */
  public static @Nullable ClientTraits parse(String key, String value) {
    return switch (key) {
      case PROFILE ->
          ClientTraits.isProfile(value)
              ? new ClientTraits(value, ClientTraits.Mode.UNSAID, ClientTraits.UNSAID)
              : null;
      case MODE -> mode(value);
      case NAT -> nat(value);
      case GRACE -> grace(BeatLine.millis(value));
      case ZONE -> ClientTraits.isZone(value) ? ClientTraits.NONE.withZone(value) : null;
      case MACHINE -> ClientTraits.isZone(value) ? ClientTraits.NONE.withMachine(value) : null;
      case ADDRESS -> ClientTraits.isAddress(value) ? ClientTraits.NONE.withAddress(value) : null;
      default -> null;
    };
  }

  private static @Nullable ClientTraits mode(String value) {
    return switch (value) {
      case "foreground" -> new ClientTraits("", ClientTraits.Mode.FOREGROUND, ClientTraits.UNSAID);
      case "background" -> new ClientTraits("", ClientTraits.Mode.BACKGROUND, ClientTraits.UNSAID);
      default -> null;
    };
  }

  private static @Nullable ClientTraits nat(String value) {
    long millis = BeatLine.millis(value);
    boolean fits =
        millis >= 0 && millis % 1000 == 0 && millis / 1000 <= ClientTraits.NAT_SECONDS_MAX;
    return fits ? new ClientTraits("", ClientTraits.Mode.UNSAID, (int) (millis / 1000)) : null;
  }

  private static @Nullable ClientTraits grace(long millis) {
    return ClientIds.isJobTime(millis) ? ClientTraits.NONE.withGrace(millis) : null;
  }
}
