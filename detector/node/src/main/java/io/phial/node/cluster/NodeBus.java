package io.phial.node.cluster;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Carries infrequent messages between nodes over the clustered event bus. Never use it per beat.
 * Thread-safe and non-blocking.
 */
public interface NodeBus {
  /** Answers a request from a node. */
  @FunctionalInterface
  interface Handler {
    /** Returns the reply. If the future fails, the requester gets the failure's message. */
    Future<Buffer> handle(Buffer request);
  }

  /** Registers the handler of an operation. Call before the view store starts. */
  void serve(String operation, Handler handler);

  /** Sends a request to a node. Fails on timeout or if the node is unknown. */
  Future<Buffer> request(String nodeId, String operation, Buffer body, Duration timeout);

  /** Publishes to all nodes, including this one. Delivery is not guaranteed. */
  void publish(String topic, Buffer body);

  /** As {@link #publish}, but this node need not get it. */
  default void publishToOthers(String topic, Buffer body) {
    publish(topic, body);
  }

  /** Listens to a topic; call before the view store starts. */
  void listen(String topic, Consumer<Buffer> listener);
}
