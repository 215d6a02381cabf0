package io.phial.membership.wire;

import io.phial.common.ByteArrayNumbers;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key with reusable AES-GCM (NIST SP 800-38D) ciphers, so that it is not expanded for each use.
 * The nonce is an 8-byte salt and a 4-byte counter. Not thread-safe.
 */
final class GcmKey {
  /** Tag length. SP 800-38D, section 5.2.1.2, recommends 12 to 16 bytes. */
  static final int TAG_BYTES = 12;

  static final int SALT_BYTES = 8;
  static final int COUNTER_BYTES = 4;

  /** The highest counter of one salt. */
  static final long COUNTER_MAX = 0xFFFF_FFFFL;

  private final byte[] bytes;
  private final SecretKeySpec key;
  private final Cipher sealing;
  private final Cipher opening;
  private final byte[] nonce = new byte[SALT_BYTES + COUNTER_BYTES];

  private GcmKey(byte[] bytes) {
    this.bytes = bytes;
    this.key = new SecretKeySpec(bytes, "AES");
    try {
      this.sealing = Cipher.getInstance("AES/GCM/NoPadding");
      this.opening = Cipher.getInstance("AES/GCM/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no AES/GCM/NoPadding", e);
    }
  }

  /** Maps a ring's keys by id, reusing unchanged entries from {@code known}. */
  static Map<Integer, GcmKey> all(KeyRing ring, Map<Integer, GcmKey> known) {
    Map<Integer, GcmKey> ready = new HashMap<>();
    for (KeyRing.Key next : ring.keys()) {
      GcmKey same = known.get(next.id());
      ready.put(
          next.id(),
          same != null && Arrays.equals(same.bytes, next.bytes())
              ? same
              : new GcmKey(next.bytes()));
    }
    return Map.copyOf(ready);
  }

  /** Returns an encrypting cipher. The nonce must never have been used with this key. */
  Cipher sealing(long salt, long counter) throws GeneralSecurityException {
    return ready(sealing, Cipher.ENCRYPT_MODE, salt, counter);
  }

  /** Returns a decrypting cipher for this nonce. */
  Cipher opening(long salt, long counter) throws GeneralSecurityException {
    return ready(opening, Cipher.DECRYPT_MODE, salt, counter);
  }

  private Cipher ready(Cipher cipher, int mode, long salt, long counter)
      throws GeneralSecurityException {
    ByteArrayNumbers.put(nonce, 0, salt, SALT_BYTES);
    ByteArrayNumbers.put(nonce, SALT_BYTES, counter, COUNTER_BYTES);
    cipher.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
    return cipher;
  }
}
