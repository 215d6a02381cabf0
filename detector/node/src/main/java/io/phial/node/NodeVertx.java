package io.phial.node;

import io.phial.node.config.NodeConfig;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the Vert.x of a node, with an event loop for each part that must not wait for others. */
final class NodeVertx {
  private static final Logger LOG = LoggerFactory.getLogger(NodeVertx.class);

  /** One each for TCP, gossip and the view; the last one has the API, timers and the bus. */
  private static final int LOOPS_BESIDE_SHARDS = 4;

  private NodeVertx() {}

  static Vertx open(NodeConfig config) {
    NodeConfig.Node node = config.node();
    VertxOptions options =
        new VertxOptions()
            // A warning of a blocked loop without its stack helps nobody.
            .setWarningExceptionTime(1)
            .setEventLoopPoolSize(
                node.eventLoops() + LOOPS_BESIDE_SHARDS + Ingresses.loops(config.protocols()))
            .setPreferNativeTransport(node.nativeTransport());
    Vertx opened = Vertx.vertx(options);
    if (node.nativeTransport() && !opened.isNativeTransportEnabled()) {
      LOG.info(
          "native transport does not load here, the JDK's own is used: {}",
          String.valueOf(opened.unavailableNativeTransportCause()));
    }
    return opened;
  }
}
