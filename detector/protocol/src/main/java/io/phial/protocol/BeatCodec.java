package io.phial.protocol;

import static io.phial.common.Bounds.check;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.ByteArrayNumbers;
import io.phial.common.PrintableText;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Datagrams of a session: beats, goodbyes and acknowledgements, each with a MAC under the session's
 * key. Stateless and thread-safe; checking a beat allocates nothing.
 *
 * <pre>
 * beat           session 4, counter 2, MAC 4                   10 bytes
 * quiet beat     the same, distinct MAC                        10 bytes
 * goodbye        session 4, counter 2, MAC 8                   14 bytes
 * beat, payload  session 4, counter 2, MAC 8, payload 1 to 64  15 to 78 bytes
 * announcement   session 4, counter 2, MAC 8, silence in ms 4  18 bytes, distinct MAC
 * failure        session 4, counter 2, MAC 8, reason 100       114 bytes
 * checks         session 4, counter 2, MAC 8, results 120      134 bytes
 * ack            session 4, info 2, MAC 4                      10 bytes
 * </pre>
 *
 * <p>Forging any other datagram does more harm than forging one beat, so those carry the full MAC.
 */
public final class BeatCodec {
  /** Length of a beat: {@value}. */
  public static final int BEAT_BYTES = 10;

  /** Length of a goodbye: {@value}. */
  public static final int GOODBYE_BYTES = 14;

  /** Length of an acknowledgement: {@value}, never longer than the request. */
  public static final int ACK_BYTES = 10;

  /** Length of an announcement of silence: {@value}. */
  public static final int ANNOUNCEMENT_BYTES = 18;

  /** A reason is UTF-8, padded with spaces to this length. */
  private static final int REASON_BYTES = 100;

  /** Length of a failure: {@value}. Spaces fill up its reason. */
  public static final int FAILURE_BYTES = GOODBYE_BYTES + REASON_BYTES;

  // The results of checks: count 8, failed 8, period in ms 4, and the cause as in a failure.
  private static final int CAUSE_AT = GOODBYE_BYTES + 20;
  private static final int CHECKS_BYTES = CAUSE_AT + REASON_BYTES;

  /** The longest silence that can be announced, in milliseconds: {@value}. */
  public static final int SILENCE_MILLIS_MAX = 86_400_000;

  /** Longest payload of a beat: {@value}. */
  public static final int PAYLOAD_BYTES_MAX = 64;

  /** Ack flag: the session is unknown, so the client must register again. */
  public static final int REGISTER_AGAIN = 1;

  /** Ack flag: this node is leaving, so the client should use another. */
  public static final int GO_ELSEWHERE = 2;

  /** Ack flag: the key is from an old secret. Left out of an ack that assigns an interval. */
  public static final int RENEW_KEY = 4;

  /** Ack flag: another node judges this client. Left out of an ack with any other instruction. */
  public static final int NOT_OWNER = 8;

  // Interval codes with count 0, which change no interval.
  private static final int RENEW_KEY_CODE = 0x300;
  private static final int NOT_OWNER_CODE = 0x200;

  private static final int DOMAIN_BEAT = 0x01;
  private static final int DOMAIN_GOODBYE = 0x02;
  private static final int DOMAIN_PAYLOAD = 0x03;
  private static final int DOMAIN_QUIET = 0x04;
  private static final int DOMAIN_ANNOUNCEMENT = 0x05;
  private static final int DOMAIN_FAILURE = 0x06;
  private static final int DOMAIN_CHECKS = 0x07;
  private static final byte DOMAIN_ACK = 0x11;

  /** A datagram's type, inferred from its length and first bytes before authentication. */
  public enum Kind {
    /** A beat of exactly {@value #BEAT_BYTES} bytes. */
    BEAT,
    /** A goodbye. */
    GOODBYE,
    /** A failure with its reason. */
    FAILURE,
    /** The results of a client's checks. */
    CHECKS,
    /** A beat with a payload. */
    PAYLOAD_BEAT,
    /** A registration message, marked by the reserved session 0. */
    REGISTRATION,
    /** An unrecognised datagram. */
    MALFORMED
  }

