package io.phial.core.registry;

import static io.phial.core.wire.WirePrimitives.readByte;
import static io.phial.core.wire.WirePrimitives.readNumber;
import static io.phial.core.wire.WirePrimitives.readString;
import static io.phial.core.wire.WirePrimitives.writeNumber;
import static io.phial.core.wire.WirePrimitives.writeString;

import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.OptionalFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes a {@link ClientSpec} inside records and reports. Stateless and thread-safe.
 *
 * <p>Layout: id, zone, flags (1 = anonymous, 2 = has a connection), profile name, session,
 * incarnation, interval, grace, and the three numbers of the interval preferences. Numbers are
 * varints. A cron expression and a longest run time are {@link OptionalFields} of the enclosing
 * format.
 */
public final class ClientSpecCodec {
  /** Maximum size of an encoded spec. */
  public static final int BYTES_MAX =
      64 + ClientTraits.PROFILE_CHARS_MAX + ClientIds.LENGTH_MAX + ClientSpec.ZONE_CHARS_MAX;

  /** Maximum size of a spec's optional fields. */
  public static final int OPTIONAL_BYTES_MAX = 16 + 2 * Cron.CHARS_MAX;

  // These tags are reserved in records.
  private static final int CRON = 64;
  private static final int TIME_ZONE = 65;
  private static final int RUN_MAX = 66;

  private static final int ANONYMOUS = 1;
  private static final int CONNECTED = 2;

  private ClientSpecCodec() {}

  /**
   * Writes a spec.
   *
   * @throws IllegalArgumentException when a part is out of bounds
   */
  public static void write(ClientSpec spec, ByteBuffer out) {
    ClientTable.check(spec);
    writeString(spec.id(), out);
    writeString(spec.zone(), out);
    int flags = spec.transport() == Transport.TCP ? CONNECTED : 0;
    out.put((byte) (flags | (spec.anonymous() ? ANONYMOUS : 0)));
    writeString(spec.profile(), out);
    writeNumber(Integer.toUnsignedLong(spec.session()), out);
    writeNumber(spec.incarnation(), out);
    writeNumber(spec.intervalNanos(), out);
    writeNumber(spec.graceNanos(), out);
    writeNumber(spec.terms().marks(), out);
    writeNumber(spec.terms().declaredMillis(), out);
    writeNumber(spec.terms().natLimitSeconds(), out);
  }

  /**
   * Reads a spec.
   *
   * @throws MalformedFrameException when it is truncated or a part is out of bounds
   */
  public static ClientSpec read(ByteBuffer in) throws MalformedFrameException {
    String id = readString(in);
    String zone = readString(in);
    int flags = readByte(in);
    String profile = readString(in);
    ClientSpec spec =
        new ClientSpec(
            id,
            (int) readNumber(in, 0xFFFF_FFFFL),
            readNumber(in, Long.MAX_VALUE),
            (flags & CONNECTED) != 0 ? Transport.TCP : Transport.UDP,
            readNumber(in, Long.MAX_VALUE),
            (flags & ANONYMOUS) != 0,
            profile,
            zone);
    spec =
        spec.withGrace(readNumber(in, Long.MAX_VALUE))
            .withTerms(
                IntervalPreferences.of(
                    (int) readNumber(in, Integer.MAX_VALUE),
                    (int) readNumber(in, Integer.MAX_VALUE),
                    (int) readNumber(in, IntervalPreferences.NAT_SECONDS_MAX)));
    try {
      ClientTable.check(spec);
    } catch (IllegalArgumentException e) {
      throw new MalformedFrameException(String.valueOf(e.getMessage()));
    }
    return spec;
  }

  /** Writes the optional fields of a spec. */
  public static void writeOptional(ClientSpec spec, ByteBuffer out) {
    Cron cron = spec.cron();
    if (cron != null) {
      OptionalFields.write(CRON, cron.expression().getBytes(StandardCharsets.UTF_8), out);
      OptionalFields.write(TIME_ZONE, cron.zone().getBytes(StandardCharsets.UTF_8), out);
    }
    OptionalFields.write(RUN_MAX, spec.runNanosMax(), out);
  }

  /**
   * Adds the optional fields to a spec.
   *
   * @throws MalformedFrameException when one is invalid
   */
  public static ClientSpec readOptional(ClientSpec spec, OptionalFields fields)
      throws MalformedFrameException {
    String cron = StandardCharsets.UTF_8.decode(fields.bytes(CRON)).toString();
    String zone = StandardCharsets.UTF_8.decode(fields.bytes(TIME_ZONE)).toString();
    try {
      return spec.withRuns(
          cron.isEmpty() ? null : new Cron(cron, zone),
          fields.number(RUN_MAX, ClientSpec.JOB_NANOS_MAX));
    } catch (IllegalArgumentException e) {
      throw new MalformedFrameException(String.valueOf(e.getMessage()));
    }
  }
}
