package io.phial.client;

import io.phial.protocol.FailedCheck;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Lets the agent report the checks of its program. Not part of the supported API. */
public final class FailedChecks {
  private FailedChecks() {}

  /**
   * Returns where to put the results of a program's checks, with the same effect as {@link
   * Phial.Builder#healthyWhen}. Give it a check's problem, or an empty text for a pass, from one
   * thread at a time. It never blocks.
   */
  public static Consumer<String> resultsOf(Phial client, Duration period, int failures) {
    AtomicReference<HealthCheckState> health =
        new AtomicReference<>(HealthCheckState.starting(period, failures));
    return problem -> client.submit(health.updateAndGet(before -> before.after(problem)));
  }

  /**
   * Reports that the watched program fails its check, and stops the client. This registers the
   * program without a beat. Use a new client for each report, and repeat it while the check fails.
   *
   * @return true if the cluster has the report
   * @throws IllegalStateException if the client does not use manual beats
   */
  public static boolean report(Phial client, FailedCheck check) {
    client.requireManual();
    return client.state(DurableReport.of(DurableReport.Kind.FAILED_CHECK, check.encode()));
  }
}
