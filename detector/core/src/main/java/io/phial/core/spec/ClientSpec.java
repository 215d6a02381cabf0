package io.phial.core.spec;

import io.phial.Transport;
import io.phial.common.Nanos;
import io.phial.protocol.ClientIds;
import org.jspecify.annotations.Nullable;

/**
 * What a client declares when it registers.
 *
 * @param id printable Unicode, 1 to 128 bytes in UTF-8
 * @param session the 32-bit handle that its datagrams carry, or 0 for a client without one; the low
 *     12 bits are its slot
 * @param incarnation increases each time the client starts; 0 if unknown
 * @param transport the transport of its beats
 * @param intervalNanos the agreed time between beats, or 0 when it is to be learned from its beats
 * @param anonymous true if only its connection identifies it, so no other node can take it over
 * @param profile the profile's name, empty for the default
 * @param zone its failure domain, up to {@value #ZONE_CHARS_MAX} printable ASCII characters without
 *     spaces; empty for none
 * @param machine the host that it runs on, a name that {@code ClientTraits} allows; empty for none
 * @param address where its peers can call it, as {@code ClientTraits} allows; empty for none
 * @param preferences the preferences used to choose its interval
 * @param type whether it is a service or a job
 */
public record ClientSpec(
    String id,
    int session,
    long incarnation,
    Transport transport,
    long intervalNanos,
    boolean anonymous,
    String profile,
    String zone,
    String machine,
    String address,
    IntervalPreferences preferences,
    ClientType type) {
  /** The highest profile number. */
  public static final int PROFILE_MAX = 15;

  /** Maximum length of a zone name. */
  public static final int ZONE_CHARS_MAX = 64;

  /** The longest grace and run time of a job, and the longest interval that it declares. */
  public static final long JOB_NANOS_MAX = ClientIds.JOB_MILLIS_MAX * Nanos.MILLI;

  /** Limits a run of a job that has no schedule and declares nothing else. */
  private static final long UNSCHEDULED_GRACE_NANOS = Nanos.DAY;

  /** Returns the spec of a client of which only the id is known. */
  public static ClientSpec of(String id) {
    return new ClientSpec(id, 0, 0, Transport.UDP, 0, false);
  }

  /** A client of the default profile without a zone. */
  public ClientSpec(
      String id,
      int session,
      long incarnation,
      Transport transport,
      long intervalNanos,
      boolean anonymous) {
    this(id, session, incarnation, transport, intervalNanos, anonymous, "", "");
  }

  /** A client that keeps the interval that it declares. */
  public ClientSpec(
      String id,
      int session,
      long incarnation,
      Transport transport,
      long intervalNanos,
      boolean anonymous,
      String profile,
      String zone) {
    this(
        id,
        session,
        incarnation,
        transport,
        intervalNanos,
        anonymous,
        profile,
        zone,
        "",
        "",
        IntervalPreferences.NONE,
        ClientType.PHI);
  }

  /** Returns a copy with the given interval preferences. */
  public ClientSpec withPreferences(IntervalPreferences value) {
    return with(session, incarnation, intervalNanos, profile, zone, value, type);
  }

  /** Returns a copy with the given zone. */
  public ClientSpec withZone(String value) {
    return with(session, incarnation, intervalNanos, profile, value, preferences, type);
  }

  public ClientSpec withIncarnation(long value) {
    return with(session, value, intervalNanos, profile, zone, preferences, type);
  }

  /** Returns a copy with the given profile and interval. */
  public ClientSpec withProfile(String newProfile, long newIntervalNanos) {
    return with(session, incarnation, newIntervalNanos, newProfile, zone, preferences, type);
  }

  /** Returns a copy with the given session and interval. */
  public ClientSpec withSession(int newSession, long newIntervalNanos) {
    return with(newSession, incarnation, newIntervalNanos, profile, zone, preferences, type);
  }

  /** Returns a copy with the given grace, 0 to {@link #JOB_NANOS_MAX}. It keeps its kind. */
  public ClientSpec withGrace(long nanos) {
    return withType(
        isJob() ? new ClientType.Job(nanos, cron(), runNanosMax()) : new ClientType.Service(nanos));
  }

  /** Returns a copy of the given kind. */
  public ClientSpec withType(ClientType value) {
    return with(session, incarnation, intervalNanos, profile, zone, preferences, value);
  }

  /** Returns a copy that is a job with this schedule. */
  public ClientSpec withSchedule(Schedule schedule) {
    Cron times = schedule.cron().isEmpty() ? null : Cron.of(schedule.cron(), schedule.zone());
    return withProfile(profile, times == null ? schedule.intervalNanos() : times.gapNanosMax())
        .withType(new ClientType.Job(schedule.graceNanos(), times, schedule.runNanosMax()));
  }

  /** Returns this spec as that of a job, with a grace even if it has declared none. */
  public ClientSpec asJob() {
    long nanos = graceNanos() > 0 ? graceNanos() : UNSCHEDULED_GRACE_NANOS;
    return withType(new ClientType.Job(nanos, cron(), runNanosMax()));
  }

  /** Returns a copy with the given machine. */
  public ClientSpec withMachine(String value) {
    return at(value, address);
  }

  /** Returns a copy with the given address. */
  public ClientSpec withAddress(String value) {
    return at(machine, value);
  }

  private ClientSpec at(String newMachine, String newAddress) {
    return new ClientSpec(
        id,
        session,
        incarnation,
        transport,
        intervalNanos,
        anonymous,
        profile,
        zone,
        newMachine,
        newAddress,
        preferences,
        type);
  }

  /** Returns a copy that is a job with these times and this longest run time. */
  public ClientSpec withRuns(@Nullable Cron times, long nanosMax) {
    return withType(new ClientType.Job(graceNanos(), times, nanosMax));
  }

  private ClientSpec with(
      int session,
      long newIncarnation,
      long interval,
      String profile,
      String zone,
      IntervalPreferences preferences,
      ClientType type) {
    return new ClientSpec(
        id,
        session,
        newIncarnation,
        transport,
        interval,
        anonymous,
        profile,
        zone,
        machine,
        address,
        preferences,
        type);
  }

  /** Returns whether the client is a job. Otherwise it is a service. */
  public boolean isJob() {
    return type instanceof ClientType.Job;
  }

  /** Returns whether the client is a service that a fixed timeout judges instead of phi. */
  public boolean hasTimeout() {
    return !isJob() && graceNanos() > 0;
  }

  /** Returns how late a beat or a run may be, or 0 if that is not declared. */
  public long graceNanos() {
    return type.graceNanos();
  }

  /** Returns the times of a job's runs, or null. */
  public @Nullable Cron cron() {
    return type instanceof ClientType.Job job ? job.cron() : null;
  }

  /** Returns the longest run time of a job, or 0 for the default and for a service. */
  public long runNanosMax() {
    return type instanceof ClientType.Job job ? job.runNanosMax() : 0;
  }

  /** Returns the grace of a job that declares none: half its interval, and at least a second. */
  public static long defaultGraceNanos(long intervalNanos) {
    return Math.max(1_000_000_000L, intervalNanos / 2);
  }
}
