package io.phial.node;

import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.SettingsSource;
import io.phial.node.events.EventJournal;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * The interface through which the command line controls a node.
 *
 * <p>{@link #start} and {@link #stop} are called once each, outside the event loops. {@code stop}
 * may be called while {@code start} is running or after it failed.
 */
public interface NodeHandle {
  /** Opens the sockets and joins; completes when the node is ready. */
  Future<Void> start();

  /**
   * Leaves the cluster, hands over the clients and closes everything that {@link #start} opened.
   */
  Future<Void> stop();

  /** Returns the node's identity and addresses. Available once {@link #start} has completed. */
  NodeInfo info();

  /** Returns the node's journal of the cluster's verdicts. */
  EventJournal events();

  /** Gives the node the source of its settings, to show and to reload. Call it before the start. */
  default void follow(SettingsSource source) {}

  /** Completes when an administrator asks for a {@link #stop}. */
  default Future<Void> drainRequested() {
    return Promise.<Void>promise().future();
  }
}
