package io.phial.core.shard;

import static io.phial.common.Bounds.check;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import io.phial.phi.model.PhiModel;
import io.phial.phi.model.SilenceLimits;
import java.util.List;

/**
 * Limits and thresholds of a shard.
 *
 * @param clientsMax maximum number of clients; further registrations are rejected
 * @param tickNanos how often {@code onTick} is called; deadlines fire within one tick
 * @param stallNanos a tick later than this means that the shard itself was stalled
 * @param suspectPhi threshold of SUSPECT, 1 to 16
 * @param deadPhi threshold of DEAD, at least {@code suspectPhi}
 * @param graceIntervals minimum silence before DEAD, in intervals
 * @param graceNanosMin minimum silence before DEAD
 * @param reconnectGraceNanos how long a named client may take to come back after its connection
 *     closed
 * @param learnIntervalNanosMax interval assumed for a client that declares none, until one is
 *     learned
 * @param deadRetentionNanos how long a DEAD or LEFT client stays registered
 * @param profiles up to 15 profiles besides the default, numbered from 1
 * @param silenceNanosMax longest silence before DEAD in the default profile
 */
public record ShardOptions(
    int clientsMax,
    long tickNanos,
    long stallNanos,
    double suspectPhi,
    double deadPhi,
    double graceIntervals,
    long graceNanosMin,
    long reconnectGraceNanos,
    long learnIntervalNanosMax,
    long deadRetentionNanos,
    List<Profile> profiles,
    long silenceNanosMax) {
  /** The tick of a node's shards. */
  public static final long TICK_NANOS = 10 * MILLI;

  /** The interval that a node assumes for a client that declares none. */
  public static final long UNDECLARED_INTERVAL_NANOS = 30 * SECOND;

  private static final int CLIENTS_MAX = 50_000_000;
  private static final double PHI_MAX = 16;

  /** Validates the values. */
  public ShardOptions {
    profiles = List.copyOf(profiles);
    check(clientsMax >= 1 && clientsMax <= CLIENTS_MAX, "clientsMax", "1 to 5e7", clientsMax);
    check(tickNanos >= 1_000_000 && tickNanos <= SECOND, "tickNanos", "1e6 to 1e9", tickNanos);
    check(stallNanos >= tickNanos, "stallNanos", "tickNanos or more", stallNanos);
    check(suspectPhi >= 1 && suspectPhi <= PHI_MAX, "suspectPhi", "1 to 16", suspectPhi);
    check(deadPhi >= suspectPhi && deadPhi <= 1000, "deadPhi", "suspectPhi to 1000", deadPhi);
    check(graceIntervals >= 0, "graceIntervals", "0 or more", graceIntervals);
    check(graceNanosMin >= 0, "graceNanosMin", "0 or more", graceNanosMin);
    check(reconnectGraceNanos >= 0, "reconnectGraceNanos", "0 or more", reconnectGraceNanos);
    check(
        learnIntervalNanosMax >= tickNanos,
        "learnIntervalNanosMax",
        "tickNanos or more",
        learnIntervalNanosMax);
    check(deadRetentionNanos >= 0, "deadRetentionNanos", "0 or more", deadRetentionNanos);
  }

  /** Returns all profiles, starting with a default profile built from these thresholds. */
  public Profiles allProfiles() {
    Profile first =
        new Profile(
            Profile.DEFAULT_NAME,
            PhiModel.INTERVAL_NANOS_MIN,
            PhiModel.INTERVAL_NANOS_MAX,
            0,
            suspectPhi,
            deadPhi,
            graceIntervals,
            SilenceLimits.CEILING_INTERVALS,
            graceNanosMin,
            0,
            Integer.MAX_VALUE,
            0,
            List.of(),
            silenceNanosMax,
            false,
            false);
    return new Profiles(first, profiles);
  }

  /** The defaults: 1 M clients, SUSPECT at phi 4, DEAD at phi 8 and 4 intervals. */
  public static ShardOptions defaults() {
    return new ShardOptions(
        1_000_000,
        TICK_NANOS,
        SECOND / 4,
        4,
        8,
        4,
        SilenceLimits.FLOOR_NANOS_MIN,
        3 * SECOND,
        UNDECLARED_INTERVAL_NANOS,
        600 * SECOND,
        List.of(),
        Profile.SILENCE_NANOS_MAX);
  }
}
