package io.phial.node.gossip;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.AesGcmSeal;
import io.phial.core.wire.CurrentKeyRing;
import io.phial.core.wire.FrameCodec;
import io.phial.core.wire.FrameSeal;
import io.phial.core.wire.KeyRing;
import io.phial.core.wire.ReplayGuard;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.SealKind;
import io.phial.node.sockets.Reloader;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up frame encryption and reloads {@code gossip.keys-file} every few seconds for all users of
 * the keys. An unusable file is logged once and counted, and the keys stay unchanged. Runs on the
 * gossip event loop.
 *
 * <p>Datagrams and streams use separate salts, because a stream frame can arrive long after newer
 * datagrams. They share one replay guard.
 */
public final class GossipSeal {
  private static final Logger LOG = LoggerFactory.getLogger(GossipSeal.class);
  private static final SecureRandom RANDOM = new SecureRandom();

  private final NodeConfig.Gossip config;
  private final ReplayGuard guard = new ReplayGuard();
  private final List<AesGcmSeal> seals;
  private final FrameCodec datagrams;
  private final FrameCodec streams;
  private final Reloader reloader;
  private final @Nullable CurrentKeyRing keys;

  GossipSeal(
      String cluster,
      NodeConfig.Gossip config,
      @Nullable CurrentKeyRing keys,
      MeterRegistry meters) {
    this.config = config;
    this.keys = keys;
    if (keys == null) {
      seals = List.of();
      datagrams = new FrameCodec(cluster);
      streams = datagrams;
    } else {
      AesGcmSeal first = seal(cluster, keys);
      AesGcmSeal second = seal(cluster, keys);
      seals = List.of(first, second);
      datagrams = codec(cluster, config.seal(), first);
      streams = codec(cluster, config.seal(), second);
    }
    reloader = new Reloader(meters, "phial.gossip.key.reloads", "gossip.keys-file");
    Gauge.builder("phial.gossip.key.used", this::usedId).register(meters);
    Gauge.builder("phial.gossip.keys", () -> keys == null ? 0 : keys.ring().ids().size())
        .register(meters);
    Gauge.builder("phial.gossip.replay.forgotten", guard::forgotten).register(meters);
  }

  private int usedId() {
    return keys == null || config.seal() == SealKind.PLAIN ? 0 : keys.ring().usedId();
  }

  private AesGcmSeal seal(String cluster, CurrentKeyRing sealing) {
    return new AesGcmSeal(cluster, sealing.ring(), sealing::newSalt, guard);
  }

  /** Returns a codec that writes and accepts frames as {@code gossip.seal} says. */
  public static FrameCodec codec(String cluster, SealKind kind, AesGcmSeal sealed) {
    FrameSeal plain = FrameCodec.plainSeal(cluster);
    return switch (kind) {
      case SEALED -> new FrameCodec(cluster, sealed);
      case MIXED -> new FrameCodec(cluster, sealed, plain);
      case PLAIN -> new FrameCodec(cluster, plain, sealed);
    };
  }

  /**
   * Generates a salt for one seal. Nonces must not repeat for a key, even across restarts. The salt
   * hashes the node id, the time and 128 random bits, so neither a clock rollback nor weak
   * randomness alone causes a repeat. Thread-safe.
   */
  public static long salt(String nodeId) {
    byte[] random = new byte[16];
    RANDOM.nextBytes(random);
    byte[] id = nodeId.getBytes(StandardCharsets.UTF_8);
    ByteBuffer input = ByteBuffer.allocate(2 * Long.BYTES + random.length + id.length);
    input.putLong(System.currentTimeMillis()).putLong(System.nanoTime()).put(random).put(id);
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(input.array());
      return ByteBuffer.wrap(hash).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  FrameCodec datagrams() {
    return datagrams;
  }

  FrameCodec streams() {
    return streams;
  }

  /** Starts polling the key file, if there is one, on the caller's event loop. */
  void watch(Vertx vertx) {
    CurrentKeyRing changing = keys;
    if (!config.keysFile().isEmpty() && changing != null) {
      reloader.start(
          vertx, config.keysReload(), () -> read(vertx).map(next -> take(changing, next)));
    }
  }

  private Future<KeyRing> read(Vertx vertx) {
    return Reloader.read(vertx, config.keysFile(), KeyRing.TEXT_CHARS_MAX)
        .map(text -> KeyRing.parse(text.toString(StandardCharsets.US_ASCII)));
  }

  private boolean take(CurrentKeyRing changing, KeyRing next) {
    KeyRing before = changing.ring();
    if (!next.equals(before)) {
      if (!before.clusterId().isEmpty() && !next.clusterId().equals(before.clusterId())) {
        LOG.warn(
            "the cluster id in {} changed: nodes started from now on will form a separate"
                + " Hazelcast cluster",
            config.keysFile());
      }
      seals.forEach(seal -> seal.ring(next));
      changing.ring(next);

      LOG.info("gossip keys changed used={} accepted={}", next.usedId(), next.ids());
    }
    return !next.equals(before);
  }
}
