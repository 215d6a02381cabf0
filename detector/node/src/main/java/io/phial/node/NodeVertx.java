package io.phial.node;

import io.netty.channel.epoll.Epoll;
import io.netty.util.concurrent.EventExecutor;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.sockets.BudgetedTransport;
import io.phial.node.sockets.OpenFileBudget;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.VertxInternal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Creates a node's Vert.x instance, with an event loop for each latency-sensitive component. */
final class NodeVertx {
  private static final Logger LOG = LoggerFactory.getLogger(NodeVertx.class);

  /**
   * One each for TCP, routing, gossip, probes, the view and the replicated store, and one for the
   * API, timers and the bus.
   */
  private static final int LOOPS_BESIDE_SHARDS = 7;

  /** Probes mostly end at once. The general reserve of open files covers the rest. */
  private static final int PROBE_FILES = 64;

  private NodeVertx() {}

  static VertxOptions options(NodeConfig config) {
    NodeConfig.Node node = config.node();
    int healthLoops = config.get(Settings.HEALTH_PORT) == 0 ? 0 : 1;
    return new VertxOptions()
        // Include the stack trace in every warning about a blocked event loop.
        .setWarningExceptionTime(1)
        // Vert.x would otherwise need a writable temporary directory.
        .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false))
        .setEventLoopPoolSize(
            node.eventLoops()
                + LOOPS_BESIDE_SHARDS
                + healthLoops
                + Ingresses.loops(config.protocols()))
        .setPreferNativeTransport(true);
  }

  /** Returns the one loop that accepts the connections of all ports. */
  static EventExecutor acceptor(Vertx vertx) {
    return ((VertxInternal) vertx).acceptorEventLoopGroup().next();
  }

  static Vertx open(NodeConfig config) {
    Vertx opened = BudgetedTransport.open(options(config));
    // A node on loopback has few clients. It still warns when it has to refuse one.
    Level level = OriginPolicy.isLoopback(config.node().bind()) ? Level.INFO : Level.WARN;
    OpenFileBudget.of(opened).fitToProcess(config.clients().connectionsMax(), PROBE_FILES, level);
    if (!opened.isNativeTransportEnabled()) {
      LOG.info(
          "native transport is unavailable, falling back to the JDK transport: {}",
          String.valueOf(Epoll.unavailabilityCause()));
    }
    return opened;
  }
}
