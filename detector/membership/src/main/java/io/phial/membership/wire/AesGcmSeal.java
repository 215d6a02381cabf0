package io.phial.membership.wire;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.WirePrimitives;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and authenticates frames with AES-GCM (NIST SP 800-38D) and a {@link KeyRing}. A {@link
 * ReplayGuard} rejects replayed frames.
 *
 * <p>The key id (1 byte), sender's salt (8) and counter (varint) are unencrypted. The encrypted
 * body and a 12-byte tag follow. The tag also covers the unencrypted fields and the cluster label.
 * Salt and counter form the nonce, so the supplier must never repeat a salt for the same key. The
 * seal takes a new salt before the counter exceeds 32 bits.
 *
 * <p>Not thread-safe: each seal belongs to one event loop and reuses its ciphers. Keys are expanded
 * once, not per frame.
 */
public final class AesGcmSeal implements FrameSeal {
  /** The kind of this seal. */
  static final int KIND = 1;

  private static final int TAG_BYTES = GcmKey.TAG_BYTES;
  private static final int SALT_BYTES = GcmKey.SALT_BYTES;
  private static final int SCRATCH_BYTES = 2048;

  private final byte[] label;
  private final LongSupplier salts;
  private final ReplayGuard guard;
  private final byte[] scratch = new byte[SCRATCH_BYTES];
  private final byte[] opened = new byte[SCRATCH_BYTES];
  private Map<Integer, GcmKey> keys = Map.of();
  private int usedId;
  private boolean isNumbered;
  private long salt;
  private long counter;

  /**
   * Creates a seal.
   *
   * @param clusterLabel authenticated with each frame, so another cluster's frames fail even with
   *     the same key
   * @param ring the keys
   * @param salts supplies salts that have never been used with any of these keys
   * @param guard detects replays; share it between seals that receive from the same senders
   */
  public AesGcmSeal(String clusterLabel, KeyRing ring, LongSupplier salts, ReplayGuard guard) {
    this.label = clusterLabel.getBytes(StandardCharsets.UTF_8);
    this.salts = salts;
    this.guard = guard;
    this.salt = salts.getAsLong();
    ring(ring);
  }

  /** Replaces the keys and keeps the replay history. The first key encrypts; any key decrypts. */
  public void ring(KeyRing next) {
    keys = GcmKey.all(next, keys);
    usedId = next.usedId();
    isNumbered = next.isNumbered();
  }

  @Override
  public int kind() {
    return KIND;
  }

  @Override
  public void begin(ByteBuffer frame) {
    if (counter > GcmKey.COUNTER_MAX) {
      salt = salts.getAsLong();
      counter = 0;
    }
    frame.put((byte) usedId).putLong(salt);
    WirePrimitives.writeNumber(counter, frame);
  }

  @Override
  public void seal(ByteBuffer frame, int frameStart, int bodyStart) {
    int length = frame.position() - bodyStart;
    byte[] body = length <= SCRATCH_BYTES ? scratch : new byte[length];
    frame.get(bodyStart, body, 0, length);
    GcmKey key = keys.get(usedId);
    if (key == null) {
      throw new IllegalStateException("usedId=" + usedId + " keys=" + keys.keySet());
    }
    try {
      // Advance the counter even if encryption fails: a nonce must never be reused.
      Cipher cipher = key.sealing(salt, counter++);
      addClear(cipher, frame, frameStart, bodyStart);
      byte[] sealed = cipher.doFinal(body, 0, length);
      frame.position(bodyStart);
      frame.put(sealed);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("encryption failed with key " + usedId, e);
    }
  }

  @Override
  public ByteBuffer open(ByteBuffer frame, int frameStart, int sealStart)
      throws MalformedFrameException {
    ByteBuffer in = frame.duplicate().position(sealStart);
    WirePrimitives.need(in, 1 + SALT_BYTES + 1 + TAG_BYTES);
    GcmKey key = keys.get(in.get() & 0xFF);
    if (key == null) {
      throw new MalformedFrameException(Kind.WRONG_KEY, "no such key");
    }
    long senderSalt = in.getLong();
    long number = WirePrimitives.readNumber(in, GcmKey.COUNTER_MAX);
    int length = in.remaining();
    if (length < TAG_BYTES) {
      throw new MalformedFrameException("truncated");
    }
    // Reject replays before decrypting. Record a new frame only after authenticating it.
    if (!guard.isNew(senderSalt, number)) {
      throw new MalformedFrameException(Kind.REPLAYED, "replayed frame");
    }
    for (GcmKey candidate : isNumbered ? List.of(key) : keys.values()) {
      ByteBuffer body = decrypt(candidate, frame, frameStart, in, senderSalt, number);
      if (body != null) {
        guard.see(senderSalt, number);
        return body;
      }
    }
    throw new MalformedFrameException(Kind.WRONG_KEY, "authentication failed");
  }

  /** Returns null if the key is wrong. */
  private @Nullable ByteBuffer decrypt(
      GcmKey key, ByteBuffer frame, int frameStart, ByteBuffer in, long senderSalt, long number) {
    int bodyStart = in.position();
    int length = in.remaining();
    byte[] sealed = length <= SCRATCH_BYTES ? scratch : new byte[length];
    in.get(bodyStart, sealed, 0, length);
    byte[] plain = length <= SCRATCH_BYTES ? opened : new byte[length];
    try {
      Cipher cipher = key.opening(senderSalt, number);
      addClear(cipher, frame, frameStart, bodyStart);
      int plainLength = cipher.doFinal(sealed, 0, length, plain, 0);
      return ByteBuffer.wrap(plain, 0, plainLength);
    } catch (AEADBadTagException e) {
      return null;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("decryption failed", e);
    }
  }

  private void addClear(Cipher cipher, ByteBuffer frame, int from, int to) {
    byte[] clear = new byte[to - from];
    frame.get(from, clear);
    cipher.updateAAD(label);
    cipher.updateAAD(clear);
  }
}
