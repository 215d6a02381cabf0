package io.phial.protocol;

import io.phial.common.ByteArrayNumbers;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the registration of a client that already has its key. Each message has 0x10 added to its
 * type and ends with a MAC. A welcome carries the ticket and eight zeros in place of the key.
 * Stateless and thread-safe.
 */
public final class SignedRegistration {
  private static final int MAC_BYTES = 8;
  private static final int TYPE_AT = 7;
  private static final int SIGNED = 0x10;

  /** The longest signed message: {@value}. */
  public static final int BYTES_MAX = RegistrationMessage.HELLO_BYTES_MAX + MAC_BYTES;

  private SignedRegistration() {}

  /** Encodes and signs a message. */
  public static byte[] encode(RegistrationMessage message, SessionKey key) {
    byte[] plain = (message instanceof Welcome welcome ? withoutKey(welcome) : message).encode();
    byte[] data = Arrays.copyOf(plain, plain.length + MAC_BYTES);
    data[TYPE_AT] ^= SIGNED;
    ByteArrayNumbers.putLittleEndian(data, plain.length, mac(key, data, plain.length), MAC_BYTES);
    return data;
  }

  /** Reads a message; null unless it is well-formed and signed with this key. */
  public static @Nullable RegistrationMessage decode(byte[] data, int length, SessionKey key) {
    RegistrationMessage message = isAuthentic(data, length, key) ? read(data, length) : null;
    return message instanceof Welcome welcome
        ? welcome.withKey(key, Long.reverseBytes(welcome.key().k0()))
        : message;
  }

  /** Reads a signed hello without checking its MAC, because the key depends on its id. */
  public static @Nullable Hello unverifiedHello(byte[] data, int length) {
    return read(data, length) instanceof Hello hello ? hello : null;
  }

  /** True if the datagram ends with a MAC under this key. */
  public static boolean isAuthentic(byte[] data, int length, SessionKey key) {
    int end = length - MAC_BYTES;
    return end > TYPE_AT && mac(key, data, end) == SipHash.littleEndian(data, end, MAC_BYTES);
  }

  private static Welcome withoutKey(Welcome welcome) {
    return welcome.withKey(
        new SessionKey(Long.reverseBytes(welcome.ticket()), 0), SessionTickets.NONE);
  }

  private static @Nullable RegistrationMessage read(byte[] data, int length) {
    if (length - MAC_BYTES <= TYPE_AT) {
      return null;
    }
    byte[] plain = Arrays.copyOf(data, length - MAC_BYTES);
    plain[TYPE_AT] ^= SIGNED;
    return RegistrationMessage.decode(plain, plain.length);
  }

  // The input starts with 0, unlike that of any other MAC under the key.
  private static long mac(SessionKey key, byte[] data, int length) {
    return SipHash.hash(key.k0(), key.k1(), data, 0, length);
  }
}
