package io.phial.client;

import io.phial.core.wire.Endpoint;
import java.time.Duration;

/** Keeps what the program's listener throws away from the state machine. */
final class GuardedListener implements ConnectionStatusListener {
  private final ConnectionStatusListener listener;
  private final Runnable onFirstRegistered;

  GuardedListener(ConnectionStatusListener listener, Runnable onFirstRegistered) {
    this.listener = listener;
    this.onFirstRegistered = onFirstRegistered;
  }

  @Override
  public void onRegistered(Endpoint node, Duration interval) {
    onFirstRegistered.run();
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

  private static void guard(Runnable call) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      call.run();
    } catch (Throwable e) {
      // Of the listener alone, and in some languages anything: it must not silence the clients of
      // the whole process.
      BeatLoop.report(e);
    } finally {
      // An interrupted thread closes each socket that it uses; who was interrupted before stays so.
      if (!interrupted) {
        Thread.interrupted();
      }
    }
  }
}
