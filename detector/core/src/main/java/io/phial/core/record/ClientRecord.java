package io.phial.core.record;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.spec.ClientSpec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that another node needs to take over a client. For a service, a {@link ServiceTiming} may be
 * later.
 *
 * @param spec what the client declared
 * @param home the id of the node that judged it
 * @param verdict the last published verdict
 * @param lastSeenEpochMillis time of the last beat before this record was written; 0 for an
 *     expected client that never came
 * @param estimator the exported arrival estimate, at most 40 bytes; empty when there is none
 * @param quietUntilEpochMillis end of the announced silence, or 0 if there is none
 * @param sequence the last sequence number in the client's session, 1 to 65535; 0 if unknown
 * @param last the last published verdict; null if it was only a registration, or there was no room
 * @param statedEpochMillis time of a recent durable report, which older reports must not undo; or 0
 * @param silenceMillis the part of a service's silence that its owners have observed. The next
 *     owner goes on counting it, and the rest of the time since the last beat is blind.
 * @param isExcused whether one interval of that silence is excused, because a beat may be lost
 * @param neverAnswered true if only failed checks have registered the client so far
 * @param startedEpochMillis the start of a job's run that has not ended, or 0
 * @param missedBeforeRun for a DEAD job whose run may yet take too long, the runs that it had
 *     missed before; otherwise -1
 * @param unwatchedEpochMillis a deadline that has passed, or may pass, without a verdict: that of a
 *     service whose verdict has waited for too long, or that which a job had before the wall clock
 *     jumped; otherwise 0
 * @param log the payload of a job that is DEAD; otherwise empty
 * @param checks null unless a check of this service has failed lately
 * @param waitedMillis for how long the last beat may have waited, because its owner was blind
 */
public record ClientRecord(
    ClientSpec spec,
    String home,
    Verdict verdict,
    long lastSeenEpochMillis,
    byte[] estimator,
    long quietUntilEpochMillis,
    int sequence,
    @Nullable LastVerdict last,
    long statedEpochMillis,
    long silenceMillis,
    boolean isExcused,
    boolean neverAnswered,
    long startedEpochMillis,
    long missedBeforeRun,
    long unwatchedEpochMillis,
    byte[] log,
    @Nullable SavedChecks checks,
    long waitedMillis) {

  /** The log of most records. */
  public static final byte[] NO_LOG = {};

  /** The time for a new owner to learn that a client is expected, or that its checks go on. */
  private static final long RETENTION_LEFT_NANOS_MIN = 60 * SECOND;

  /** Creates a record without any of the optional parts. */
  public ClientRecord(
      ClientSpec spec, String home, Verdict verdict, long lastSeenEpochMillis, byte[] estimator) {
    this(
        spec,
        home,
        verdict,
        lastSeenEpochMillis,
        estimator,
        0,
        0,
        null,
        0,
        0,
        false,
        false,
        0,
        -1,
        0,
        NO_LOG,
        null,
        0);
  }

  /** Returns a copy with the given last verdict. */
  public ClientRecord withLast(@Nullable LastVerdict value) {
    return with(verdict, value, statedEpochMillis);
  }

  /** Returns a copy with the given log. */
  public ClientRecord withLog(byte[] value) {
    return with(verdict, last, statedEpochMillis, value);
  }

  /** Returns a copy with the parts that the owner keeps beside the client's row. */
  public ClientRecord with(Verdict to, @Nullable LastVerdict past, long stated) {
    return with(to, past, stated, log);
  }

  private ClientRecord with(Verdict to, @Nullable LastVerdict past, long stated, byte[] newLog) {
    return new ClientRecord(
        spec,
        home,
        to,
        lastSeenEpochMillis,
        estimator,
        quietUntilEpochMillis,
        sequence,
        past,
        stated,
        silenceMillis,
        isExcused,
        neverAnswered && to != Verdict.ALIVE,
        startedEpochMillis,
        missedBeforeRun,
        unwatchedEpochMillis,
        newLog,
        checks,
        waitedMillis);
  }

  /** Returns this running job as ALIVE, with its longest run time counted from a Unix time. */
  public ClientRecord runningSince(long epochMillis) {
    var started = new LastVerdict(epochMillis, Verdict.ALIVE, Evidence.BEAT, "run started");
    return new ClientRecord(
        spec,
        home,
        Verdict.ALIVE,
        epochMillis,
        estimator,
        0,
        0,
        verdict == Verdict.ALIVE ? last : started.after(last),
        statedEpochMillis,
        0,
        false,
        false,
        startedEpochMillis,
        -1,
        0,
        NO_LOG,
        null,
        0);
  }

  /** Returns whether the client is DEAD or LEFT. */
  public boolean isOver() {
    return verdict.isOver();
  }

  /** Returns whether the client is dropped after the retention time. A DEAD job stays. */
  public boolean expires() {
    return isOver() && !(spec.isJob() && verdict == Verdict.DEAD);
  }

  /**
   * Returns how much longer a client that {@link #expires} stays registered. The retention counts
   * from the verdict, or from now if the record lacks that.
   */
  public long retentionLeftNanos(long wholeNanos, long nowEpochMillis) {
    if (last == null || last.verdict() != verdict) {
      return wholeNanos;
    }
    long usedNanos = Math.min(nanosSince(last.atEpochMillis(), nowEpochMillis), wholeNanos);
    long nextCheckNanos = verdict == Verdict.DEAD ? spec.intervalNanos() : 0;
    return Math.max(
        wholeNanos - usedNanos, Math.min(wholeNanos, RETENTION_LEFT_NANOS_MIN + nextCheckNanos));
  }

  /** Returns the age of a time in a record: never negative, and small enough to compute with. */
  public static long nanosSince(long epochMillis, long nowEpochMillis) {
    long millis = Math.max(0, nowEpochMillis - Math.max(0, epochMillis));
    return Math.min(millis, Long.MAX_VALUE / 16 / MILLI) * MILLI;
  }

  /** Returns when the failed checks began that the history does not have yet. */
  public List<Long> unflushedMillis() {
    return checks == null ? List.of() : checks.unflushedMillis();
  }

  /** Returns whether the last event says ALIVE. A handover makes a client UNKNOWN without one. */
  public boolean isPublishedAlive() {
    boolean mayBeHandedOver = verdict == Verdict.UNKNOWN && !spec.isJob();
    if (mayBeHandedOver) {
      return last == null ? !neverAnswered : last.verdict() == Verdict.ALIVE;
    }
    return verdict == Verdict.ALIVE;
  }
}
