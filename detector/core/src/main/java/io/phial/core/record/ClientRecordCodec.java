package io.phial.core.record;

import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.common.WirePrimitives;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Cron;
import io.phial.phi.model.PhiModel;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes and decodes a {@link ClientRecord}. Stateless and thread-safe.
 *
 * <p>Layout: version (1 byte), the {@linkplain ClientSpecCodec spec}, home, verdict (1), last seen
 * (8), then {@link OptionalFields} with the tags below. Enums use fixed codes.
 */
public final class ClientRecordCodec {
  private static final int HOME_CHARS_MAX = 64;
  private static final int LOG_BYTES_MAX = 4096;
  private static final int FIXED_BYTES_MAX =
      127 + ClientSpecCodec.BYTES_MAX + HOME_CHARS_MAX + PhiModel.EXPORT_BYTES_MAX;

  /** Maximum size of a record that this version writes. */
  public static final int BYTES_MAX =
      FIXED_BYTES_MAX + LastVerdictCodec.BYTES_MAX + LOG_BYTES_MAX + SavedChecks.BYTES_MAX;

  private static final byte VERSION = 1;
  private static final int ESTIMATOR = 1;
  private static final int QUIET_UNTIL = 2;
  private static final int SEQUENCE = 3;
  private static final int LAST_VERDICT = 4;
  private static final int STATED = 5;
  private static final int SILENCE = 6;
  private static final int NEVER_ANSWERED = 7;
  private static final int STARTED = 8;
  private static final int LOG = 9;
  private static final int MISSED_BEFORE_RUN = 10;
  private static final int EXCUSED = 11;
  private static final int UNWATCHED = 12;
  private static final int CHECKS = 13;
  private static final int WAITED = 14;

  private ClientRecordCodec() {}

  /**
   * Encodes a record.
   *
   * @throws IllegalArgumentException when a part is out of bounds
   */
  public static byte[] encode(ClientRecord record) {
    LastVerdictCodec.atMost("home", record.home().length(), HOME_CHARS_MAX);
    LastVerdictCodec.atMost("estimator", record.estimator().length, PhiModel.EXPORT_BYTES_MAX);
    byte[] last = LastVerdictCodec.encode(record.last());
    int logBytes = LastVerdictCodec.atMost("log", record.log().length, LOG_BYTES_MAX);
    byte[] checks = SavedChecks.encode(record.checks());
    ByteBuffer out =
        ByteBuffer.allocate(FIXED_BYTES_MAX + last.length + logBytes + checks.length).put(VERSION);
    ClientSpecCodec.write(record.spec(), out);
    WirePrimitives.writeString(record.home(), out);
    out.put((byte) EnumCodes.of(record.verdict())).putLong(record.lastSeenEpochMillis());
    OptionalFields.write(ESTIMATOR, record.estimator(), out);
    OptionalFields.write(QUIET_UNTIL, record.quietUntilEpochMillis(), out);
    OptionalFields.write(SEQUENCE, record.sequence(), out);
    OptionalFields.write(LAST_VERDICT, last, out);
    OptionalFields.write(STATED, record.statedEpochMillis(), out);
    OptionalFields.write(SILENCE, record.silenceMillis(), out);
    OptionalFields.write(NEVER_ANSWERED, record.neverAnswered() ? 1 : 0, out);
    OptionalFields.write(STARTED, record.startedEpochMillis(), out);
    OptionalFields.write(LOG, record.log(), out);
    OptionalFields.write(MISSED_BEFORE_RUN, record.missedBeforeRun() + 1, out);
    OptionalFields.write(EXCUSED, record.isExcused() ? 1 : 0, out);
    OptionalFields.write(UNWATCHED, record.unwatchedEpochMillis(), out);
    OptionalFields.write(CHECKS, checks, out);
    OptionalFields.write(WAITED, record.waitedMillis(), out);
    return Arrays.copyOf(out.array(), out.position());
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
    } catch (IllegalArgumentException | MalformedFrameException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
  }

  private static ClientRecord read(ByteBuffer in) throws MalformedFrameException {
    byte version = in.get();
    if (version != VERSION) {
      throw new MalformedFrameException("version must be " + VERSION + ", was " + version);
    }
    ClientSpec spec = ClientSpecCodec.read(in);
    String home = WirePrimitives.readString(in);
    LastVerdictCodec.atMost("home", home.getBytes(StandardCharsets.UTF_8).length, HOME_CHARS_MAX);
    int verdict = WirePrimitives.readByte(in);
    LastVerdictCodec.atMost("verdict code", verdict, EnumCodes.VERDICT_COUNT - 1);
    long lastSeenEpochMillis = in.getLong();
    OptionalFields fields = OptionalFields.read(in);
    return new ClientRecord(
        spec,
        home,
        EnumCodes.verdict(verdict),
        lastSeenEpochMillis,
        bytes("estimator", fields.bytes(ESTIMATOR), PhiModel.EXPORT_BYTES_MAX),
        fields.number(QUIET_UNTIL, Long.MAX_VALUE),
        (int) fields.number(SEQUENCE, 0xFFFF),
        LastVerdictCodec.read(fields.bytes(LAST_VERDICT)),
        fields.number(STATED, Long.MAX_VALUE),
        fields.number(SILENCE, 2 * Cron.GAP_NANOS_MAX / 1_000_000),
        fields.number(EXCUSED, 1) == 1,
        fields.number(NEVER_ANSWERED, 1) == 1,
        fields.number(STARTED, Long.MAX_VALUE),
        fields.number(MISSED_BEFORE_RUN, Long.MAX_VALUE) - 1,
        fields.number(UNWATCHED, Long.MAX_VALUE),
        bytes("log", fields.bytes(LOG), LOG_BYTES_MAX),
        SavedChecks.read(fields.bytes(CHECKS)),
        fields.number(WAITED, Long.MAX_VALUE / 16 / 1_000_000));
  }

  private static byte[] bytes(String name, ByteBuffer field, int bytesMax) {
    byte[] bytes = new byte[LastVerdictCodec.atMost(name, field.remaining(), bytesMax)];
    field.get(bytes);
    return bytes;
  }

  private static MalformedRecordException malformed(String what) {
    return new MalformedRecordException("malformed client record: " + what);
  }
}
