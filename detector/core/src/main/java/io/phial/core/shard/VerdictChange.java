package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.record.Evidence;

/**
 * A change of one client's verdict with its evidence. Immutable.
 *
 * @param id the client
 * @param from the previous verdict
 * @param to the new verdict; equals {@code from} only if a job's run ends or takes too long, or a
 *     probe cannot call after a takeover
 * @param evidence the evidence for the new verdict
 * @param before the evidence for the previous verdict
 * @param phi suspicion at this moment, finite, 0 or more
 * @param reason a human-readable explanation
 * @param atNanos time of the change on the shard's monotonic clock
 * @param onset when the client's state changed, which may be long before the verdict
 */
public record VerdictChange(
    String id,
    Verdict from,
    Verdict to,
    Evidence evidence,
    Evidence before,
    double phi,
    String reason,
    long atNanos,
    Onset onset) {

  /**
   * When the state of a client changed. Nobody knows what it was between the two instants.
   *
   * @param knownUntilNanos the previous state held until then
   * @param sinceNanos the new one has held since then. An outage begins with the first missed beat
   *     or failed check.
   */
  public record Onset(long knownUntilNanos, long sinceNanos) {}

  /** Returns this change, with the previous state known until this instant at most. */
  public VerdictChange unknownSince(long nanos) {
    Onset wider = new Onset(Nanos.earlier(nanos, onset.knownUntilNanos), onset.sinceNanos);
    return new VerdictChange(id, from, to, evidence, before, phi, reason, atNanos, wider);
  }

  /** Returns whether a healthy job has had another good run. Only its history shows that. */
  public boolean isRoutine() {
    return from == Verdict.ALIVE && to == Verdict.ALIVE;
  }

  /**
   * Returns whether this change only reflects blind time of a healthy client: ALIVE to UNKNOWN, or
   * back to ALIVE on its first beat. Such changes come in large bursts.
   */
  public boolean isHandover() {
    return from == Verdict.UNKNOWN
        ? to == Verdict.ALIVE && before == Evidence.TAKEOVER
        : from == Verdict.ALIVE && to == Verdict.UNKNOWN && evidence == Evidence.TAKEOVER;
  }
}
