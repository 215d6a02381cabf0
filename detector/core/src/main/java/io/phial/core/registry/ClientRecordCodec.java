package io.phial.core.registry;

import io.phial.core.phi.ArrivalModel;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes and decodes a {@link ClientRecord}.
 *
 * <p>Layout, big-endian, sizes in bytes: version (1), flags (1; value 1 = anonymous, 2 = has
 * interval preferences), transport (1), verdict (1), profile (1), session (4), incarnation (8),
 * interval (8), last seen (8), quiet until (8). The optional interval preferences follow: flags
 * (1), declared interval in ms (4), NAT timeout in s (2). With flag 4, the grace of a job in ns (8)
 * follows. With flag 16, the last sequence number (2) follows. Id, home, zone and estimator come
 * last, each prefixed with its length (1). With flag 8, the history follows them.
 *
 * <p>Enums use fixed codes, so their constants can be reordered. The decoder rejects unknown
 * versions.
 */
public final class ClientRecordCodec {
  /** Maximum size of an encoded record. */
  public static final int BYTES_MAX =
      41
          + 7
          + Long.BYTES
          + Short.BYTES
          + 4
          + ColdFieldArena.ID_CHARS_MAX
          + 64
          + ClientSpec.ZONE_CHARS_MAX
          + ArrivalModel.EXPORT_BYTES_MAX
          + HistoryCodec.BYTES_MAX;

  private static final byte VERSION = 2;
  private static final int FIXED_BYTES = 41;
  private static final int TERMS_BYTES = 7;
  private static final int ANONYMOUS = 1;
  private static final int TERMS = 2;
  private static final int GRACE = 4;
  private static final int HISTORY = 8;
  private static final int SEQUENCE = 16;
  private static final int HOME_CHARS_MAX = 64;

  private ClientRecordCodec() {}

  /**
   * Encodes a record.
   *
   * @throws IllegalArgumentException when a part is out of bounds
   */
  public static byte[] encode(ClientRecord record) {
    ClientSpec spec = record.spec();
    ClientTable.check(spec);
    byte[] id = spec.id().getBytes(StandardCharsets.UTF_8);
    byte[] home = record.home().getBytes(StandardCharsets.UTF_8);
    byte[] zone = spec.zone().getBytes(StandardCharsets.US_ASCII);
    byte[] estimator = record.estimator();
    byte[] history = HistoryCodec.encode(record.history());
    bound("home", home.length, HOME_CHARS_MAX);
    bound("estimator", estimator.length, ArrivalModel.EXPORT_BYTES_MAX);
    boolean hasTerms = !spec.terms().equals(IntervalPreferences.NONE);
    ByteBuffer out =
        ByteBuffer.allocate(
            FIXED_BYTES
                + (hasTerms ? TERMS_BYTES : 0)
                + (spec.isJob() ? Long.BYTES : 0)
                + (record.sequence() != 0 ? Short.BYTES : 0)
                + 4
                + id.length
                + home.length
                + zone.length
                + estimator.length
                + history.length);
    out.put(VERSION)
        .put(
            (byte)
                ((spec.anonymous() ? ANONYMOUS : 0)
                    | (hasTerms ? TERMS : 0)
                    | (spec.isJob() ? GRACE : 0)
                    | (record.sequence() != 0 ? SEQUENCE : 0)
                    | (history.length > 0 ? HISTORY : 0)));
    out.put((byte) code(spec.transport())).put((byte) EnumCodes.of(record.verdict()));
    out.put((byte) spec.profile());
    out.putInt(spec.session()).putLong(spec.incarnation()).putLong(spec.intervalNanos());
    out.putLong(record.lastSeenEpochMillis()).putLong(record.quietUntilEpochMillis());
    if (hasTerms) {
      out.put((byte) spec.terms().marks()).putInt(spec.terms().declaredMillis());
      out.putShort((short) spec.terms().natLimitSeconds());
    }
    if (spec.isJob()) {
      out.putLong(spec.graceNanos());
    }
    if (record.sequence() != 0) {
      out.putShort((short) record.sequence());
    }
    for (byte[] part : new byte[][] {id, home, zone, estimator}) {
      out.put((byte) part.length).put(part);
    }
    return out.put(history).array();
  }

