package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.IntervalRule;
import io.phial.core.registry.Profile;
import io.phial.core.registry.Profiles;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.node.access.BeatSink;
import io.phial.node.config.NodeConfig;
import java.util.concurrent.atomic.LongAdder;

/**
 * Selects a client's profile at registration and enforces its interval and payload limits.
 * Thread-safe.
 */
final class ProfileSelector {
  private static final int INTERVAL_MILLIS_DEFAULT = 1000;
  // How much of each second of a NAT timeout IntervalRule uses.
  private static final int NAT_MILLIS_USED = 900;

  private final NodeConfig.Clients limits;
  private final Profiles profiles;
  private final SilenceCeilings ceilings;
  private final LongAdder unknownProfiles = new LongAdder();
  private final LongAdder payloadsRefused = new LongAdder();

  ProfileSelector(NodeConfig.Clients limits, Profiles profiles) {
    this.limits = limits;
    this.profiles = profiles;
    this.ceilings = new SilenceCeilings(profiles);
  }

  SilenceCeilings ceilings() {
    return ceilings;
  }

  /** Registers the counters for unknown profiles and oversized payloads. */
  void meter(MeterRegistry meters) {
    ceilings.meter(meters);
    FunctionCounter.builder("phial.profiles.unknown", unknownProfiles, LongAdder::sum)
        .register(meters);
    FunctionCounter.builder("phial.profiles.payloads.refused", payloadsRefused, LongAdder::sum)
        .register(meters);
  }

  /**
   * Assigns a client its profile and its declared zone and grace.
   *
   * @see BeatSink#profiled
   */
  ClientSpec profiled(ClientSpec declared, ClientTraits usage, boolean mayChoose) {
    ClientSpec spec = usage.zone().isEmpty() ? declared : declared.withZone(usage.zone());
    if (usage.graceMillis() > 0) {
      spec = spec.withGrace(usage.graceMillis() * 1_000_000);
    } else if (!spec.isJob() && spec.intervalNanos() / 1_000_000 > ClientIds.INTERVAL_MILLIS_MAX) {
      spec = spec.withGrace(ClientSpec.defaultGraceNanos(spec.intervalNanos()));
    }
    if (spec.anonymous() && usage.profile().isEmpty()) {
      return spec;
    }
    String name = profiles.choose(usage.profile(), spec.id());
    Profile profile = profiles.of(name);
    if (!usage.profile().isEmpty() && !usage.profile().equals(profile.name())) {
      unknownProfiles.increment();
    }
    int natLimitSeconds = Math.max(0, usage.natLimitSeconds());
    if (!mayChoose || spec.isJob() || !profile.isAdaptive()) {
      // Keep the NAT timeout: it explains the client's interval to operators.
      return spec.withProfile(name, spec.intervalNanos())
          .withTerms(
              natLimitSeconds == 0
                  ? IntervalPreferences.NONE
                  : new IntervalPreferences(false, false, 0, false, natLimitSeconds));
    }
    IntervalPreferences terms =
        new IntervalPreferences(
            true,
            false,
            (int) (spec.intervalNanos() / 1_000_000),
            usage.mode() == ClientTraits.Mode.BACKGROUND,
            natLimitSeconds(usage));
    long chosen = IntervalRule.chosenNanos(profile, terms, 0, 0);
    return spec.withProfile(name, intervalMillis(chosen) * 1_000_000L).withTerms(terms);
  }

  /** The longest interval of a client's profile; 0 when it has none. */
  long longestIntervalNanos(ClientSpec spec) {
    Profile profile = profiles.of(spec.profile());
    return spec.profile().isEmpty()
        ? 0
        : Math.max(profile.intervalNanosMax(), profile.backgroundNanos());
  }

  // The interval stays below the NAT timeout, but must not fall below the global minimum.
  private int natLimitSeconds(ClientTraits usage) {
    long secondsMin = limits.intervalMin().toMillis() / NAT_MILLIS_USED + 1;
    int said = usage.natLimitSeconds();
    return said <= 0 ? 0 : (int) Math.max(said, secondsMin);
  }

  /** The longest payload of a client, in bytes. */
  int payloadBytesMax(ClientSpec spec) {
    return profiles.of(spec.profile()).payloadBytesMax();
  }

  /** Whether a payload fits the client's limit. Counts oversized payloads. */
  boolean isPayloadWithin(int bytes, ClientSpec spec) {
    if (bytes <= payloadBytesMax(spec)) {
      return true;
    }
    payloadsRefused.increment();
    return false;
  }

  /** Clamps an interval to the configured bounds, in milliseconds. 0 or less gives the default. */
  int intervalMillis(long declaredNanos) {
    long millis = declaredNanos <= 0 ? INTERVAL_MILLIS_DEFAULT : declaredNanos / 1_000_000;
    long atMost = Math.min(limits.intervalMax().toMillis(), millis);
    return (int) Math.max(limits.intervalMin().toMillis(), atMost);
  }
}
