package io.phial.core.spec;

import io.phial.phi.model.PhiModel;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ClientTraitsText;

/** Validates what a client declares. A value out of bounds causes an IllegalArgumentException. */
public final class SpecValidator {
  private SpecValidator() {}

  public static void check(ClientSpec spec) {
    String problem = ClientIds.textProblem(spec.id());
    if (problem != null) {
      throw new IllegalArgumentException("id " + problem);
    }
    checkZone(spec.zone());
    if (!spec.machine().isEmpty() && !ClientTraits.isZone(spec.machine())) {
      throw new IllegalArgumentException(ClientTraitsText.bound("machine"));
    }
    if (!spec.address().isEmpty() && !ClientTraits.isAddress(spec.address())) {
      throw new IllegalArgumentException(ClientTraitsText.bound("address"));
    }
    if (!spec.profile().isEmpty() && !Profile.isName(spec.profile())) {
      throw new IllegalArgumentException(
          "profile must be at most 16 characters from a-z, 0-9 and -");
    }
    checkNanos("graceNanos", spec.graceNanos(), ClientSpec.JOB_NANOS_MAX);
    checkNanos(
        "intervalNanos",
        spec.intervalNanos(),
        spec.isJob() ? Cron.GAP_NANOS_MAX : PhiModel.INTERVAL_NANOS_MAX);
  }

  private static void checkZone(String text) {
    if (text.length() > ClientSpec.ZONE_CHARS_MAX) {
      throw new IllegalArgumentException(
          "zone must be 0 to " + ClientSpec.ZONE_CHARS_MAX + " characters, was " + text.length());
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) <= ' ' || text.charAt(i) > '~') {
        throw new IllegalArgumentException(
            "zone must be printable ASCII without spaces, found character code "
                + (int) text.charAt(i));
      }
    }
  }

  public static void checkInterval(long intervalNanos) {
    checkNanos("intervalNanos", intervalNanos, PhiModel.INTERVAL_NANOS_MAX);
  }

  private static void checkNanos(String name, long nanos, long nanosMax) {
    if (nanos < 0 || nanos > nanosMax) {
      throw new IllegalArgumentException(name + " must be 0 to " + nanosMax + ", was " + nanos);
    }
  }
}
