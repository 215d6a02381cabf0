package io.phial.chaos.checker;

import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The nodes, network and clock of a {@link ScriptRunner}, real or simulated.
 *
 * <p>One thread makes all calls and runs all callbacks, and no callback runs before the call that
 * passed it has returned. The backend also adds the nodes' events to the {@link History}, and a
 * snapshot of each node when the run is over.
 */
public interface Backend {
  /** An MQTT broker, which runs from the start. */
  interface Broker {
    /** Ends it. It publishes no last wills. */
    void kill();

    /** Starts it again. */
    void start();
  }

  /** Serves the sites that the nodes probe. */
  interface Sites {
    /** Returns whether it can play all phases of a site. */
    boolean canPlay(Site site);

    /** Asks a node to probe a site, and tells whether it has confirmed that. */
    void probe(int node, Site site, Consumer<Boolean> onAnswer);
  }

  /** Returns the name of a node, which is n1 for node 0. */
  static String name(int node) {
    return "n" + (node + 1);
  }

  /**
   * Returns how many regular nodes there are. They are numbered from 0. The next number is that of
   * the spare node, which runs only during {@link NodeFault.Kind#JOIN}.
   */
  int nodes();

  /** Returns the time since the run began. */
  long nowMillis();

  /** Runs a task after a delay of 0 or more. */
  void later(long millis, Runnable task);

  /**
   * Creates a link without sending anything.
   *
   * @param onSentAway gets a node that has ended an idle connection, or has said GO_ELSEWHERE
   */
  ClientLink link(Protocol protocol, ClientLink.Sender sender, IntConsumer onSentAway);

  /** Returns the broker of {@link Protocol#BROKER}. Without one, the run has no devices. */
  Optional<Broker> broker();

  /** Returns the API for the {@link Operator}. Without one, the run has none. */
  Optional<OperatorApi> api();

  /** Returns the server of the probed sites. Without one, the run has no sites and no agents. */
  default Optional<Sites> sites() {
    return Optional.empty();
  }

  /** Returns the nodes that a partition has cut off now. */
  Set<Integer> cutOffNodes();

  /** Asks a node which expected groups have enough members. Its answer goes to the history. */
  void count(int node);

  /** Returns the means to break the nodes. */
  FaultInjector injector();

  /** Tells a person who watches the run what happens now. */
  void log(Object line);
}
