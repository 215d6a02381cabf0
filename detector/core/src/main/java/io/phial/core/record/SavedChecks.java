package io.phial.core.record;

import static io.phial.common.WirePrimitives.readNumber;
import static io.phial.common.WirePrimitives.writeNumber;

import io.phial.common.MalformedFrameException;
import io.phial.common.Nanos;
import io.phial.common.WirePrimitives;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.CheckResults;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the state of a service keeps of its checks, while one has failed lately. Times are Unix
 * milliseconds. Immutable.
 *
 * @param atMillis when the latest of the results began
 * @param failingSinceMillis when the first of the present failures in a row began
 * @param gapMillis how much earlier they may have begun, because results were missing or late
 * @param unflushedMillis when the failed checks began that the history does not have yet. They
 *     count against the availability all the same.
 */
public record SavedChecks(
    CheckResults results,
    long atMillis,
    long failingSinceMillis,
    long gapMillis,
    boolean keepsFailing,
    List<Long> unflushedMillis) {
  /** A longer cause is cut. */
  public static final int CAUSE_CHARS_MAX = 200;

  /** The history gets one row for this many failed checks. */
  public static final int UNFLUSHED_MAX = 64;

  /** It gets fewer once the first of them is this old, so no row covers a longer time. */
  public static final long UNFLUSHED_MILLIS_MAX = Nanos.HOUR / Nanos.MILLI;

  static final int BYTES_MAX = 74 + 3 * CAUSE_CHARS_MAX + 10 * UNFLUSHED_MAX;

  /**
   * Shorter checks are added up to this length, which bounds the rows that one client can cause.
   */
  public static final int LENGTH_MILLIS_MIN = 100;

  /** Returns for how long each unflushed failure counts. */
  public int lengthMillis() {
    return Math.max(LENGTH_MILLIS_MIN, results.periodMillis());
  }

  /** Encodes the parts in their order. Null takes no bytes. */
  static byte[] encode(@Nullable SavedChecks checks) {
    if (checks == null) {
      return ClientRecord.NO_LOG;
    }
    ByteBuffer out = ByteBuffer.allocate(BYTES_MAX);
    writeNumber(checks.results.count(), out);
    writeNumber(checks.results.periodMillis(), out.putLong(checks.results.failed()));
    WirePrimitives.writeString(checks.results.cause(), out);
    out.putLong(checks.atMillis).putLong(checks.failingSinceMillis);
    writeNumber(checks.gapMillis, out);
    out.put((byte) (checks.keepsFailing ? 1 : 0));
    checks.unflushedMillis.forEach(millis -> writeNumber(Math.max(0, millis), out));
    return Arrays.copyOf(out.array(), out.position());
  }

  static @Nullable SavedChecks read(ByteBuffer in) throws MalformedFrameException {
    if (!in.hasRemaining()) {
      return null;
    }
    var results =
        new CheckResults(
            readNumber(in, Long.MAX_VALUE),
            in.getLong(),
            (int) readNumber(in, BeatCodec.SILENCE_MILLIS_MAX),
            WirePrimitives.readString(in));
    long atMillis = in.getLong();
    long failingSinceMillis = in.getLong();
    long gapMillis = readNumber(in, Long.MAX_VALUE / Nanos.MILLI);
    boolean keepsFailing = in.get() != 0;
    List<Long> unflushed = new ArrayList<>();
    while (in.hasRemaining()) {
      unflushed.add(readNumber(in, Long.MAX_VALUE));
    }
    LastVerdictCodec.atMost("failed checks", unflushed.size(), UNFLUSHED_MAX);
    return new SavedChecks(
        results, atMillis, failingSinceMillis, gapMillis, keepsFailing, unflushed);
  }
}