  private BeatCodec() {}

  /** Classifies a client datagram without authenticating it. */
  public static Kind kindOf(byte[] data, int length) {
    if (length < BEAT_BYTES) {
      return Kind.MALFORMED;
    }
    if (session(data) == 0) {
      return Kind.REGISTRATION;
    }
    if (length == BEAT_BYTES) {
      return Kind.BEAT;
    }
    if (length == GOODBYE_BYTES) {
      return Kind.GOODBYE;
    }
    if (length == FAILURE_BYTES) {
      return Kind.FAILURE;
    }
    if (length == CHECKS_BYTES) {
      return Kind.CHECKS;
    }
    boolean payload = length > GOODBYE_BYTES && length <= GOODBYE_BYTES + PAYLOAD_BYTES_MAX;
    return payload ? Kind.PAYLOAD_BEAT : Kind.MALFORMED;
  }

  /** The session of a datagram of at least 4 bytes. */
  public static int session(byte[] data) {
    return (int) ByteArrayNumbers.get(data, 0, 4);
  }

  /** The counter of a beat or goodbye, 0 to 65535. */
  public static int counter(byte[] data) {
    return (int) ByteArrayNumbers.get(data, 4, 2);
  }

  /** True if the datagram's MAC is valid for this kind and session key. */
  public static boolean isAuthentic(Kind kind, SessionKey key, byte[] data, int length) {
    int session = session(data);
    int counter = counter(data);
    return switch (kind) {
      case BEAT ->
          (int) mac(key, DOMAIN_BEAT, session, counter) == (int) SipHash.littleEndian(data, 6, 4);
      case GOODBYE ->
          mac(key, DOMAIN_GOODBYE, session, counter) == SipHash.littleEndian(data, 6, 8);
      case PAYLOAD_BEAT ->
          longMac(key, DOMAIN_PAYLOAD, data, length) == SipHash.littleEndian(data, 6, 8);
      case FAILURE ->
          longMac(key, DOMAIN_FAILURE, data, length) == SipHash.littleEndian(data, 6, 8);
      case CHECKS -> longMac(key, DOMAIN_CHECKS, data, length) == SipHash.littleEndian(data, 6, 8);
      case REGISTRATION, MALFORMED -> false;
    };
  }

  /**
   * True for an authentic quiet beat, which the node acknowledges only if it has an update for the
   * client. Its MAC differs from that of an ordinary beat.
   */
  public static boolean isQuietBeat(SessionKey key, byte[] data) {
    return (int) mac(key, DOMAIN_QUIET, session(data), counter(data))
        == (int) SipHash.littleEndian(data, 6, 4);
  }

  /**
   * Returns the duration in an authentic silence announcement. Only the MAC distinguishes an
   * announcement from a beat with a payload.
   *
   * @return 0 to {@value #SILENCE_MILLIS_MAX} ms, or -1 if the datagram is not an announcement
   */
  public static int silenceMillis(SessionKey key, byte[] data, int length) {
    if (length != ANNOUNCEMENT_BYTES
        || longMac(key, DOMAIN_ANNOUNCEMENT, data, length) != SipHash.littleEndian(data, 6, 8)) {
      return -1;
    }
    return (int)
        Math.min(SILENCE_MILLIS_MAX, ByteArrayNumbers.get(data, GOODBYE_BYTES, 4) & 0xffffffffL);
  }

  /**
   * Encodes a silence announcement, which also counts as a beat.
   *
   * @param silenceMillis duration from now, 0 to {@value #SILENCE_MILLIS_MAX}; 0 ends an announced
   *     silence
   */
  public static byte[] announcement(SessionKey key, int session, int counter, int silenceMillis) {
    boolean fits = silenceMillis >= 0 && silenceMillis <= SILENCE_MILLIS_MAX;
    check(fits, "silenceMillis", "0 to " + SILENCE_MILLIS_MAX, silenceMillis);
    byte[] data = head(session, counter, ANNOUNCEMENT_BYTES);
    ByteArrayNumbers.put(data, GOODBYE_BYTES, silenceMillis, 4);
    return signed(key, DOMAIN_ANNOUNCEMENT, data);
  }

