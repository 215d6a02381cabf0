package io.phial.core.spec;

import static io.phial.common.Bounds.check;

import io.phial.common.Nanos;
import io.phial.phi.model.PhiModel;
import io.phial.phi.model.SilenceLimits;
import io.phial.protocol.ClientTraits;
import java.util.List;

/**
 * Settings for one kind of client: interval limits, target detection time and verdict thresholds.
 * Immutable.
 *
 * @param name 1 to {@value ClientTraits#PROFILE_CHARS_MAX} lower-case letters, digits and dashes
 * @param intervalNanosMin shortest interval assigned to a client
 * @param intervalNanosMax longest interval assigned to a foreground client
 * @param detectionNanos target time from the last beat to DEAD; 0 keeps the declared interval
 * @param suspectPhi threshold of SUSPECT, 1 to 16
 * @param deadPhi threshold of DEAD, at least {@code suspectPhi}
 * @param missedBeatsMin minimum silence before DEAD, in intervals
 * @param missedBeatsMax longest silence that phi may allow, in intervals
 * @param silenceNanosMin minimum silence before DEAD
 * @param backgroundNanos interval of background clients; 0 uses the foreground interval
 * @param payloadBytesMax maximum payload size
 * @param loadPriority highest overload level that leaves intervals unchanged, 0 to {@value
 *     IntervalRule#LOAD_STEPS_MAX}
 * @param idPrefixes id prefixes that select this profile
 * @param silenceNanosMax longest silence before DEAD, whatever the client declares or phi says
 * @param fixedCeiling true if {@code silenceNanosMax} replaces the ceiling that follows the
 *     interval
 * @param reserved true if clients with other ids cannot name this profile
 */
public record Profile(
    String name,
    long intervalNanosMin,
    long intervalNanosMax,
    long detectionNanos,
    double suspectPhi,
    double deadPhi,
    double missedBeatsMin,
    double missedBeatsMax,
    long silenceNanosMin,
    long backgroundNanos,
    int payloadBytesMax,
    int loadPriority,
    List<String> idPrefixes,
    long silenceNanosMax,
    boolean fixedCeiling,
    boolean reserved) {

  /** The name of the default profile. */
  public static final String DEFAULT_NAME = "default";

  /** A ceiling that allows the longest interval together with the longest grace. */
  public static final long SILENCE_NANOS_MAX = 2 * ClientSpec.JOB_NANOS_MAX;

  /** The default of {@code clients.silence-max}. */
  public static final long USUAL_NANOS_MAX = 2 * Nanos.DAY;

  private static final double PHI_MAX = 16;

  /** Validates the values. */
  public Profile {
    idPrefixes = List.copyOf(idPrefixes);
    check(isName(name), "name", "1 to 16 characters from a-z, 0-9 and -", name);
    check(
        intervalNanosMin >= PhiModel.INTERVAL_NANOS_MIN && intervalNanosMin <= intervalNanosMax,
        "intervalNanosMin",
        "1e6 to intervalNanosMax",
        intervalNanosMin);
    check(
        intervalNanosMax <= PhiModel.INTERVAL_NANOS_MAX,
        "intervalNanosMax",
        "at most " + PhiModel.INTERVAL_NANOS_MAX,
        intervalNanosMax);
    check(detectionNanos >= 0, "detectionNanos", "0 or more", detectionNanos);
    check(suspectPhi >= 1 && suspectPhi <= PHI_MAX, "suspectPhi", "1 to 16", suspectPhi);
    check(deadPhi >= suspectPhi && deadPhi <= 1000, "deadPhi", "suspectPhi to 1000", deadPhi);
    check(missedBeatsMin >= 0, "missedBeatsMin", "0 or more", missedBeatsMin);
    check(
        missedBeatsMax >= 1 && missedBeatsMax <= 1000,
        "missedBeatsMax",
        "1 to 1000",
        missedBeatsMax);
    check(silenceNanosMin >= 0, "silenceNanosMin", "0 or more", silenceNanosMin);
    check(
        backgroundNanos >= 0 && backgroundNanos <= PhiModel.INTERVAL_NANOS_MAX,
        "backgroundNanos",
        "0 to " + PhiModel.INTERVAL_NANOS_MAX,
        backgroundNanos);
    check(silenceNanosMax > 0, "silenceNanosMax", "above 0", silenceNanosMax);
    check(payloadBytesMax >= 0, "payloadBytesMax", "0 or more", payloadBytesMax);
    check(
        loadPriority >= 0 && loadPriority <= IntervalRule.LOAD_STEPS_MAX,
        "loadPriority",
        "0 to 7",
        loadPriority);
  }

  /** Returns whether the text is a valid profile name. */
  public static boolean isName(String text) {
    return ClientTraits.isProfile(text);
  }

  /** True when the node chooses the interval of its clients. */
  public boolean isAdaptive() {
    return detectionNanos > 0;
  }

  /**
   * Returns the longest silence of a job. Jobs may be weekly or monthly, unless the operator has
   * set this profile's ceiling or lowered the default one.
   */
  public long jobSilenceNanosMax() {
    return fixedCeiling || silenceNanosMax < USUAL_NANOS_MAX ? silenceNanosMax : Long.MAX_VALUE;
  }

  /**
   * Returns the longest silence of a service. Where jobs may be slower than {@code
   * silenceNanosMax}, so may a service: it keeps its fixed timeout, or may lose one beat.
   *
   * @param graceNanos 0 if phi judges it
   */
  public long serviceSilenceNanosMax(long intervalNanos, long graceNanos) {
    long neededNanos =
        graceNanos > 0
            ? intervalNanos + graceNanos
            : (long) (SilenceLimits.ONE_LOSS_INTERVALS * intervalNanos);
    return Math.min(jobSilenceNanosMax(), Math.max(silenceNanosMax, neededNanos));
  }

  /** Returns the shortest silence before DEAD at this interval. */
  public long floorNanos(long intervalNanos) {
    return SilenceLimits.floorNanos(missedBeatsMin, silenceNanosMin, intervalNanos);
  }

  /** Returns the longest silence that phi may allow at this interval. */
  public long ceilingNanos(long intervalNanos) {
    return fixedCeiling ? silenceNanosMax : derivedCeilingNanos(intervalNanos);
  }

  /** Returns the ceiling that follows the interval, without regard to {@code silenceNanosMax}. */
  public long derivedCeilingNanos(long intervalNanos) {
    long derived = SilenceLimits.ceilingNanos(missedBeatsMax, intervalNanos);
    return Math.max(derived, floorNanos(intervalNanos));
  }
}
