package io.phial.core.registry;

import java.util.List;

/**
 * The stored state that lets another node take over a client. Written on state changes, never per
 * beat.
 *
 * @param spec what the client declared
 * @param home the id of the node that judges it
 * @param verdict the last published verdict
 * @param lastSeenEpochMillis time of the last beat before this record was written
 * @param estimator the exported arrival estimate, at most 40 bytes; empty when there is none
 * @param quietUntilEpochMillis end of the announced silence, or 0 if there is none
 * @param history the last published verdicts, oldest first; may be empty
 */
public record ClientRecord(
    ClientSpec spec,
    String home,
    Verdict verdict,
    long lastSeenEpochMillis,
    byte[] estimator,
    long quietUntilEpochMillis,
    List<PastVerdict> history) {
  /** Creates a record without a history. */
  public ClientRecord(
      ClientSpec spec,
      String home,
      Verdict verdict,
      long lastSeenEpochMillis,
      byte[] estimator,
      long quietUntilEpochMillis) {
    this(spec, home, verdict, lastSeenEpochMillis, estimator, quietUntilEpochMillis, List.of());
  }

  /** Creates a record without an announced silence. */
  public ClientRecord(
      ClientSpec spec, String home, Verdict verdict, long lastSeenEpochMillis, byte[] estimator) {
    this(spec, home, verdict, lastSeenEpochMillis, estimator, 0);
  }

  /** Returns a copy with the given history. */
  public ClientRecord withHistory(List<PastVerdict> value) {
    return new ClientRecord(
        spec, home, verdict, lastSeenEpochMillis, estimator, quietUntilEpochMillis, value);
  }
}