  private static void bound(String part, int bytes, int bytesMax) {
    if (bytes > bytesMax) {
      throw new IllegalArgumentException(
          part + " must be at most " + bytesMax + " bytes, was " + bytes);
    }
  }

  /**
   * Decodes a record.
   *
   * @throws MalformedRecordException if the bytes are malformed or the version is unknown
   */
  public static ClientRecord decode(byte[] bytes) throws MalformedRecordException {
    try {
      return read(ByteBuffer.wrap(bytes));
    } catch (BufferUnderflowException e) {
      throw malformed("truncated at " + bytes.length + " bytes");
    } catch (IllegalArgumentException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
  }

  private static ClientRecord read(ByteBuffer in) throws MalformedRecordException {
    byte version = in.get();
    if (version != VERSION) {
      throw malformed("version must be " + VERSION + ", was " + version);
    }
    byte flags = in.get();
    if ((flags & ~(ANONYMOUS | TERMS | GRACE | HISTORY | SEQUENCE)) != 0) {
      throw malformed("unknown flags in " + flags);
    }
    Transport transport = transport(in.get());
    Verdict verdict = verdict(in.get());
    int profile = in.get();
    int session = in.getInt();
    long incarnation = in.getLong();
    long intervalNanos = in.getLong();
    long lastSeenEpochMillis = in.getLong();
    long quietUntilEpochMillis = in.getLong();
    IntervalPreferences terms = (flags & TERMS) != 0 ? terms(in) : IntervalPreferences.NONE;
    long graceNanos = (flags & GRACE) != 0 ? in.getLong() : 0;
    int sequence = (flags & SEQUENCE) != 0 ? in.getShort() & 0xFFFF : 0;
    String id = new String(part(in, ColdFieldArena.ID_CHARS_MAX), StandardCharsets.UTF_8);
    String home = new String(part(in, HOME_CHARS_MAX), StandardCharsets.UTF_8);
    String zone = new String(part(in, ClientSpec.ZONE_CHARS_MAX), StandardCharsets.ISO_8859_1);
    byte[] estimator = part(in, ArrivalModel.EXPORT_BYTES_MAX);
    List<PastVerdict> history = (flags & HISTORY) != 0 ? HistoryCodec.read(in) : List.of();
    if (in.hasRemaining()) {
      throw malformed(in.remaining() + " trailing bytes");
    }
    ClientSpec spec =
        new ClientSpec(
            id,
            session,
            incarnation,
            transport,
            intervalNanos,
            (flags & ANONYMOUS) != 0,
            profile,
            zone,
            terms,
            graceNanos);
    ClientTable.check(spec);
    return new ClientRecord(
        spec,
        home,
        verdict,
        lastSeenEpochMillis,
        estimator,
        quietUntilEpochMillis,
        sequence,
        history);
  }

  private static IntervalPreferences terms(ByteBuffer in) throws MalformedRecordException {
    int marks = in.get();
    if (!IntervalPreferences.isMarks(marks)) {
      throw malformed("invalid interval flags " + marks);
    }
    return IntervalPreferences.of(marks, in.getInt(), in.getShort() & 0xFFFF);
  }

  private static byte[] part(ByteBuffer in, int bytesMax) throws MalformedRecordException {
    int length = in.get() & 0xFF;
    if (length > bytesMax) {
      throw malformed("length must be at most " + bytesMax + ", was " + length);
    }
    byte[] part = new byte[length];
    in.get(part);
    return part;
  }

  private static int code(Transport transport) {
    return switch (transport) {
      case UDP -> 1;
      case TCP -> 2;
    };
  }

  private static Transport transport(int code) throws MalformedRecordException {
    return switch (code) {
      case 1 -> Transport.UDP;
      case 2 -> Transport.TCP;
      default -> throw malformed("unknown transport " + code);
    };
  }

  private static Verdict verdict(int code) throws MalformedRecordException {
    if (code < 0 || code >= EnumCodes.VERDICT_COUNT) {
      throw malformed("unknown verdict " + code);
    }
    return EnumCodes.verdict(code);
  }

  private static MalformedRecordException malformed(String what) {
    return new MalformedRecordException("malformed client record: " + what);
  }
}
