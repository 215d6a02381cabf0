package io.phial.protocol;

import io.phial.common.ByteArrayNumbers;
import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decodes {@link RegistrationMessage}s. Only a welcome may have unknown fields. */
final class RegistrationCodec {
  private static final int MAGIC = 'P' << 8 | 'H';
  private static final int TRAITS_BYTES = 4;
  private static final int SAID = 0x80;
  private static final int LIMIT = 0x40;
  private static final int ZONE = 0x20;
  private static final int GRACE = 0x10;
  private static final int MACHINE = 0x08;
  private static final int ADDRESS = 0x04;
  private static final int GRACE_BYTES = 4;
  private static final int WELCOME_BYTES_MIN = 40;
  private static final int FIRST_BEAT = 1;
  private static final int QUIET_MAX = 2;
  // Indexed by wire code.
  private static final List<ClientTraits.Mode> MODES =
      List.of(ClientTraits.Mode.UNSAID, ClientTraits.Mode.FOREGROUND, ClientTraits.Mode.BACKGROUND);

  private RegistrationCodec() {}

  static byte[] head(int type, long nonce, int length) {
    byte[] data = new byte[length];
    ByteArrayNumbers.put(data, 4, MAGIC, 2);
    data[6] = RegistrationMessage.VERSION;
    data[7] = (byte) type;
    ByteArrayNumbers.put(data, 8, nonce, 8);
    return data;
  }

  /** Returns the type in a header, or 0 if the first 8 bytes are not a header. */
  static int type(byte[] data) {
    return ByteArrayNumbers.get(data, 0, 6) == MAGIC && data[6] == RegistrationMessage.VERSION
        ? data[7]
        : 0;
  }

  static @Nullable RegistrationMessage decode(byte[] data, int length) {
    if (length < 21) {
      return null;
    }
    long nonce = ByteArrayNumbers.get(data, 8, 8);
    return switch (type(data)) {
      case 1 -> hello(nonce, data, length);
      case 2 -> challenge(nonce, data, length);
      case 3 -> welcome(nonce, data, length);
      case 4 -> refused(nonce, data, length);
      default -> null;
    };
  }

  static @Nullable String invalidId(byte[] data, int length) {
    if (length < RegistrationMessage.HELLO_BYTES_MIN
        || ByteArrayNumbers.get(data, 4, 2) != MAGIC
        || data[7] != 1) {
      return null;
    }
    String id =
        new String(data, 37, Math.min(data[36] & 0xff, length - 37), StandardCharsets.UTF_8);
    return ClientIds.isValid(id) ? null : id;
  }

  private static @Nullable Hello hello(long nonce, byte[] data, int length) {
    if (length < RegistrationMessage.HELLO_BYTES_MIN
        || length > RegistrationMessage.HELLO_BYTES_MAX) {
      return null;
    }
    int idLength = data[36] & 0xff;
    ClientTraits traits = traits(data, 37 + idLength, length);
    if (traits == null) {
      return null;
    }
    int end = 37 + idLength + traitsBytes(traits);
    if (length != Math.max(end, RegistrationMessage.HELLO_BYTES_MIN)) {
      return null;
    }
    for (int i = end; i < length; i++) {
      if (data[i] != 0) {
        return null;
      }
    }
    String id = new String(data, 37, idLength, StandardCharsets.UTF_8);
    long incarnation = ByteArrayNumbers.get(data, 24, 8);
    long intervalMillis = ByteArrayNumbers.get(data, 32, 4);
    boolean valid =
        incarnation >= 0 && ClientIds.isInterval(intervalMillis) && ClientIds.isValid(id);
    return valid
        ? new Hello(
            nonce, ByteArrayNumbers.get(data, 16, 8), incarnation, (int) intervalMillis, id, traits)
        : null;
  }

  /** Encoded size of the traits at the end of a hello. */
  static int traitsBytes(ClientTraits traits) {
    int names =
        nameBytes(traits.zone()) + nameBytes(traits.machine()) + nameBytes(traits.address());
    int grace = traits.graceMillis() == 0 ? 0 : GRACE_BYTES;
    return traits.isSaid() ? TRAITS_BYTES + traits.profile().length() + names + grace : 0;
  }

  private static int nameBytes(String name) {
    return name.isEmpty() ? 0 : 1 + name.length();
  }

  /**
   * Writes flags and mode (1 byte), NAT timeout (2), profile, zone, grace in ms (4), machine and
   * address. Each name follows its length (1).
   */
  static void writeTraits(ClientTraits traits, byte[] data, int at) {
    if (traits.isSaid()) {
      int limit = traits.natLimitSeconds();
      int marks = SAID | (limit == ClientTraits.UNSAID ? 0 : LIMIT);
      ByteBuffer out = ByteBuffer.wrap(data).position(at + 1).putChar((char) Math.max(0, limit));
      writeName(traits.profile(), out);
      if (!traits.zone().isEmpty()) {
        marks |= ZONE;
        writeName(traits.zone(), out);
      }
      if (traits.graceMillis() > 0) {
        marks |= GRACE;
        out.putInt((int) traits.graceMillis());
      }
      if (!traits.machine().isEmpty()) {
        marks |= MACHINE;
        writeName(traits.machine(), out);
      }
      if (!traits.address().isEmpty()) {
        marks |= ADDRESS;
        writeName(traits.address(), out);
      }
      data[at] = (byte) (marks | MODES.indexOf(traits.mode()));
    }
  }

  private static void writeName(String name, ByteBuffer out) {
    out.put((byte) name.length()).put(name.getBytes(StandardCharsets.US_ASCII));
  }