  /** Encodes a beat; only the lowest 16 bits of the counter count. */
  public static byte[] beat(SessionKey key, int session, int counter) {
    return beat(key, session, counter, DOMAIN_BEAT);
  }

  /** Encodes a beat that the node acknowledges only if it has an update for the client. */
  public static byte[] quietBeat(SessionKey key, int session, int counter) {
    return beat(key, session, counter, DOMAIN_QUIET);
  }

  private static byte[] beat(SessionKey key, int session, int counter, int domain) {
    byte[] data = head(session, counter, BEAT_BYTES);
    ByteArrayNumbers.putLittleEndian(data, 6, mac(key, domain, session, counter), 4);
    return data;
  }

  /** Encodes a beat with a payload of 1 to {@value #PAYLOAD_BYTES_MAX} bytes. */
  public static byte[] beat(SessionKey key, int session, int counter, byte[] payload) {
    boolean fits = payload.length >= 1 && payload.length <= PAYLOAD_BYTES_MAX;
    check(fits, "payload", "1 to " + PAYLOAD_BYTES_MAX + " bytes", payload.length);
    byte[] data = head(session, counter, GOODBYE_BYTES + payload.length);
    System.arraycopy(payload, 0, data, GOODBYE_BYTES, payload.length);
    return signed(key, DOMAIN_PAYLOAD, data);
  }

  /** Encodes a goodbye; its counter is the next one, as if it were a beat. */
  public static byte[] goodbye(SessionKey key, int session, int counter) {
    return signed(key, DOMAIN_GOODBYE, head(session, counter, GOODBYE_BYTES));
  }

  /** Encodes a failure, which is counted like a goodbye. The reason may be any text. */
  public static byte[] failure(SessionKey key, int session, int counter, String reason) {
    return signed(key, DOMAIN_FAILURE, endingWith(reason, head(session, counter, FAILURE_BYTES)));
  }

  /** Encodes the results of checks. They repeat the latest counter, so no beat seems lost. */
  public static byte[] checks(SessionKey key, int session, int counter, CheckResults results) {
    byte[] data = head(session, counter, CHECKS_BYTES);
    ByteArrayNumbers.put(data, GOODBYE_BYTES, results.count(), 8);
    ByteArrayNumbers.put(data, GOODBYE_BYTES + 8, results.failed(), 8);
    ByteArrayNumbers.put(data, GOODBYE_BYTES + 16, results.periodMillis(), 4);
    return signed(key, DOMAIN_CHECKS, endingWith(results.cause(), data));
  }

  /** Returns the results in a datagram of the kind CHECKS, or null if they are invalid. */
  public static @Nullable CheckResults results(byte[] data) {
    return ChecksLine.validated(
        ByteArrayNumbers.get(data, GOODBYE_BYTES, 8),
        ByteArrayNumbers.get(data, GOODBYE_BYTES + 8, 8),
        ByteArrayNumbers.get(data, GOODBYE_BYTES + 16, 4),
        new String(data, CAUSE_AT, REASON_BYTES, UTF_8));
  }

  private static byte[] endingWith(String reason, byte[] data) {
    int from = data.length - REASON_BYTES;
    byte[] text =
        PrintableText.startInBytes(LineParser.reason(reason), REASON_BYTES).getBytes(UTF_8);
    Arrays.fill(data, from, data.length, (byte) ' ');
    System.arraycopy(text, 0, data, from, text.length);
    return data;
  }

  /** Returns the printable reason of a failure. */
  public static String reason(byte[] failure) {
    return LineParser.reason(new String(failure, GOODBYE_BYTES, REASON_BYTES, UTF_8));
  }

