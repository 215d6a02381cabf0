package io.phial.node.ingress.tcp;

import io.phial.Transport;
import io.phial.core.spec.ClientSpec;
import io.phial.node.ingress.ClientProfiles;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import org.jspecify.annotations.Nullable;

/** Compares a beat line with the values that the client has already declared. */
final class DeclaredParameters {
  private DeclaredParameters() {}

  /** The interval that a line declares, or 0. */
  static long nanos(BeatLine line) {
    return line.intervalMillis() * 1_000_000L;
  }

  /** Returns the declared interval, or 0. It may differ from the effective interval. */
  static long nanos(ClientSpec spec) {
    return spec.preferences().chosen()
        ? spec.preferences().declaredMillis() * 1_000_000L
        : spec.intervalNanos();
  }

  /**
   * Returns true if the line changes a declared value. Many programs repeat their values on every
   * beat, and each registration puts load on the replicated store.
   */
  static boolean differs(BeatLine line, ClientSpec current, ClientTraits known) {
    return (!line.id().isEmpty() && !line.id().equals(current.id()))
        || (line.intervalMillis() > 0 && nanos(line) != nanos(current))
        || (line.incarnation() > 0 && line.incarnation() != current.incarnation())
        || (line.canFollow() && !current.preferences().follows())
        || !line.traits().after(known).equals(known);
  }

  /** Returns the client to register. Values that the line omits keep their current value. */
  static ClientSpec spec(
      String id,
      BeatLine line,
      @Nullable ClientSpec current,
      ClientTraits traits,
      ClientProfiles profiles) {
    boolean anonymous = line.id().isEmpty() && (current == null || current.anonymous());
    long intervalNanos = nanos(line);
    long incarnation = line.incarnation();
    if (current != null && current.id().equals(id)) {
      intervalNanos = intervalNanos > 0 ? intervalNanos : nanos(current);
      incarnation = incarnation > 0 ? incarnation : current.incarnation();
    }
    ClientSpec declared =
        new ClientSpec(id, 0, incarnation, Transport.TCP, intervalNanos, anonymous);
    // Clients that cannot follow interval changes keep their declared interval. So do background
    // clients that declare one, because only they know how long their idle connection survives.
    boolean follows = line.canFollow() || (current != null && current.preferences().follows());
    boolean keeps = traits.mode() == ClientTraits.Mode.BACKGROUND && line.intervalMillis() > 0;
    ClientSpec profiled = profiles.profiled(declared, traits, follows && !keeps);
    return follows ? profiled.withPreferences(profiled.preferences().following()) : profiled;
  }

  /**
   * Drops what would affect other clients or hide a death: zone, machine, address, profile, grace
   * and quiet.
   */
  static BeatLine restricted(BeatLine line) {
    return new BeatLine(
        line.id(),
        Math.min(line.intervalMillis(), ClientIds.INTERVAL_MILLIS_MAX),
        line.incarnation(),
        line.payload(),
        line.canPing(),
        line.canMove(),
        line.canFollow(),
        ClientTraits.NONE,
        0);
  }

  /** True for an interval of up to 24 hours, the longest that pings and INTERVAL lines support. */
  static boolean hasShortInterval(ClientSpec spec) {
    return spec.intervalNanos() > 0
        && spec.intervalNanos() / 1_000_000 <= ClientIds.INTERVAL_MILLIS_MAX;
  }
}
