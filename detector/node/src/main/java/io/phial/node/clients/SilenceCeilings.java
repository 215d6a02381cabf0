package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.DurationText;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Profile;
import io.phial.core.registry.Profiles;
import io.phial.node.access.BeatSink.Registration.Refused;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a client declares against the {@code silence-max} of its profile, and counts what
 * exceeds it. The shard applies the same ceiling to deadlines, which covers learned intervals.
 * Thread-safe.
 */
final class SilenceCeilings {
  private static final long MILLI = 1_000_000L;
  private static final int RETRY_MILLIS = 60_000;

  private final Profiles profiles;
  private final LongAdder exceeded = new LongAdder();

  SilenceCeilings(Profiles profiles) {
    this.profiles = profiles;
  }

  void meter(MeterRegistry meters) {
    FunctionCounter.builder("phial.profiles.silence.exceeded", exceeded, LongAdder::sum)
        .register(meters);
  }

  /** Returns why a schedule or quiet time is too long, or null. */
  @Nullable String problem(ClientSpec spec, int quietMillis) {
    // Without a grace, a client must be able to lose one beat.
    long lateNanos = spec.isJob() ? spec.graceNanos() : spec.intervalNanos();
    if (exceeds(spec, spec.intervalNanos() + lateNanos)) {
      return (spec.isJob() ? "interval plus grace is " : "twice the interval is ") + above(spec);
    }
    return exceeds(spec, quietMillis * MILLI) ? "quiet is " + above(spec) : null;
  }

  @Nullable Refused refuseConnection(ClientSpec spec) {
    String problem = problem(spec, 0);
    return problem == null ? null : new Refused(problem, RETRY_MILLIS);
  }

  /** A datagram has room for little more than the name of the setting. */
  @Nullable Refused refuseDatagrams(ClientSpec spec) {
    return problem(spec, 0) == null ? null : new Refused(above(spec), RETRY_MILLIS);
  }

  long quietMillisMax(ClientSpec spec) {
    return profiles.of(spec.profile()).silenceNanosMax() / MILLI;
  }

  /** Shortens a quiet time that the protocol cannot refuse. */
  long quietNanos(ClientSpec spec, int millis) {
    return exceeds(spec, millis * MILLI)
        ? profiles.of(spec.profile()).silenceNanosMax()
        : millis * MILLI;
  }

  private boolean exceeds(ClientSpec spec, long nanos) {
    boolean above = nanos > profiles.of(spec.profile()).silenceNanosMax();
    if (above) {
      exceeded.increment();
    }
    return above;
  }

  private String above(ClientSpec spec) {
    Profile profile = profiles.of(spec.profile());
    boolean inherited = profile.silenceNanosMax() == profiles.of(0).silenceNanosMax();
    String group = inherited ? "clients" : "profiles." + profile.name();
    return "above " + group + ".silence-max of " + DurationText.exact(profile.silenceNanosMax());
  }
}
