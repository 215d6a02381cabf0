package io.phial.core.routing;

import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Reply;
import io.phial.core.spec.ClientSpec;

/** Callbacks from the node to a client's connection. They run on any thread and must not block. */
public interface ConnectionListener extends ConnectionDetails {
  /** The node cannot serve the client now. The connection must close, and reports nothing more. */
  void refused(Reply.Refused refusal);

  /** A younger connection, on any node, has taken the client's id. The handle stays usable. */
  default void replaced() {}

  /** An anonymous client beats again after it was SUSPECT or DEAD. */
  default void recovered() {}

  /**
   * Asks the client to switch to another interval. Repeated after each beat until it complies.
   *
   * @param client what the client had declared; the call does not apply to later declarations
   */
  default void interval(ClientSpec client, int millis) {}
}
