package io.phial.protocol;

import io.phial.common.ByteArrayNumbers;
import io.phial.common.OptionalFields;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The datagrams that set up a session. Each starts with the reserved session 0, the letters PH, the
 * version and the type. Replies echo the client's nonce, so an off-path attacker cannot forge them.
 */
public sealed interface RegistrationMessage {
  /** The protocol version: {@value}. */
  int VERSION = 1;

  /** A hello is padded to this length; no answer is longer: {@value}. */
  int HELLO_BYTES_MIN = 64;

  /** Longest hello: {@value}. */
  int HELLO_BYTES_MAX =
      48
          + ClientIds.LENGTH_MAX
          + ClientTraits.PROFILE_CHARS_MAX
          + 2 * ClientTraits.ZONE_CHARS_MAX
          + ClientTraits.ADDRESS_CHARS_MAX;

  /** A random value that the client chooses for each registration. */
  long nonce();

  /** Encodes the message as a datagram. */
  byte[] encode();

  /**
   * A client's request for a session.
   *
   * @param cookie from the challenge, or 0
   * @param incarnation increases with each client start; 0 if unknown
   * @param intervalMillis the time between beats, or 0 to let the node learn it
   * @param id a valid client id
   * @param traits the client's traits
   */
  record Hello(
      long nonce, long cookie, long incarnation, int intervalMillis, String id, ClientTraits traits)
      implements RegistrationMessage {
    /** Creates a hello without traits. */
    public Hello(long nonce, long cookie, long incarnation, int intervalMillis, String id) {
      this(nonce, cookie, incarnation, intervalMillis, id, ClientTraits.NONE);
    }

    /** Returns a copy with the cookie from a challenge. */
    public Hello withCookie(long given) {
      return new Hello(nonce, given, incarnation, intervalMillis, id, traits);
    }

    @Override
    public byte[] encode() {
      byte[] name = id.getBytes(StandardCharsets.UTF_8);
      int length = 37 + name.length + RegistrationCodec.traitsBytes(traits);
      byte[] data = RegistrationCodec.head(1, nonce, Math.max(length, HELLO_BYTES_MIN));
      ByteArrayNumbers.put(data, 16, cookie, 8);
      ByteArrayNumbers.put(data, 24, incarnation, 8);
      ByteArrayNumbers.put(data, 32, intervalMillis, 4);
      data[36] = (byte) name.length;
      System.arraycopy(name, 0, data, 37, name.length);
      RegistrationCodec.writeTraits(traits, data, 37 + name.length);
      return data;
    }
  }

  /**
   * A node asks the client to repeat its hello with this cookie.
   *
   * @param cookie never 0
   */
  record Challenge(long nonce, long cookie) implements RegistrationMessage {
    @Override
    public byte[] encode() {
      byte[] data = RegistrationCodec.head(2, nonce, 24);
      ByteArrayNumbers.put(data, 16, cookie, 8);
      return data;
    }
  }

  /**
   * Confirms a registration. It ends with {@link OptionalFields}, and must stay within {@link
   * #HELLO_BYTES_MIN} so that it cannot amplify an attack.
   *
   * @param session never 0
   * @param intervalMillis the interval to use, never 0
   * @param firstBeatMillis delay before the first beat, or -1 to let the client choose
   * @param ticket binds the session to the id; {@link SessionTickets#NONE} from an open node
   * @param quietMillisMax the longest silence that the client may announce. On the wire only if it
   *     is below {@link BeatCodec#SILENCE_MILLIS_MAX}
   */
  record Welcome(
      long nonce,
      int session,
      SessionKey key,
      int intervalMillis,
      int firstBeatMillis,
      long ticket,
      int quietMillisMax)
      implements RegistrationMessage {
    /** A welcome that allows any silence. */
    public Welcome(
        long nonce,
        int session,
        SessionKey key,
        int intervalMillis,
        int firstBeatMillis,
        long ticket) {
      this(
          nonce,
          session,
          key,
          intervalMillis,
          firstBeatMillis,
          ticket,
          BeatCodec.SILENCE_MILLIS_MAX);
    }

    /** The welcome of an open node. */
    public Welcome(
        long nonce, int session, SessionKey key, int intervalMillis, int firstBeatMillis) {
      this(nonce, session, key, intervalMillis, firstBeatMillis, SessionTickets.NONE);
    }

    /** A welcome that leaves the first beat to the client. */
    public Welcome(long nonce, int session, SessionKey key, int intervalMillis) {
      this(nonce, session, key, intervalMillis, -1);
    }

    /** Returns a copy with another key and ticket. */
    public Welcome withKey(SessionKey newKey, long newTicket) {
      return new Welcome(
          nonce, session, newKey, intervalMillis, firstBeatMillis, newTicket, quietMillisMax);
    }

    /** Returns a copy that allows a silence of this length, or of 24 hours if that is less. */
    public Welcome withQuietMillisMax(long millis) {
      int allowed = (int) Math.min(millis, BeatCodec.SILENCE_MILLIS_MAX);
      return new Welcome(nonce, session, key, intervalMillis, firstBeatMillis, ticket, allowed);
    }

    boolean limitsQuiet() {
      return quietMillisMax < BeatCodec.SILENCE_MILLIS_MAX;
    }

    @Override
    public byte[] encode() {
      if (ticket != SessionTickets.NONE) {
        throw new IllegalStateException("a welcome with a ticket must be signed, to hide its key");
      }
      return RegistrationCodec.encode(this);
    }
  }

  /**
   * Rejects a registration for now.
   *
   * @param retryAfterMillis when to try again
   * @param reason printable ASCII; cut to {@value #REASON_BYTES_MAX} characters on the wire
   */
  record Refused(long nonce, int retryAfterMillis, String reason) implements RegistrationMessage {
    /** Longest reason: {@value}. */
    public static final int REASON_BYTES_MAX = HELLO_BYTES_MIN - 21;

    /** The reason for a hello that is not signed with a key that the node accepts. */
    public static final String TOKEN_REQUIRED = "token required: POST /v1/sessions";

    /** The reason if the owner has not replied. The client may be registered all the same. */
    public static final String NOT_REACHED = "owner not reached";

    @Override
    public byte[] encode() {
      byte[] text = reason.getBytes(StandardCharsets.US_ASCII);
      int length = Math.min(text.length, REASON_BYTES_MAX);
      byte[] data = RegistrationCodec.head(4, nonce, 21 + length);
      ByteArrayNumbers.put(data, 16, retryAfterMillis, 4);
      data[20] = (byte) length;
      System.arraycopy(text, 0, data, 21, length);
      return data;
    }
  }

  /** Reads a registration datagram; null when it is malformed in any way. */
  static @Nullable RegistrationMessage decode(byte[] data, int length) {
    return RegistrationCodec.decode(data, length);
  }

  /** Returns the id of a hello if that id is invalid, otherwise null. */
  static @Nullable String invalidId(byte[] data, int length) {
    return RegistrationCodec.invalidId(data, length);
  }
}
