package io.phial.node.ingress;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.DurationText;
import io.phial.core.overload.PhaseSpreader;
import io.phial.core.report.Reply.Refused;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.DerivedLimits;
import io.phial.node.config.NodeConfig;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ProtocolTimes;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Selects a client's profile, and checks what the client declares against the profile's limits. The
 * owner applies {@code silence-max} to deadlines too, which covers learned intervals. Thread-safe.
 */
public final class ClientProfiles {
  private static final int INTERVAL_MILLIS_DEFAULT = 1000;

  private final Profiles profiles;
  private final IntUnaryOperator firstBeats;
  private final Counter unknownProfiles;
  private final Counter silenceExceeded;

  /** Creates the configured profiles, and registers the counters of what they refuse. */
  public ClientProfiles(NodeConfig config, MeterRegistry meters) {
    this(config, meters, spreadBy(new PhaseSpreader()));
  }

  /** As above, with a rule for {@link #firstBeatMillis}. */
  public ClientProfiles(NodeConfig config, MeterRegistry meters, IntUnaryOperator firstBeats) {
    this.firstBeats = firstBeats;
    this.profiles = CoreOptionsMapper.shard(config).allProfiles();
    this.unknownProfiles = meters.counter("phial.profiles.unknown");
    this.silenceExceeded = meters.counter("phial.profiles.silence.exceeded");
  }

  /**
   * Applies the client's zone, machine, address, grace and profile. The profile is the one whose
   * prefix matches its id, or else the one it names. A name that does not apply is counted and
   * ignored.
   *
   * @param mayChoose true if the node may override the declared interval
   * @return the client with its profile name and effective interval
   */
  public ClientSpec profiled(ClientSpec declared, ClientTraits traits, boolean mayChoose) {
    ClientSpec spec = traits.zone().isEmpty() ? declared : declared.withZone(traits.zone());
    spec = traits.machine().isEmpty() ? spec : spec.withMachine(traits.machine());
    spec = traits.address().isEmpty() ? spec : spec.withAddress(traits.address());
    if (traits.graceMillis() > 0) {
      spec = spec.withGrace(traits.graceMillis() * MILLI);
    }
    if (spec.anonymous() && traits.profile().isEmpty()) {
      return spec;
    }
    String name = profiles.choose(traits.profile(), spec.id());
    Profile profile = profiles.of(name);
    if (!traits.profile().isEmpty() && !traits.profile().equals(profile.name())) {
      unknownProfiles.increment();
    }
    int natLimitSeconds = Math.max(0, traits.natLimitSeconds());
    boolean isSlow = spec.intervalNanos() / MILLI > ClientIds.INTERVAL_MILLIS_MAX;
    if (!mayChoose || isSlow || spec.graceNanos() > 0 || !profile.isAdaptive()) {
      // Keep the NAT timeout: it explains the client's interval to operators.
      return spec.withProfile(name, spec.intervalNanos())
          .withPreferences(
              natLimitSeconds == 0
                  ? IntervalPreferences.NONE
                  : new IntervalPreferences(false, false, 0, false, natLimitSeconds));
    }
    IntervalPreferences preferences =
        new IntervalPreferences(
            true,
            false,
            (int) (spec.intervalNanos() / MILLI),
            traits.mode() == ClientTraits.Mode.BACKGROUND,
            natLimitSeconds);
    long chosen = IntervalRule.chosenNanos(profile, preferences, 0, 0);
    return spec.withProfile(name, intervalMillis(chosen) * MILLI).withPreferences(preferences);
  }

  /** The longest interval of a client's profile; 0 when it has none. */
  public long longestIntervalNanos(ClientSpec spec) {
    Profile profile = profiles.of(spec.profile());
    return spec.profile().isEmpty()
        ? 0
        : Math.max(profile.intervalNanosMax(), profile.backgroundNanos());
  }

  /** Returns the longest payload of a profile in bytes. The node-wide limit also applies. */
  public int payloadBytesMax(String profile) {
    return profiles.of(profile).payloadBytesMax();
  }

