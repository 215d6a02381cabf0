package io.phial.membership.net;

import io.phial.membership.wire.AesGcmSeal;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.FrameSeal;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.ReplayGuard;
import io.phial.membership.wire.SealKind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the frames of gossip with the current keys. Runs on the gossip event loop.
 *
 * <p>Datagrams and streams use separate salts, because a stream frame can arrive long after newer
 * datagrams. They share one replay guard.
 */
public final class GossipSeal {

  private final ReplayGuard guard = new ReplayGuard();
  private final List<AesGcmSeal> seals;
  private final FrameCodec datagrams;
  private final FrameCodec streams;
  private final @Nullable CurrentKeyRing keys;
  private @Nullable KeyRing ring;

  GossipSeal(String cluster, SealKind kind, @Nullable CurrentKeyRing keys) {
    this.keys = keys;
    if (keys == null) {
      seals = List.of();
      datagrams = new FrameCodec(cluster);
      streams = datagrams;
    } else {
      AesGcmSeal first = seal(cluster, keys);
      AesGcmSeal second = seal(cluster, keys);
      seals = List.of(first, second);
      datagrams = codec(cluster, kind, first);
      streams = codec(cluster, kind, second);
    }
  }

  private AesGcmSeal seal(String cluster, CurrentKeyRing sealing) {
    return new AesGcmSeal(cluster, sealing.ring(), sealing::newSalt, guard);
  }

  /** Returns a codec that writes and accepts frames of this kind. */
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
    new SecureRandom().nextBytes(random);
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

  /** Takes the current keys, if they have changed. */
  void followKeys() {
    KeyRing now = keys == null ? null : keys.ring();
    if (now != null && !Objects.equals(now, ring)) {
      ring = now;
      seals.forEach(seal -> seal.ring(now));
    }
  }

  long replaysForgotten() {
    return guard.forgotten();
  }
}
