package io.phial.client;

import java.util.random.RandomGenerator;

/** Decides when a UDP client requests a session over HTTP, one at a time. Not thread-safe. */
final class SessionRequestSchedule {
  private enum State {
    IDLE,
    PLANNED,
    BACKING_OFF,
    SENT
  }

  private final Backoff backoff;
  private State state = State.IDLE;
  private long dueNanos;

  SessionRequestSchedule(RandomGenerator random) {
    backoff = new Backoff(random);
  }

  /** Plans a request or brings it forward. It never shortens the wait after a failure. */
  void plan(long atNanos) {
    if (state == State.IDLE || (state == State.PLANNED && atNanos - dueNanos < 0)) {
      state = State.PLANNED;
      dueNanos = atNanos;
    }
  }

  void cancel() {
    state = isSent() ? state : State.IDLE;
  }

  boolean isWaiting() {
    return state == State.PLANNED || state == State.BACKING_OFF;
  }

  boolean isSent() {
    return state == State.SENT;
  }

  long dueNanos() {
    return dueNanos;
  }

  void onSent() {
    state = State.SENT;
  }

  void onSuccess() {
    state = State.IDLE;
    backoff.reset();
  }

  void onFailure(boolean isResultUnknown, long askedNanos, long intervalNanos, long nowNanos) {
    if (isResultUnknown) {
      backoff.onUnknownResult();
    }
    state = State.BACKING_OFF;
    dueNanos = nowNanos + backoff.nextNanos(askedNanos, intervalNanos);
  }
}
