package io.phial.core.registry;

import static io.phial.core.wire.WirePrimitives.readByte;
import static io.phial.core.wire.WirePrimitives.readNumber;
import static io.phial.core.wire.WirePrimitives.readString;
import static io.phial.core.wire.WirePrimitives.writeNumber;
import static io.phial.core.wire.WirePrimitives.writeString;

import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.MalformedFrameException;
import java.nio.ByteBuffer;

/**
 * Encodes a {@link ClientSpec} inside records and reports. Stateless and thread-safe.
 *
 * <p>Layout: id, zone, flags (1 = anonymous, 2 = has a connection), profile name, session,
 * incarnation, interval, grace, and the three numbers of the interval preferences. Numbers are
 * varints.
 */
public final class ClientSpecCodec {
  /** Maximum size of an encoded spec. */
  public static final int BYTES_MAX =
      64 + ClientTraits.PROFILE_CHARS_MAX + ClientIds.LENGTH_MAX + ClientSpec.ZONE_CHARS_MAX;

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
}
