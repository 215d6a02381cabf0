package io.phial.agent;

import io.phial.protocol.FailedCheck;
import io.phial.protocol.FailedCheck.State;
import io.phial.protocol.ProtocolTimes;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells the cluster that the program is starting, is gone, or pushes no beats. It repeats the
 * report, because the cluster may have restarted or may forget a DEAD client. One thread calls
 * {@link #tell}.
 */
final class FailedCheckReporter {
  private final Predicate<FailedCheck> send;
  private final long limitNanos;
  private String told = "";
  private long toldNanos;

  /**
   * Creates the reporter.
   *
   * @param send may block; returns whether the cluster has the report
   * @param limitNanos the instant by which the program must have answered
   */
  FailedCheckReporter(Predicate<FailedCheck> send, long limitNanos) {
    this.send = send;
    this.limitNanos = limitNanos;
  }

  /** Sends a report if it is new or due. */
  void tell(LivenessReporter.Status now, long nowNanos) {
    FailedCheck check = check(now, nowNanos);
    String news =
        check == null ? "" : now.incarnations() + " " + check.state() + " " + check.cause();
    if (check == null
        || (news.equals(told) && nowNanos - toldNanos < ProtocolTimes.FAILED_CHECK_REPEAT_NANOS)) {
      told = news;
    } else if (send.test(check)) {
      told = news;
      toldNanos = nowNanos;
    }
  }

  /** The agent is about to stop. Only an announced stop excuses a program that is starting. */
  void cancelStart(LivenessReporter.Status now, long nowNanos) {
    FailedCheck check = check(now, nowNanos);
    if (now.leaving() && check != null && check.state() == State.STARTING) {
      var _ = send.test(new FailedCheck(State.CANCELLED, 0, "stopped while starting"));
    }
  }

  private @Nullable FailedCheck check(LivenessReporter.Status now, long nowNanos) {
    int waitMillis = (int) Math.max(0, (limitNanos - nowNanos) / 1_000_000);
    return switch (now.phase()) {
      case BEATING, FAILING, LEFT -> null;
      case SILENT -> new FailedCheck(State.SILENT, 0, now.detail());
      case GONE -> new FailedCheck(State.FAILED, 0, now.detail());
      case WAITING ->
          waitMillis > 0
              ? new FailedCheck(State.STARTING, waitMillis, now.detail())
              : new FailedCheck(State.FAILED, 0, "never came up: " + now.detail());
    };
  }
}
