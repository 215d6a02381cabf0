package io.phial.membership.wire;

import io.phial.common.ByteArrayNumbers;
import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;

/**
 * Encrypts values with AES-GCM and binds each to a location. A modified or moved value fails to
 * decrypt, but an older value from the same location still decrypts.
 *
 * <p>Layout, big-endian: version (8 bytes, unencrypted), key id (1), salt (8), counter (4),
 * ciphertext, tag (12). Salt and counter form the nonce. Each seal has its own salt and replaces it
 * when the counter runs out, after about five days at 10,000 values per second. The tag also covers
 * the cluster name, the location and the unencrypted fields. A zero byte follows the name where
 * {@link AesGcmSeal} has the format byte, so values and frames cannot be swapped.
 *
 * <p>Thread-safe through synchronisation.
 */
public final class ValueSeal {
  private static final int VERSION_BYTES = 8;
  private static final int SALT_AT = VERSION_BYTES + 1;
  private static final int COUNTER_AT = SALT_AT + GcmKey.SALT_BYTES;
  private static final int CLEAR_BYTES = COUNTER_AT + GcmKey.COUNTER_BYTES;

  /** Bytes added to each value, including the version: {@value}. */
  public static final int OVERHEAD_BYTES = CLEAR_BYTES + GcmKey.TAG_BYTES;

  private final byte[] label;
  private final CurrentKeyRing nodeKeys;
  private KeyRing ring;
  private Map<Integer, GcmKey> keys;
  private long salt;
  private long counter;

  /**
   * Creates a seal.
   *
   * @param clusterLabel authenticated with each value, as in {@link AesGcmSeal}
   * @param keys supplies the current keys for each operation
   */
  public ValueSeal(String clusterLabel, CurrentKeyRing keys) {
    this.label = (clusterLabel + '\0').getBytes(StandardCharsets.UTF_8);
    this.nodeKeys = keys;
    this.ring = keys.ring();
    this.keys = GcmKey.all(ring, Map.of());
    this.salt = keys.newSalt();
  }

  /**
   * Encrypts a value with the first key.
   *
   * @param place the location to bind the value to
   * @param version authenticated but not encrypted
   */
  public synchronized byte[] seal(String place, long version, byte[] value) {
    renewKeys();
    if (counter > GcmKey.COUNTER_MAX) {
      salt = nodeKeys.newSalt();
      counter = 0;
    }
    byte[] sealed = new byte[OVERHEAD_BYTES + value.length];
    ByteArrayNumbers.put(sealed, 0, version, VERSION_BYTES);
    sealed[VERSION_BYTES] = (byte) ring.usedId();
    ByteArrayNumbers.put(sealed, SALT_AT, salt, GcmKey.SALT_BYTES);
    ByteArrayNumbers.put(sealed, COUNTER_AT, counter, GcmKey.COUNTER_BYTES);
    try {
      // Advance the counter even if encryption fails: a nonce must never be reused.
      Cipher cipher = usedKey().sealing(salt, counter++);
      addClear(cipher, place, sealed);
      cipher.doFinal(value, 0, value.length, sealed, CLEAR_BYTES);
      return sealed;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("encryption failed with key " + ring.usedId(), e);
    }
  }

  /**
   * Decrypts a value with the matching key.
   *
   * @throws MalformedFrameException when it was not sealed for this place under one of these keys
   */
  public synchronized byte[] open(String place, byte[] sealed) throws MalformedFrameException {
    renewKeys();
    if (sealed.length < OVERHEAD_BYTES) {
      throw new MalformedFrameException("truncated");
    }
    GcmKey key = keys.get(sealed[VERSION_BYTES] & 0xFF);
    if (key == null) {
      throw new MalformedFrameException(Kind.WRONG_KEY, "no such key");
    }
    try {
      Cipher cipher = key.opening(salt(sealed), counter(sealed));
      addClear(cipher, place, sealed);
      return cipher.doFinal(sealed, CLEAR_BYTES, sealed.length - CLEAR_BYTES);
    } catch (AEADBadTagException e) {
      throw new MalformedFrameException(Kind.WRONG_KEY, "authentication failed");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("decryption failed", e);
    }
  }

  /**
   * Decrypts a value and rejects replays.
   *
   * @param seen the replay history; must not be shared with another seal
   * @throws MalformedFrameException if the value is invalid or replayed
   */
  public synchronized byte[] openOnce(String place, byte[] sealed, ReplayGuard seen)
      throws MalformedFrameException {
    if (sealed.length >= OVERHEAD_BYTES && !seen.isNew(salt(sealed), counter(sealed))) {
      throw new MalformedFrameException(Kind.REPLAYED, "replayed frame");
    }
    byte[] value = open(place, sealed);
    seen.see(salt(sealed), counter(sealed));
    return value;
  }

  /** True if the value was encrypted with the current encryption key. */
  public boolean isCurrent(byte[] sealed) {
    return sealed.length >= OVERHEAD_BYTES
        && (sealed[VERSION_BYTES] & 0xFF) == nodeKeys.ring().usedId();
  }

  /** Returns a unique id for an encrypted value: its nonce in hexadecimal. */
  public static String idOf(byte[] sealed) {
    return HexFormat.of().formatHex(sealed, SALT_AT, CLEAR_BYTES);
  }

  private static long salt(byte[] sealed) {
    return ByteArrayNumbers.get(sealed, SALT_AT, GcmKey.SALT_BYTES);
  }

  private static long counter(byte[] sealed) {
    return ByteArrayNumbers.get(sealed, COUNTER_AT, GcmKey.COUNTER_BYTES);
  }

  private GcmKey usedKey() {
    GcmKey used = keys.get(ring.usedId());
    if (used == null) {
      throw new IllegalStateException("usedId=" + ring.usedId() + " keys=" + keys.keySet());
    }
    return used;
  }

  private void renewKeys() {
    KeyRing now = nodeKeys.ring();
    if (!now.equals(ring)) {
      keys = GcmKey.all(now, keys);
      ring = now;
    }
  }

  private void addClear(Cipher cipher, String place, byte[] sealed) {
    cipher.updateAAD(label);
    cipher.updateAAD(place.getBytes(StandardCharsets.UTF_8));
    cipher.updateAAD(sealed, 0, CLEAR_BYTES);
  }
}
