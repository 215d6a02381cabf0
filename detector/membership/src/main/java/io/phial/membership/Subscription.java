package io.phial.membership;

/** A handler that gets events. Thread-safe. */
public interface Subscription {
  /** Stops the events. One that is being handled is not interrupted. */
  void cancel();
}
