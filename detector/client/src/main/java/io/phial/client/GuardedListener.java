package io.phial.client;

import io.phial.Endpoint;
import java.time.Duration;
import java.util.function.Consumer;

/** Shields the state machine from exceptions thrown by the program's listener. */
final class GuardedListener implements ConnectionStatusListener {
  private final ConnectionStatusListener listener;
  private final String id;
  private final Consumer<String> warnings;

  GuardedListener(ConnectionStatusListener listener, String id, Consumer<String> warnings) {
    this.id = id;
    this.warnings = warnings;
    this.listener = listener;
  }

  @Override
  public void onRegistered(Endpoint node, Duration interval) {
    guard(() -> listener.onRegistered(node, interval));
  }

  @Override
  public void onAcknowledged(Endpoint node, Duration roundTrip) {
    guard(() -> listener.onAcknowledged(node, roundTrip));
  }

  @Override
  public void onSilent(Endpoint node, int unacknowledged) {
    guard(() -> listener.onSilent(node, unacknowledged));
  }

  @Override
  public void onRedirected(Endpoint from, Endpoint to) {
    guard(() -> listener.onRedirected(from, to));
  }

  @Override
  public void onRefused(Endpoint node, String reason, Duration retryAfter) {
    guard(() -> listener.onRefused(node, reason, retryAfter));
  }

  @Override
  public void onUnconfirmed(String durableReport, String reason) {
    guard(() ->
        warnings.accept(
            "cannot report " + id + " (" + durableReport + " not confirmed): " + reason));
    guard(() -> listener.onUnconfirmed(durableReport, reason));
  }

  private static void guard(Runnable call) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      call.run();
    } catch (Throwable e) {
      // Some JVM languages throw undeclared checked exceptions. No listener failure may stop the
      // clients in this process.
      BeatLoop.report(e);
    } finally {
      // Clear an interrupt set by the listener: an interrupted thread closes any channel it uses.
      if (!interrupted) {
        Thread.interrupted();
      }
    }
  }
}