  /**
   * Encodes the acknowledgement of a beat or goodbye.
   *
   * @param counter the acknowledged counter; only 4 bits are sent, but the MAC covers all 16
   * @param flags {@link #REGISTER_AGAIN}, {@link #GO_ELSEWHERE}, {@link #RENEW_KEY}, {@link
   *     #NOT_OWNER}
   * @param intervalMillis the client's new interval, or 0 for no change
   */
  public static byte[] ack(
      SessionKey key, int session, int counter, int flags, int intervalMillis) {
    boolean renew = (flags & RENEW_KEY) != 0 && intervalMillis == 0;
    int code = renew ? RENEW_KEY_CODE : IntervalCode.encode(intervalMillis);
    code = flags == NOT_OWNER && intervalMillis == 0 ? NOT_OWNER_CODE : code;
    int info = (counter & 15) << 12 | (flags & 3) << 10 | code;
    byte[] data = head(session, info, ACK_BYTES);
    ByteArrayNumbers.putLittleEndian(data, 6, ackMac(key, session, counter, info), 4);
    return data;
  }

  /**
   * Reads an acknowledgement.
   *
   * @param counter a counter that the client awaits an ack for
   * @return null when it is not an authentic ack of exactly that counter
   */
  public static @Nullable Ack readAck(SessionKey key, int counter, byte[] data, int length) {
    if (length != ACK_BYTES) {
      return null;
    }
    int info = counter(data);
    int session = session(data);
    int mac = (int) ackMac(key, session, counter, info);
    if (info >> 12 != (counter & 15) || mac != (int) SipHash.littleEndian(data, 6, 4)) {
      return null;
    }
    return new Ack((info >> 10 & REGISTER_AGAIN) != 0, (info >> 10 & GO_ELSEWHERE) != 0, info);
  }

  /**
   * An authentic acknowledgement.
   *
   * @param registerAgain the session is unknown
   * @param goElsewhere the node is about to leave
   * @param info the raw 16-bit info field
   */
  public record Ack(boolean registerAgain, boolean goElsewhere, int info) {
    /** The requested interval as an {@link IntervalCode}, or {@link IntervalCode#NONE}. */
    public int intervalCode() {
      return renewKey() ? IntervalCode.NONE : info & 0x3ff;
    }

    /** True if the node has passed the beat on, which costs the cluster more. */
    public boolean notOwner() {
      return (info & 0x3ff) == NOT_OWNER_CODE;
    }

    /** True if the ack has neither an instruction nor a hint. */
    public boolean isPlain() {
      return (info & 0xfff) == 0;
    }

    /** True if the client should fetch a new key with its token. */
    public boolean renewKey() {
      return (info & 0x3ff) == RENEW_KEY_CODE;
    }
  }

  private static byte[] head(int session, int low, int length) {
    byte[] data = new byte[length];
    ByteArrayNumbers.put(data, 0, session, 4);
    ByteArrayNumbers.put(data, 4, low, 2);
    return data;
  }

  private static long mac(SessionKey key, int domain, int session, int counter) {
    long bytes =
        domain
            | (Integer.reverseBytes(session) & 0xffffffffL) << 8
            | (long) (counter >> 8 & 0xff) << 40
            | (long) (counter & 0xff) << 48;
    return SipHash.hashShort(key.k0(), key.k1(), bytes, 7);
  }

  /** The MAC over session, counter and all that follows the MAC. */
  private static long longMac(SessionKey key, int domain, byte[] data, int length) {
    int payloadBytes = length - GOODBYE_BYTES;
    byte[] input = new byte[7 + payloadBytes];
    input[0] = (byte) domain;
    System.arraycopy(data, 0, input, 1, 6);
    System.arraycopy(data, GOODBYE_BYTES, input, 7, payloadBytes);
    return SipHash.hash(key.k0(), key.k1(), input, 0, input.length);
  }

  private static long ackMac(SessionKey key, int session, int counter, int info) {
    byte[] input = new byte[9];
    input[0] = DOMAIN_ACK;
    ByteArrayNumbers.put(input, 1, session, 4);
    ByteArrayNumbers.put(input, 5, counter, 2);
    ByteArrayNumbers.put(input, 7, info, 2);
    return SipHash.hash(key.k0(), key.k1(), input, 0, input.length);
  }

  private static byte[] signed(SessionKey key, int domain, byte[] data) {
    ByteArrayNumbers.putLittleEndian(data, 6, longMac(key, domain, data, data.length), 8);
    return data;
  }
}
