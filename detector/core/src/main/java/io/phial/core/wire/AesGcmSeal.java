package io.phial.core.wire;

import io.phial.core.wire.MalformedFrameException.Kind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.function.LongSupplier;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;

/**
 * The seal of AES-GCM (NIST SP 800-38D) under a {@link KeyRing}. Nobody without a key can read,
 * make or change a frame, and no frame is taken twice ({@link ReplayGuard}).
 *
 * <p>In clear: key id (1 byte), the sender's salt (8), counter (varint). Then the sealed body and a
 * tag of 12 bytes, which also covers everything in clear and the cluster label. The nonce is not
 * sent on top: it is salt and counter. A salt stands for one life of one sender: the supplier must
 * never give the same one twice under one key. The counter never repeats in a life; when it would
 * pass 32 bits, a new salt is taken.
 *
 * <p>Not thread-safe: one seal belongs to one event loop, which reuses its ciphers. A key is
 * expanded when it comes into the ring, not per frame.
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
  private long salt;
  private long counter;

  /**
   * Creates a seal.
   *
   * @param clusterLabel is sealed in: a frame of another cluster never opens, even under one key
   * @param ring the keys
   * @param salts a number that was never given before under any of these keys, each time it is
   *     asked
   * @param guard remembers what was seen; seals that open the same senders' frames share one
   */
  public AesGcmSeal(String clusterLabel, KeyRing ring, LongSupplier salts, ReplayGuard guard) {
    this.label = clusterLabel.getBytes(StandardCharsets.UTF_8);
    this.salts = salts;
    this.guard = guard;
    this.salt = salts.getAsLong();
    ring(ring);
  }

  /**
   * From now on seals with the first of these keys and opens with any; what was seen stays seen.
   */
  public void ring(KeyRing next) {
    keys = GcmKey.all(next, keys);
    usedId = next.usedId();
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
      // Spent even if the rest fails: a nonce must never be used twice.
      Cipher cipher = key.sealing(salt, counter++);
      addClear(cipher, frame, frameStart, bodyStart);
      byte[] sealed = cipher.doFinal(body, 0, length);
      frame.position(bodyStart);
      frame.put(sealed);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("sealing failed with key " + usedId, e);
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
    long life = in.getLong();
    long number = WirePrimitives.readNumber(in, GcmKey.COUNTER_MAX);
    int length = in.remaining();
    if (length < TAG_BYTES) {
      throw new MalformedFrameException("truncated");
    }
    // Known frames are turned away before any cipher runs; unknown ones are entered only when
    // authentic.
    if (!guard.isNew(life, number)) {
      throw new MalformedFrameException(Kind.REPLAYED, "seen before");
    }
    ByteBuffer body = decrypt(key, frame, frameStart, in, life, number);
    guard.see(life, number);
    return body;
  }

  private ByteBuffer decrypt(
      GcmKey key, ByteBuffer frame, int frameStart, ByteBuffer in, long life, long number)
      throws MalformedFrameException {
    int bodyStart = in.position();
    int length = in.remaining();
    byte[] sealed = length <= SCRATCH_BYTES ? scratch : new byte[length];
    in.get(sealed, 0, length);
    byte[] plain = length <= SCRATCH_BYTES ? opened : new byte[length];
    try {
      Cipher cipher = key.opening(life, number);
      addClear(cipher, frame, frameStart, bodyStart);
      int plainLength = cipher.doFinal(sealed, 0, length, plain, 0);
      return ByteBuffer.wrap(plain, 0, plainLength);
    } catch (AEADBadTagException e) {
      throw new MalformedFrameException(Kind.WRONG_KEY, "broken seal");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("opening failed", e);
    }
  }

  private void addClear(Cipher cipher, ByteBuffer frame, int from, int to) {
    byte[] clear = new byte[to - from];
    frame.get(from, clear);
    cipher.updateAAD(label);
    cipher.updateAAD(clear);
  }
}
