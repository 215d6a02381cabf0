package io.phial.node.cluster;

import io.phial.common.MalformedFrameException;
import io.phial.core.placement.View;
import io.phial.core.placement.ViewCodec;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.ValueSeal;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encrypts the values in Hazelcast with the gossip keys, binding each to its map and key. Without
 * keys, a value is stored as plain text after its version. Decryption failures are counted, and the
 * first is logged. Thread-safe.
 */
final class ClusterSeal {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSeal.class);

  private final ClusterMeters meters;
  private final @Nullable CurrentKeyRing keys;
  private final @Nullable ValueSeal values;
  private final BusSeal bus;
  private final @Nullable PeerAuthenticator authenticator;
  private final String hazelcastName;
  private final AtomicBoolean warned = new AtomicBoolean();
  private volatile @Nullable View lastView;

  ClusterSeal(
      String clusterName,
      String advertisedAddress,
      @Nullable CurrentKeyRing keys,
      ClusterMeters meters) {
    this.meters = meters;
    this.keys = keys;
    this.values = keys == null ? null : new ValueSeal(clusterName, keys);
    this.bus = new BusSeal(keys == null ? null : new ValueSeal(clusterName, keys), meters);
    this.authenticator =
        keys == null
            ? null
            : new PeerAuthenticator(new ValueSeal(clusterName, keys), advertisedAddress, meters);
    // Fixed for this process. If it changed, a rejoining node would not find its cluster.
    this.hazelcastName = keys == null ? clusterName : clusterName + "-" + keys.ring().clusterId();
  }

  /** Null without keys. */
  @Nullable PeerAuthenticator authenticator() {
    return authenticator;
  }

  BusSeal bus() {
    return bus;
  }

  /** The Hazelcast cluster name. It contains a secret, so never log it. */
  String hazelcastName() {
    return hazelcastName;
  }

  byte[] pack(String map, String key, long version, byte[] value) {
    return values == null
        ? VersionedBytes.pack(version, value)
        : values.seal(place(map, key), version, value);
  }

  /**
   * Decrypts a map entry's value.
   *
   * @throws IllegalArgumentException if the value is not authentic or belongs to another entry
   */
  byte[] unpack(String map, String key, byte[] packed) {
    if (values == null) {
      return VersionedBytes.value(packed);
    }
    try {
      return values.open(place(map, key), packed);
    } catch (MalformedFrameException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static String place(String map, String key) {
    return map + "/" + key;
  }

  /** Decrypts a value. On failure, counts it and returns empty. */
  Optional<byte[]> open(String map, String key, byte[] packed) {
    try {
      return Optional.of(unpack(map, key, packed));
    } catch (IllegalArgumentException e) {
      malformed(e);
      return Optional.empty();
    }
  }

  byte[] pack(View view) {
    byte[] bytes = ViewCodec.encode(view);
    return pack(HazelcastSettings.VIEW_MAP, HazelcastSettings.VIEW_KEY, view.epoch(), bytes);
  }

  /**
   * Reads the view. If decryption fails because an old key was removed too early, returns the
   * cached view of the same epoch. Running nodes then keep working until the next view is written.
   *
   * @throws ClusterException if the view is unreadable and not cached
   */
  View view(byte[] packed) {
    try {
      byte[] bytes = unpack(HazelcastSettings.VIEW_MAP, HazelcastSettings.VIEW_KEY, packed);
      View read = ViewCodec.decode(bytes);
      lastView = read;
      return read;
    } catch (IllegalArgumentException | MalformedFrameException e) {
      malformed(e);
      View last = lastView;
      if (last != null && last.epoch() == VersionedBytes.version(packed)) {
        return last;
      }
      throw ClusterException.failed("decode", e);
    }
  }

  private void malformed(Exception cause) {
    meters.recordsMalformed.increment();
    if (cause.getCause() instanceof MalformedFrameException && !warned.getAndSet(true)) {
      LOG.warn(
          "cannot decrypt a value in the shared store ({}); further failures are only"
              + " counted: gossip.keys must be the same on all nodes",
          cause.getMessage());
    }
  }

  /** Returns the key ring during a rotation (two or more keys), otherwise null. */
  @Nullable KeyRing changing() {
    KeyRing ring = keys == null ? null : keys.ring();
    return ring == null || ring.ids().size() < 2 ? null : ring;
  }

  /** Whether a value is encrypted with the first key. */
  boolean isCurrent(byte[] packed) {
    return values == null || values.isCurrent(packed);
  }

  /** Re-encrypts a value with the first key. Returns empty if it cannot be decrypted. */
  Optional<byte[]> renew(String map, String key, byte[] packed) {
    try {
      byte[] value = unpack(map, key, packed);
      return Optional.of(pack(map, key, VersionedBytes.version(packed), value));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
