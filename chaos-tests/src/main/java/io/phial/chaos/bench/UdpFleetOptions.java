package io.phial.chaos.bench;

import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.util.List;

/**
 * Options of a fleet.
 *
 * @param nodes assigned to clients round-robin
 * @param clients 1 to {@value UdpFleet#CLIENTS_MAX}
 * @param idPrefix followed by a number from 0 to form each id
 * @param interval between beats
 * @param jitterNanos maximum of the uniform random delay per beat
 * @param sockets per node address, 1 to 256
 * @param startsPerSecond how quickly clients begin to register
 * @param incarnation the initial incarnation of every client
 * @param seed of phases, jitter, loss and churn
 */
record UdpFleetOptions(
    List<Endpoint> nodes,
    int clients,
    String idPrefix,
    Duration interval,
    long jitterNanos,
    int sockets,
    int startsPerSecond,
    long incarnation,
    long seed) {
  /** Checks the bounds. */
  UdpFleetOptions {
    nodes = List.copyOf(nodes);
    check(!nodes.isEmpty(), "nodes must be 1 or more", nodes.size());
    check(clients >= 1 && clients <= UdpFleet.CLIENTS_MAX, "clients must be 1 to 1000000", clients);
    check(sockets >= 1 && sockets <= 256, "sockets must be 1 to 256", sockets);
    check(startsPerSecond >= 1, "startsPerSecond must be 1 or more", startsPerSecond);
    check(jitterNanos >= 0, "jitterNanos must be 0 or more", jitterNanos);
  }

  private static void check(boolean holds, String bound, long value) {
    if (!holds) {
      throw new IllegalArgumentException(bound + ", was " + value);
    }
  }
}
