package io.phial.client;

import io.phial.Endpoint;
import io.phial.client.access.AccessErrorText;
import io.phial.protocol.ProtocolTimes;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The listener of a program that sets none. No node can report a client that it has never accepted,
 * so the client must warn of that itself, once.
 */
final class DefaultStatusListener implements ConnectionStatusListener {
  /** Enough to get past a dead node or a few lost packets. */
  private static final int ATTEMPTS = 8;

  private final Consumer<String> warning;
  private int attemptsLeft = ATTEMPTS;
  private boolean hasWarned;

  DefaultStatusListener(String id, Consumer<String> warning) {
    this.warning = why -> warning.accept("no node accepts " + id + "; still trying: " + why);
  }

  @Override
  public void onRegistered(Endpoint node, Duration interval) {
    attemptsLeft = 0;
  }

  @Override
  public void onSilent(Endpoint node, int unacknowledged) {
    onRefused(node, "no answer", Duration.ZERO);
  }

  @Override
  public void onRefused(Endpoint node, String reason, Duration retryAfter) {
    boolean wasLastAttempt = attemptsLeft > 0 && --attemptsLeft == 0;
    // A node may acknowledge a connection before the owner of its id refuses it.
    boolean isLasting =
        retryAfter.compareTo(Duration.ofMillis(ProtocolTimes.LASTING_REFUSAL_MILLIS)) >= 0;
    if (!hasWarned && (wasLastAttempt || isLasting || AccessErrorText.isRefusal(reason))) {
      hasWarned = true;
      warning.accept(node + ": " + reason);
    }
  }
}
