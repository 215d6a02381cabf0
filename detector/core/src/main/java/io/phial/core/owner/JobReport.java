package io.phial.core.owner;

import io.phial.core.report.Report.Run.Step;

/**
 * The start or the end of a run, as an owner has applied it.
 *
 * @param incarnation names a run that has ended, or is 0
 * @param durationNanos of a run that has ended, or -1 if its start is unknown
 * @param exitCode 0 unless it has failed with one
 * @param reason why it has failed; may be empty
 * @param caller the address that the report came from; may be empty
 * @param log may be empty
 */
@SuppressWarnings("ArrayRecordComponent") // Nobody changes or compares a log.
public record JobReport(
    Step step,
    long incarnation,
    long durationNanos,
    int exitCode,
    String reason,
    String caller,
    byte[] log) {
  static final JobReport START = new JobReport(Step.START, 0, -1, 0, "", "", new byte[0]);

  /** Returns whether the run has succeeded or failed. */
  public boolean isEnd() {
    return step != Step.START;
  }
}
