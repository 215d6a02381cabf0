package io.phial.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/**
 * For a health check that passes while it waits for an answer, and fails once it has waited too
 * long. If the client becomes DEAD, its outage counts from when the wait began.
 */
public final class NoAnswerException extends TimeoutException {
  private static final long serialVersionUID = 1;

  private final Duration waited;

  /** Takes the reason for the alert, and for how long the check has had no answer. */
  public NoAnswerException(String message, Duration waited) {
    super(message);
    this.waited = Objects.requireNonNull(waited, "waited");
  }

  Duration waited() {
    return waited;
  }
}
