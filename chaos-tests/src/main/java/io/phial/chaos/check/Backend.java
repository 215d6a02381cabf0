package io.phial.chaos.check;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntConsumer;

/**
 * The nodes, network and clock of a {@link Run}, real or simulated.
 *
 * <p>One thread makes all calls and runs all callbacks, and no callback runs before the call that
 * passed it has returned. The backend also adds the nodes' events to the {@link History}, and a
 * snapshot of each node when the run is over.
 */
public interface Backend {
  /** The nodes are numbered from 0. All but the {@link #SPARE} run from the start. */
  int NODES = 4;

  /** The node that runs only during {@link NodeFault.Kind#JOIN}. */
  int SPARE = NODES - 1;

  /** An MQTT broker, which runs from the start. */
  interface Broker {
    /** Ends it. It publishes no last wills. */
    void kill();

    /** Starts it again. */
    void start();
  }

  /** Returns the name of a node, which is n1 for node 0. */
  static String name(int node) {
    return "n" + (node + 1);
  }

  /** Returns the time since the run began. */
  long nowMillis();

  /** Runs a task after a delay of 0 or more. */
  void later(long millis, Runnable task);

  /**
   * Creates a link without sending anything.
   *
   * @param onSentAway gets a node that has ended an idle connection, or has said GO_ELSEWHERE
   */
  Link link(Protocol protocol, Link.Sender sender, IntConsumer onSentAway);

  /** Returns the broker of {@link Protocol#BROKER}. Without one, the run has no devices. */
  Optional<Broker> broker();

  /** Returns the API for the {@link Operator}. Without one, the run has none. */
  Optional<Api> api();

  /** Copies a node's disk as it is now, for a later {@link NodeFault.Kind#OLD_DISK}. */
  void copyDisk(int node);

  /** Returns the node that is alone on its side of a partition now, if there is one. */
  OptionalInt cutOffNode();

  /** Asks a node which expected groups have enough members. Its answer goes to the history. */
  void count(int node);

  /**
   * Injects a fault and heals it when its time is up.
   *
   * @param onRecovered runs when the cluster is whole again, or the backend has given up on that
   *     and {@linkplain History#clusterFailed said so}
   */
  void inject(NodeFault fault, Runnable onRecovered);
}
