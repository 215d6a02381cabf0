package io.phial.client;

import io.phial.Endpoint;
import java.time.Duration;

/**
 * Receives changes in a client's connection status. Callbacks run on the thread shared by all
 * clients in the process, so they must not block. Exceptions go to that thread's uncaught exception
 * handler and do not affect the client.
 */
public interface ConnectionStatusListener {
  /**
   * Called after each successful registration, and when acks return after a long outage. The
   * cluster now monitors this client.
   *
   * @param node the node that answered
   * @param interval the time between beats that the cluster asks for
   */
  default void onRegistered(Endpoint node, Duration interval) {}

  /** A beat was acknowledged. */
  default void onAcknowledged(Endpoint node, Duration roundTrip) {}

  /**
   * A beat was not acknowledged in time, or a node could not be reached.
   *
   * @param unacknowledged the number of consecutive beats that this node did not acknowledge
   */
  default void onSilent(Endpoint node, int unacknowledged) {}

  /** Beats go to another node from now on. */
  default void onRedirected(Endpoint from, Endpoint to) {}

  /**
   * A node rejected the registration or an announced silence. The client retries a registration
   * automatically. After a rejected silence it keeps beating.
   */
  default void onRefused(Endpoint node, String reason, Duration retryAfter) {}

  /**
   * The client gave up a durable report that the cluster did not confirm. It may still take effect.
   *
   * @param durableReport "goodbye", "failure", "unhealthy", "quiet", "handover", "run start" or
   *     "run end"
   */
  default void onUnconfirmed(String durableReport, String reason) {}
}