  /** Clamps an interval to the configured bounds, in milliseconds. 0 or less gives the default. */
  public int intervalMillis(long declaredNanos) {
    long millis = declaredNanos <= 0 ? INTERVAL_MILLIS_DEFAULT : declaredNanos / MILLI;
    long atMost = Math.min(ClientIds.INTERVAL_MILLIS_MAX, millis);
    return (int) Math.max(DerivedLimits.INTERVAL_MIN.toMillis(), atMost);
  }

  /** Returns the delay before a client's first beat in milliseconds, which spreads beats evenly. */
  public int firstBeatMillis(int intervalMillis) {
    return firstBeats.applyAsInt(intervalMillis);
  }

  private static IntUnaryOperator spreadBy(PhaseSpreader phases) {
    return intervalMillis -> {
      // The lock covers a few instructions per registration, so contention is rare.
      synchronized (phases) {
        return (int) (phases.firstBeatNanos(intervalMillis * MILLI, System.nanoTime()) / MILLI);
      }
    };
  }

  /** Returns why the client's kind or profile forbids its interval or grace, or null. */
  public @Nullable String scheduleProblem(ClientSpec spec) {
    if (!spec.isJob() && spec.intervalNanos() > PhiModel.INTERVAL_NANOS_MAX) {
      return "the interval of a service must be at most "
          + DurationText.exact(PhiModel.INTERVAL_NANOS_MAX)
          + "; a job reports runs";
    }
    // Without a grace, a service must be able to lose one beat.
    boolean isFixed = spec.isJob() || spec.hasTimeout();
    long nanos = spec.intervalNanos() + (isFixed ? spec.graceNanos() : spec.intervalNanos());
    if (!exceeds(
        profiles.of(spec.profile()).jobSilenceNanosMax(), Math.max(nanos, spec.runNanosMax()))) {
      return null;
    }
    String what = nanos < spec.runNanosMax() ? "max-run is " : "interval plus grace is ";
    return (isFixed ? what : "twice the interval is ") + above(spec.profile());
  }

  /** Returns why the profile forbids this quiet time, or null. */
  public @Nullable String quietProblem(String profile, int millis) {
    return exceeds(profiles.of(profile).silenceNanosMax(), millis * MILLI)
        ? "quiet is " + above(profile)
        : null;
  }

  /** Parses an announced silence, and refuses one that the profile does not allow. */
  public int quietMillis(String profile, String duration)
      throws BeatUrlParameters.InvalidParameterException {
    int millis = BeatUrlParameters.silenceMillis(duration);
    String tooLong = quietProblem(profile, millis);
    if (tooLong != null) {
      throw new BeatUrlParameters.InvalidParameterException(tooLong);
    }
    return millis;
  }

  /** Returns the longest quiet time that a profile allows, in milliseconds. */
  public long quietMillisMax(String profile) {
    return profiles.of(profile).silenceNanosMax() / MILLI;
  }

  @Nullable Refused refuseConnection(ClientSpec spec) {
    String problem = scheduleProblem(spec);
    return problem == null ? null : new Refused(problem, ProtocolTimes.LASTING_REFUSAL_MILLIS);
  }

  /** Returns {@link #scheduleProblem} as a refusal that is short enough for a datagram, or null. */
  public @Nullable Refused refuseDatagrams(ClientSpec spec) {
    return scheduleProblem(spec) == null
        ? null
        : new Refused(above(spec.profile()), ProtocolTimes.LASTING_REFUSAL_MILLIS);
  }

  private boolean exceeds(long limitNanos, long nanos) {
    boolean isAbove = nanos > limitNanos;
    if (isAbove) {
      silenceExceeded.increment();
    }
    return isAbove;
  }

  private String above(String name) {
    Profile profile = profiles.of(name);
    boolean inherited = profile.silenceNanosMax() == profiles.of(0).silenceNanosMax();
    String group = inherited ? "clients" : "profiles." + profile.name();
    return "above " + group + ".silence-max of " + DurationText.exact(profile.silenceNanosMax());
  }
}
