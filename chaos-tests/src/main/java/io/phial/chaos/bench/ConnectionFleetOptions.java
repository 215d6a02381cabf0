package io.phial.chaos.bench;

import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.util.List;

/**
 * What a fleet of connections is.
 *
 * @param protocol what all speak
 * @param nodes where to connect; clients begin at them in turn
 * @param clients 1 to {@value #CLIENTS_MAX}; the process needs a file for each
 * @param idPrefix ids are this and a number from 0
 * @param interval between beats
 * @param jitterNanos each beat is late by an even draw from zero to this
 * @param loss share of the beats that are left out, 0 to 0.99
 * @param churnPerSecond clients that say goodbye in a second and come back at once
 * @param payloadBytes printable bytes that each beat carries; 0 for none
 * @param startsPerSecond how quickly clients begin to connect
 * @param incarnation of every client; grows when it comes back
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
  /** More do not fit behind one address and one table of files. */
  static final int CLIENTS_MAX = 60_000;

  /** What a line of the plain protocol can carry. */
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
