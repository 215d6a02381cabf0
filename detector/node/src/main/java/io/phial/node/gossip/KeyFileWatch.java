package io.phial.node.gossip;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.phial.node.config.NodeConfig;
import io.phial.node.sockets.Reloader;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads {@code gossip.keys-file} every few seconds for all users of the keys. An unusable file is
 * logged once and counted, and the keys stay unchanged.
 */
final class KeyFileWatch {
  private static final Logger LOG = LoggerFactory.getLogger(KeyFileWatch.class);

  private final NodeConfig.Gossip config;
  private final Reloader reloader;

  KeyFileWatch(NodeConfig.Gossip config, MeterRegistry meters) {
    this.config = config;
    this.reloader = new Reloader(meters, "phial.gossip.key.reloads", "gossip.keys-file");
  }

  /** Starts polling the key file, if there is one. */
  void start(Vertx vertx, @Nullable CurrentKeyRing keys) {
    if (!config.keysFile().isEmpty() && keys != null) {
      reloader.start(vertx, config.keysReload(), () -> read(vertx).map(next -> take(keys, next)));
    }
  }

  private Future<KeyRing> read(Vertx vertx) {
    return Reloader.read(vertx, config.keysFile(), KeyRing.TEXT_CHARS_MAX).map(KeyRing::parse);
  }

  private boolean take(CurrentKeyRing keys, KeyRing next) {
    KeyRing before = keys.ring();
    if (next.equals(before)) {
      return false;
    }
    if (!before.clusterId().isEmpty() && !next.clusterId().equals(before.clusterId())) {
      LOG.warn(
          "the cluster id in {} changed: nodes started from now on will form a separate"
              + " Hazelcast cluster",
          config.keysFile());
    }
    keys.ring(next);
    LOG.info("gossip keys changed used={} accepted={}", next.usedId(), next.ids());
    return true;
  }
}
