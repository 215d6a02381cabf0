package io.phial.agent;

import io.phial.client.ConnectionStatus;
import io.phial.client.access.AccessErrorText;

/** Logs each new reason why the agent is not registered, at most once in {@link #PAUSE_NANOS}. */
final class RegistrationFailureLog {
  private static final long PAUSE_NANOS = 30_000_000_000L;

  private final Log log;
  private String told = "";
  private long toldNanos;

  RegistrationFailureLog(Log log, long nowNanos) {
    this.log = log;
    this.toldNanos = nowNanos - PAUSE_NANOS;
  }

  /** Logs the current problem if it is new. */
  synchronized void see(ConnectionStatus status, long nowNanos) {
    if (status.registered()) {
      told = "";
      return;
    }
    String problem = status.problem();
    boolean isNews = !problem.isEmpty() && !problem.equals(told);
    if (isNews && nowNanos - toldNanos >= PAUSE_NANOS) {
      told = problem;
      toldNanos = nowNanos;
      log.line("not registered", "problem", AccessErrorText.withAdvice(problem));
    }
  }
}
