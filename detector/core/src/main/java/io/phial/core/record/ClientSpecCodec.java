package io.phial.core.record;

import static io.phial.common.WirePrimitives.readByte;
import static io.phial.common.WirePrimitives.readNumber;
import static io.phial.common.WirePrimitives.readString;
import static io.phial.common.WirePrimitives.writeNumber;
import static io.phial.common.WirePrimitives.writeString;

import io.phial.Transport;
import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.common.WirePrimitives;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.ClientType;
import io.phial.core.spec.Cron;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.SpecValidator;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes a {@link ClientSpec} inside records and reports. Stateless and thread-safe.
 *
 * <p>Layout: id, zone, flags (1 = anonymous, 2 = has a connection, 4 = has optional fields, 8 = is
 * a job), profile name, session, incarnation, interval, grace, and the three numbers of the
 * interval preferences. Numbers are varints. If flagged, a length and {@link OptionalFields} with
 * the tags below follow.
 */
public final class ClientSpecCodec {
  /** The texts, and 23 bytes for the longest run time and for the tag and length of each field. */
  private static final int OPTIONAL_BYTES_MAX =
      23
          + Cron.CALENDAR_CHARS_MAX
          + Cron.CHARS_MAX
          + ClientTraits.ZONE_CHARS_MAX
          + ClientTraits.ADDRESS_CHARS_MAX;

  /** Maximum size of an encoded spec. */
  public static final int BYTES_MAX =
      66
          + ClientTraits.PROFILE_CHARS_MAX
          + ClientIds.LENGTH_MAX
          + ClientSpec.ZONE_CHARS_MAX
          + OPTIONAL_BYTES_MAX;

  private static final int CRON = 1;
  private static final int TIME_ZONE = 2;
  private static final int RUN_MAX = 3;
  private static final int MACHINE = 4;
  private static final int ADDRESS = 5;

  private static final int ANONYMOUS = 1;
  private static final int CONNECTED = 2;
  private static final int OPTIONAL = 4;
  private static final int JOB = 8;

  private ClientSpecCodec() {}

  /**
   * Writes a spec.
   *
   * @throws IllegalArgumentException when a part is out of bounds
   */
  public static void write(ClientSpec spec, ByteBuffer out) {
    SpecValidator.check(spec);
    writeString(spec.id(), out);
    writeString(spec.zone(), out);
    boolean hasOptional =
        spec.cron() != null
            || spec.runNanosMax() > 0
            || !spec.machine().isEmpty()
            || !spec.address().isEmpty();
    int flags = (spec.transport() == Transport.TCP ? CONNECTED : 0) | (hasOptional ? OPTIONAL : 0);
    out.put((byte) (flags | (spec.anonymous() ? ANONYMOUS : 0) | (spec.isJob() ? JOB : 0)));
    writeString(spec.profile(), out);
    writeNumber(Integer.toUnsignedLong(spec.session()), out);
    writeNumber(spec.incarnation(), out);
    writeNumber(spec.intervalNanos(), out);
    writeNumber(spec.graceNanos(), out);
    writeNumber(spec.preferences().marks(), out);
    writeNumber(spec.preferences().declaredMillis(), out);
    writeNumber(spec.preferences().natLimitSeconds(), out);
    if (hasOptional) {
      WirePrimitives.writeBytes(optional(spec), out);
    }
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
    long graceNanos = readNumber(in, Long.MAX_VALUE);
    spec =
        spec.withType(
                (flags & JOB) != 0
                    ? new ClientType.Job(graceNanos, null, 0)
                    : new ClientType.Service(graceNanos))
            .withPreferences(
                IntervalPreferences.of(
                    (int) readNumber(in, Integer.MAX_VALUE),
                    (int) readNumber(in, Integer.MAX_VALUE),
                    (int) readNumber(in, ClientTraits.NAT_SECONDS_MAX)));
    try {
      if ((flags & OPTIONAL) != 0) {
        spec =
            withOptional(spec, OptionalFields.read(ByteBuffer.wrap(WirePrimitives.readBytes(in))));
      }
      SpecValidator.check(spec);
    } catch (IllegalArgumentException e) {
      throw new MalformedFrameException(String.valueOf(e.getMessage()));
    }
    return spec;
  }

  private static byte[] optional(ClientSpec spec) {
    ByteBuffer out = ByteBuffer.allocate(OPTIONAL_BYTES_MAX);
    Cron cron = spec.cron();
    if (cron != null) {
      OptionalFields.write(CRON, cron.expression().getBytes(StandardCharsets.UTF_8), out);
      OptionalFields.write(TIME_ZONE, cron.zone().getBytes(StandardCharsets.UTF_8), out);
    }
    OptionalFields.write(RUN_MAX, spec.runNanosMax(), out);
    OptionalFields.write(MACHINE, spec.machine().getBytes(StandardCharsets.UTF_8), out);
    OptionalFields.write(ADDRESS, spec.address().getBytes(StandardCharsets.UTF_8), out);
    return Arrays.copyOf(out.array(), out.position());
  }

  private static ClientSpec withOptional(ClientSpec spec, OptionalFields fields)
      throws MalformedFrameException {
    String cron = text(fields, CRON);
    ClientSpec placed = spec.withMachine(text(fields, MACHINE)).withAddress(text(fields, ADDRESS));
    if (!spec.isJob()) {
      return placed;
    }
    return placed.withRuns(
        cron.isEmpty() ? null : Cron.of(cron, text(fields, TIME_ZONE)),
        fields.number(RUN_MAX, ClientSpec.JOB_NANOS_MAX));
  }

  private static String text(OptionalFields fields, int tag) {
    return StandardCharsets.UTF_8.decode(fields.bytes(tag)).toString();
  }
}
