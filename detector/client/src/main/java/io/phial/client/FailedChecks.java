package io.phial.client;

import io.phial.protocol.FailedCheck;

/** Lets the agent report the checks of its program. Not part of the supported API. */
public final class FailedChecks {
  private FailedChecks() {}

  /**
   * Reports that the watched program fails its check, and stops the client. This lists the program
   * without a beat. Use a new client for each report, and repeat it while the check fails.
   *
   * @return true if the cluster has the report
   * @throws IllegalStateException if the client does not use manual beats
   */
  public static boolean report(Phial client, FailedCheck check) {
    client.requireManual();
    return client.state(Statement.of(Statement.Kind.FAILED_CHECK, check.encode()));
  }
}
