package io.phial.node.cluster;

import io.phial.core.placement.View;
import io.phial.core.placement.ViewCodec;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.core.wire.CurrentKeyRing;
import io.phial.core.wire.KeyRing;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.ValueSeal;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shared values as they lie in Hazelcast: sealed under the keys of gossip, each for its map and
 * key. Without keys they are plain behind their version. A value that cannot be opened is counted,
 * and told of once. Thread-safe.
 */
final class ClusterSeal {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSeal.class);

  private final ClusterMeters meters;
  private final @Nullable CurrentKeyRing keys;
  private final @Nullable ValueSeal values;
  private final BusSeal bus;
  private final String hazelcastName;
  private final AtomicBoolean warned = new AtomicBoolean();
  private volatile @Nullable View lastView;

  ClusterSeal(String clusterName, @Nullable CurrentKeyRing keys, ClusterMeters meters) {
    this.meters = meters;
    this.keys = keys;
    this.values = keys == null ? null : new ValueSeal(clusterName, keys);
    this.bus = new BusSeal(keys == null ? null : new ValueSeal(clusterName, keys), meters);
    // Stays for this process: after a change of it a node that joins afresh would be alone.
    this.hazelcastName = keys == null ? clusterName : clusterName + "-" + keys.ring().clusterId();
  }

  BusSeal bus() {
    return bus;
  }

  /** What Hazelcast calls the cluster. Holds a secret: never to be logged. */
  String hazelcastName() {
    return hazelcastName;
  }

  byte[] pack(String map, String key, long version, byte[] value) {
    return values == null
        ? VersionedBytes.pack(version, value)
        : values.seal(place(map, key), version, value);
  }

  /**
   * The value of a map's entry.
   *
   * @throws IllegalArgumentException when it is none of ours, or of another entry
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

  /** The same; empty when it cannot be opened, which is counted. */
  Optional<byte[]> open(String map, String key, byte[] packed) {
    try {
      return Optional.of(unpack(map, key, packed));
    } catch (IllegalArgumentException e) {
      malformed(e);
      return Optional.empty();
    }
  }

  byte[] pack(ClientRecord record) {
    String id = record.spec().id();
    byte[] bytes = ClientRecordCodec.encode(record);
    return pack(HazelcastSettings.CLIENTS_MAP, id, record.lastSeenEpochMillis(), bytes);
  }

  /**
   * A client's record.
   *
   * @throws IllegalArgumentException when the bytes are not one
   */
  ClientRecord unpackRecord(String id, byte[] packed) {
    return SharedValueDecoder.decode(unpack(HazelcastSettings.CLIENTS_MAP, id, packed));
  }

  /** The same; empty when it cannot be read, which is counted. */
  Optional<ClientRecord> record(String id, byte[] packed) {
    try {
      return Optional.of(unpackRecord(id, packed));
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
   * The view. One that cannot be opened (an old key went too early) is the last one read as long as
   * their epochs are the same: so nodes that run go on, and the next view heals it.
   *
   * @throws ClusterException when it cannot be read and nobody knows it any more
   */
  View view(byte[] packed) {
    try {
      byte[] bytes = unpack(HazelcastSettings.VIEW_MAP, HazelcastSettings.VIEW_KEY, packed);
      View read = SharedValueDecoder.decodeView(bytes);
      lastView = read;
      return read;
    } catch (IllegalArgumentException e) {
      malformed(e);
      View last = lastView;
      if (last != null && last.epoch() == VersionedBytes.version(packed)) {
        return last;
      }
      throw ClusterException.failed("decode", e);
    }
  }

  private void malformed(IllegalArgumentException cause) {
    meters.recordsMalformed.increment();
    if (cause.getCause() instanceof MalformedFrameException && !warned.getAndSet(true)) {
      LOG.warn(
          "a value that nodes share cannot be opened ({}), further ones are counted only:"
              + " gossip.keys must be the same on all nodes",
          cause.getMessage());
    }
  }

  /** The keys while there are several, so that values must be sealed anew; null otherwise. */
  @Nullable KeyRing changing() {
    KeyRing ring = keys == null ? null : keys.ring();
    return ring == null || ring.ids().size() < 2 ? null : ring;
  }

  /** True when a value is sealed with the first key. */
  boolean isCurrent(byte[] packed) {
    return values == null || values.isCurrent(packed);
  }

  /** The same value sealed with the first key; empty when it cannot be opened. */
  Optional<byte[]> renew(String map, String key, byte[] packed) {
    try {
      byte[] value = unpack(map, key, packed);
      return Optional.of(pack(map, key, VersionedBytes.version(packed), value));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
