package io.phial.core.wire;

import io.phial.core.wire.MalformedFrameException.Kind;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;

/**
 * Seals single values with AES-GCM for one place each: a value that somebody changed or moved to
 * another place does not open. An older value of the same place does.
 *
 * <p>Layout, big-endian: version (8 bytes, readable by anybody), id of the key (1), salt (8),
 * counter (4), the sealed value, tag (12). The nonce is salt and counter; a salt belongs to one
 * seal, and a new one is taken when the counter is used up, after some five days at 10,000 values a
 * second. The tag also covers the cluster's name, the place and all that is readable. After the
 * name comes a zero byte, where frames of {@link AesGcmSeal} have their format: neither can stand
 * for the other.
 *
 * <p>Thread-safe: one at a time.
 */
public final class ValueSeal {
  private static final int VERSION_BYTES = 8;
  private static final int SALT_AT = VERSION_BYTES + 1;
  private static final int COUNTER_AT = SALT_AT + GcmKey.SALT_BYTES;
  private static final int CLEAR_BYTES = COUNTER_AT + GcmKey.COUNTER_BYTES;

  /** How much longer a sealed value is, its version included: {@value}. */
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
   * @param clusterLabel is sealed in, as in {@link AesGcmSeal}
   * @param keys asked for the keys in force each time
   */
  public ValueSeal(String clusterLabel, CurrentKeyRing keys) {
    this.label = (clusterLabel + '\0').getBytes(StandardCharsets.UTF_8);
    this.nodeKeys = keys;
    this.ring = keys.ring();
    this.keys = GcmKey.all(ring, Map.of());
    this.salt = keys.newSalt();
  }

  /**
   * Seals a value with the first key.
   *
   * @param place where alone it will open
   * @param version stays readable; it is covered by the seal all the same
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
      // Spent even if the rest fails: a nonce must never be used twice.
      Cipher cipher = usedKey().sealing(salt, counter++);
      addClear(cipher, place, sealed);
      cipher.doFinal(value, 0, value.length, sealed, CLEAR_BYTES);
      return sealed;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("sealing failed with key " + ring.usedId(), e);
    }
  }

  /**
   * Opens a value with whichever key it was sealed.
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
      throw new MalformedFrameException(Kind.WRONG_KEY, "broken seal");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("opening failed", e);
    }
  }

  /**
   * Opens a value that may come once only.
   *
   * @param seen remembers those that came; used by this seal alone
   * @throws MalformedFrameException also when it came before
   */
  public synchronized byte[] openOnce(String place, byte[] sealed, ReplayGuard seen)
      throws MalformedFrameException {
    if (sealed.length >= OVERHEAD_BYTES && !seen.isNew(salt(sealed), counter(sealed))) {
      throw new MalformedFrameException(Kind.REPLAYED, "seen before");
    }
    byte[] value = open(place, sealed);
    seen.see(salt(sealed), counter(sealed));
    return value;
  }

  /** True when a value was sealed with the key that seals now. */
  public boolean isCurrent(byte[] sealed) {
    return sealed.length >= OVERHEAD_BYTES
        && (sealed[VERSION_BYTES] & 0xFF) == nodeKeys.ring().usedId();
  }

  /** Tells a sealed value from every other one: its nonce in hexadecimal digits. */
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
