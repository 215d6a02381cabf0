package io.phial.node.events;

import io.vertx.core.Future;
import java.util.List;

/** Cluster-wide client status for protocols that republish it. Thread-safe and non-blocking. */
public interface StatusFeed {
  /**
   * A client's status.
   *
   * @param id the client
   * @param verdict UNKNOWN, ALIVE, SUSPECT, DEAD or LEFT
   * @param phi suspicion
   * @param reason one sentence
   * @param isViaBroker whether it is a device at the MQTT broker; a change may not tell
   */
  record Status(String id, String verdict, double phi, String reason, boolean isViaBroker) {}

  /**
   * Changes in order, without those that were lost or came late.
   *
   * @param changes what was read; may be empty though there is more to read
   * @param next the position of the next read; unchanged if there is nothing new
   */
  record Changes(List<Status> changes, long next) {}

  /**
   * Current statuses from the nodes that responded.
   *
   * @param statuses in the order of their ids
   * @param isWhole false if a node that may know more did not respond, or this node has just
   *     started; the caller should retry
   */
  record Statuses(List<Status> statuses, boolean isWhole) {}

  /** Returns the position of the next change. */
  long position();

  /** Reads up to {@code max} changes from a position. */
  Changes read(long from, int max);

  /**
   * Lists the cluster's clients with ids after the given one. A short page marks the end.
   *
   * @param limit page size; 0 cheaply checks whether the answer would be complete
   */
  Future<Statuses> page(String after, int limit);

  /** As {@link #page}, for the DEAD clients only. */
  Future<Statuses> dead(String after, int limit);
}
