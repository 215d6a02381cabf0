package io.phial.core.record;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.WirePrimitives.readNumber;
import static io.phial.common.WirePrimitives.writeNumber;

import io.phial.Verdict;
import io.phial.common.MalformedFrameException;
import io.phial.common.WirePrimitives;
import io.phial.core.clock.MajorityWallClock;
import io.phial.core.placement.Slots;
import io.phial.core.spec.ClientSpec;
import io.phial.phi.model.PhiModel;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What the plain beats of a running service have added to its {@link ServiceState}. The timings of
 * a slot are saved together, and may be lost. {@link ClientRecord} explains the other parts.
 *
 * @param idHash see {@link Slots#hash64}
 * @param version that which a state would have had
 * @param isUnheard whether its owner could not tell that it is alive
 */
@SuppressWarnings("ArrayRecordComponent") // Nobody changes or compares an estimator.
public record ServiceTiming(
    long idHash,
    long version,
    int session,
    int sequence,
    long lastSeenEpochMillis,
    long quietUntilEpochMillis,
    long silenceMillis,
    long unwatchedEpochMillis,
    long waitedMillis,
    boolean isExcused,
    boolean isUnheard,
    byte[] estimator) {
  private static final int BYTES_MAX = 82 + PhiModel.EXPORT_BYTES_MAX;

  /** Returns the timing that a record has. */
  public static ServiceTiming of(ClientRecord record, long version) {
    return new ServiceTiming(
        Slots.hash64(record.spec().id()),
        version,
        record.spec().session(),
        record.sequence(),
        record.lastSeenEpochMillis(),
        record.quietUntilEpochMillis(),
        record.silenceMillis(),
        record.unwatchedEpochMillis(),
        record.waitedMillis(),
        record.isExcused(),
        record.verdict() == Verdict.UNKNOWN,
        record.estimator());
  }

  /**
   * Moves an announced silence along with a wall clock that has stepped forward since. Its version
   * tells when it was announced by the logical clock, which has not stepped.
   *
   * @param offsetMillis how far the wall clock is ahead of the logical one now
   */
  public ServiceTiming afterClockStep(long offsetMillis) {
    long stepMillis =
        stepMillis(lastSeenEpochMillis - ServiceState.clockOf(version) / 1_000, offsetMillis);
    if (quietUntilEpochMillis == 0 || stepMillis == 0) {
      return this;
    }
    return new ServiceTiming(
        idHash,
        version,
        session,
        sequence,
        lastSeenEpochMillis + stepMillis,
        quietUntilEpochMillis + stepMillis,
        silenceMillis,
        unwatchedEpochMillis,
        waitedMillis,
        isExcused,
        isUnheard,
        estimator);
  }

  private static long stepMillis(long offsetBeforeMillis, long offsetMillis) {
    long grownMillis = offsetMillis - offsetBeforeMillis;
    return grownMillis > MajorityWallClock.APART_MILLIS_MAX ? grownMillis : 0;
  }

  /**
   * Returns the one with the later beat, then with the longer silence, and otherwise the second.
   */
  public static ServiceTiming merge(ServiceTiming one, ServiceTiming other) {
    long lead = ServiceState.clockOf(one.version) - ServiceState.clockOf(other.version);
    return lead > 0 || (lead == 0 && one.silenceMillis > other.silenceMillis) ? one : other;
  }

  /** Returns the record of a running service with this timing. */
  public ClientRecord applyTo(ClientRecord state) {
    ClientSpec spec = state.spec();
    // A client moves on to its next session with a plain beat.
    boolean hasSession = session == spec.session() || session == Slots.sessionAfter(spec.session());
    Verdict ifAlive = isUnheard ? Verdict.UNKNOWN : Verdict.ALIVE;
    return new ClientRecord(
        hasSession ? spec.withSession(session, spec.intervalNanos()) : spec,
        state.home(),
        state.isPublishedAlive() ? ifAlive : state.verdict(),
        lastSeenEpochMillis,
        estimator,
        quietUntilEpochMillis,
        hasSession ? sequence : state.sequence(),
        state.last(),
        state.statedEpochMillis(),
        silenceMillis,
        isExcused,
        state.neverAnswered(),
        0,
        -1,
        unwatchedEpochMillis,
        ClientRecord.NO_LOG,
        state.checks(),
        waitedMillis);
  }

  /**
   * Encodes the timings of a slot, each with its parts in their order.
   *
   * @param offsetMillis how far the wall clock is ahead of the logical one
   */
  public static byte[] encode(List<ServiceTiming> timings, long offsetMillis) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES + timings.size() * BYTES_MAX);
    out.putLong(offsetMillis);
    for (ServiceTiming one : timings) {
      out.putLong(one.idHash).putLong(one.version).putInt(one.session).putChar((char) one.sequence);
      writeNumber(Math.max(0, one.lastSeenEpochMillis), out);
      writeNumber(one.quietUntilEpochMillis, out);
      writeNumber(one.silenceMillis, out);
      writeNumber(one.unwatchedEpochMillis, out);
      writeNumber(one.waitedMillis, out);
      out.put((byte) (one.isExcused ? 1 : 0)).put((byte) (one.isUnheard ? 1 : 0));
      WirePrimitives.writeBytes(one.estimator, out);
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /**
   * Decodes the timings of a slot. If they are malformed, they count as lost.
   *
   * @param offsetMillis as for {@link #encode}, or null if the logical clock may have stood still
   *     since. Otherwise it never falls behind, so a larger offset shows that the wall clock has
   *     stepped forward, and the times move with it.
   */
  public static List<ServiceTiming> decode(byte[] bytes, @Nullable Long offsetMillis) {
    List<ServiceTiming> timings = new ArrayList<>();
    try {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      long writtenMillis = in.getLong();
      long stepMillis = offsetMillis == null ? 0 : stepMillis(writtenMillis, offsetMillis);
      LongUnaryOperator moved = millis -> millis == 0 ? 0 : Math.max(0, millis + stepMillis);
      while (in.hasRemaining()) {
        timings.add(
            new ServiceTiming(
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getChar(),
                moved.applyAsLong(readNumber(in, Long.MAX_VALUE)),
                moved.applyAsLong(readNumber(in, Long.MAX_VALUE)),
                readNumber(in, Long.MAX_VALUE / 16 / MILLI),
                readNumber(in, Long.MAX_VALUE),
                readNumber(in, Long.MAX_VALUE / 16 / MILLI),
                in.get() != 0,
                in.get() != 0,
                WirePrimitives.readBytes(in)));
      }
      return List.copyOf(timings);
    } catch (BufferUnderflowException | MalformedFrameException e) {
      return List.of();
    }
  }
}
