package io.phial.node.ingress.udp;

import io.phial.protocol.SipHash;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.BitSet;

/**
 * Cookies that only this process accepts, and only once, so a recorded hello cannot be replayed. A
 * cookie is a MAC and the low bits of a serial number. It expires after 10 to 20 s, or after a
 * million newer ones. Thread-safe.
 */
final class SingleUseCookies {
  private static final int SERIAL_MASK = (1 << 20) - 1;
  private static final long BUCKET_NANOS = 10_000_000_000L;

  private final long[] key = new SecureRandom().longs(2).toArray();
  private final BitSet spent = new BitSet();
  private long newest;

  /** Returns a new cookie for the sender, which is an address, a port and an id. */
  synchronized long issue(String sender, long nowNanos) {
    newest++;
    spent.clear((int) (newest & SERIAL_MASK));
    return cookie(sender, newest, nowNanos);
  }

  /** Returns true the first time that a sender shows its cookie. */
  synchronized boolean spend(long cookie, String sender, long nowNanos) {
    int index = (int) (cookie & SERIAL_MASK);
    long serial = newest - ((newest - index) & SERIAL_MASK);
    boolean valid =
        cookie != 0
            && !spent.get(index)
            && (cookie == cookie(sender, serial, nowNanos)
                || cookie == cookie(sender, serial, nowNanos - BUCKET_NANOS));
    if (valid) {
      spent.set(index);
    }
    return valid;
  }

  private long cookie(String sender, long serial, long nanos) {
    String text = serial + " " + Math.floorDiv(nanos, BUCKET_NANOS) + " " + sender;
    byte[] input = text.getBytes(StandardCharsets.UTF_8);
    long mac = SipHash.hash(key[0], key[1], input, 0, input.length);
    return (mac & ~SERIAL_MASK) | (serial & SERIAL_MASK);
  }
}