  /** Reads the traits at the end of a hello; null if malformed. */
  private static @Nullable ClientTraits traits(byte[] data, int at, int length) {
    if (at >= length || data[at] == 0) {
      return ClientTraits.NONE;
    }
    int mode = data[at] & 0xff & ~(SAID | LIMIT | ZONE | GRACE | MACHINE | ADDRESS);
    if (at + TRAITS_BYTES > length || data[at] > 0 || mode >= MODES.size()) {
      return null;
    }
    boolean limited = (data[at] & LIMIT) != 0;
    int limit = (int) ByteArrayNumbers.get(data, at + 1, 2);
    int profileLength = data[at + 3];
    boolean fits =
        profileLength >= 0
            && profileLength <= ClientTraits.PROFILE_CHARS_MAX
            && at + TRAITS_BYTES + profileLength <= length;
    if (!fits || (!limited && limit != 0)) {
      return null;
    }
    String profile =
        new String(data, at + TRAITS_BYTES, profileLength, StandardCharsets.ISO_8859_1);
    if (!profile.isEmpty() && !ClientTraits.isProfile(profile)) {
      return null;
    }
    String zone =
        (data[at] & ZONE) == 0
            ? ""
            : name(data, at + TRAITS_BYTES + profileLength, length, ClientTraits::isZone);
    if (zone == null) {
      return null;
    }
    ClientTraits traits =
        new ClientTraits(profile, MODES.get(mode), limited ? limit : ClientTraits.UNSAID, zone);
    if ((data[at] & GRACE) != 0) {
      int graceAt = at + Math.max(TRAITS_BYTES, traitsBytes(traits));
      long millis =
          graceAt + GRACE_BYTES > length ? 0 : ByteArrayNumbers.get(data, graceAt, GRACE_BYTES);
      if (!ClientIds.isJobTime(millis)) {
        return null;
      }
      traits = traits.withGrace(millis);
    }
    if ((data[at] & MACHINE) != 0) {
      String machine =
          name(
              data, at + Math.max(TRAITS_BYTES, traitsBytes(traits)), length, ClientTraits::isZone);
      if (machine == null) {
        return null;
      }
      traits = traits.withMachine(machine);
    }
    if ((data[at] & ADDRESS) != 0) {
      int addressAt = at + Math.max(TRAITS_BYTES, traitsBytes(traits));
      String address = name(data, addressAt, length, ClientTraits::isAddress);
      return address == null ? null : traits.withAddress(address);
    }
    return traits.isSaid() ? traits : null;
  }

  /** Reads a zone, a machine or an address; null if malformed. */
  private static @Nullable String name(byte[] data, int at, int length, Predicate<String> isValid) {
    int nameLength = at < length ? data[at] : 0;
    if (nameLength <= 0 || at + 1 + nameLength > length) {
      return null;
    }
    String name = new String(data, at + 1, nameLength, StandardCharsets.ISO_8859_1);
    return isValid.test(name) ? name : null;
  }

  private static @Nullable Challenge challenge(long nonce, byte[] data, int length) {
    return length == 24 ? new Challenge(nonce, ByteArrayNumbers.get(data, 16, 8)) : null;
  }

  static byte[] encode(Welcome welcome) {
    ByteBuffer out = ByteBuffer.wrap(head(3, welcome.nonce(), RegistrationMessage.HELLO_BYTES_MIN));
    out.putInt(16, welcome.session());
    welcome.key().write(out.array(), 20);
    out.position(36).putInt(welcome.intervalMillis());
    if (welcome.firstBeatMillis() >= 0) {
      out.put((byte) FIRST_BEAT).put((byte) Integer.BYTES).putInt(welcome.firstBeatMillis());
    }
    if (welcome.limitsQuiet()) {
      out.put((byte) QUIET_MAX).put((byte) Integer.BYTES).putInt(welcome.quietMillisMax());
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static @Nullable Welcome welcome(long nonce, byte[] data, int length) {
    if (length < WELCOME_BYTES_MIN) {
      return null;
    }
    int session = (int) ByteArrayNumbers.get(data, 16, 4);
    long intervalMillis = ByteArrayNumbers.get(data, 36, 4);
    if (session == 0 || intervalMillis == 0 || !ClientIds.isInterval(intervalMillis)) {
      return null;
    }
    try {
      var fields =
          OptionalFields.read(ByteBuffer.wrap(data, WELCOME_BYTES_MIN, length - WELCOME_BYTES_MIN));
      int firstBeatMillis = millis(fields.bytes(FIRST_BEAT), -1);
      return new Welcome(
              nonce, session, SessionKey.read(data, 20), (int) intervalMillis, firstBeatMillis)
          .withQuietMillisMax(millis(fields.bytes(QUIET_MAX), BeatCodec.SILENCE_MILLIS_MAX));
    } catch (MalformedFrameException e) {
      return null;
    }
  }

  private static int millis(ByteBuffer field, int absent) throws MalformedFrameException {
    if (!field.hasRemaining()) {
      return absent;
    }
    int millis = field.remaining() == Integer.BYTES ? field.getInt() : -1;
    if (millis < 0 || millis > ClientIds.INTERVAL_MILLIS_MAX) {
      throw new MalformedFrameException("bad duration");
    }
    return millis;
  }

  private static @Nullable Refused refused(long nonce, byte[] data, int length) {
    long retryAfterMillis = ByteArrayNumbers.get(data, 16, 4);
    if (length != 21 + (data[20] & 0xff) || retryAfterMillis > Integer.MAX_VALUE) {
      return null;
    }
    for (int i = 21; i < length; i++) {
      if (data[i] < ' ' || data[i] > '~') {
        return null;
      }
    }
    String reason = new String(data, 21, length - 21, StandardCharsets.US_ASCII);
    return new Refused(nonce, (int) retryAfterMillis, reason);
  }
}
