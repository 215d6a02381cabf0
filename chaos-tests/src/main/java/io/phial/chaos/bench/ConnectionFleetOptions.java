package io.phial.chaos.bench;

import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.util.List;

/**
 * Options of a {@link ConnectionFleet}.
 *
 * @param protocol used by all clients
 * @param nodes assigned to clients round-robin
 * @param clients 1 to {@value #CLIENTS_MAX}; the process needs a file for each
 * @param idPrefix followed by a number from 0 to form each id
 * @param interval between beats
 * @param jitterNanos maximum of the uniform random delay per beat
 * @param loss share of the beats that are left out, 0 to 0.99
 * @param churnPerSecond clients that say goodbye in a second and come back at once
 * @param payloadBytes printable bytes that each beat carries; 0 for none
 * @param startsPerSecond how quickly clients begin to connect
 * @param incarnation the initial incarnation of every client
 * @param seed of phases, jitter, loss and churn
 */
record ConnectionFleetOptions(
    ConnectionProtocol protocol,
    List<Endpoint> nodes,
    int clients,
    String idPrefix,
    Duration interval,
    long jitterNanos,
    double loss,
    double churnPerSecond,
    int payloadBytes,
    int startsPerSecond,
    long incarnation,
    long seed) {
  /** Limited by the ports of one address and the file descriptors of one process. */
  static final int CLIENTS_MAX = 60_000;

  /** The payload limit of the plain TCP protocol. */
  static final int PAYLOAD_BYTES_MAX = 64;

  /** Checks the bounds. */
  ConnectionFleetOptions {
    nodes = List.copyOf(nodes);
    check(!nodes.isEmpty(), "nodes must be 1 or more", nodes.size());
    check(clients >= 1 && clients <= CLIENTS_MAX, "clients must be 1 to 60000", clients);
    check(jitterNanos >= 0, "jitter must be 0 or more", jitterNanos);
    check(loss >= 0 && loss <= 0.99, "loss must be 0 to 99%", loss);
    check(churnPerSecond >= 0, "churn must be 0 or more", churnPerSecond);
    check(
        payloadBytes >= 0 && payloadBytes <= PAYLOAD_BYTES_MAX,
        "payload must be 0 to 64",
        payloadBytes);
    check(startsPerSecond >= 1, "starts-per-second must be 1 or more", startsPerSecond);
  }

  private static void check(boolean holds, String bound, Number value) {
    if (!holds) {
      throw new IllegalArgumentException(bound + ", was " + value);
    }
  }

  Endpoint node(int index) {
    return nodes.get(index % nodes.size());
  }

  String id(int index) {
    return idPrefix + index;
  }
}
