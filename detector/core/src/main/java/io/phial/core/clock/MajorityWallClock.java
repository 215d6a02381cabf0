package io.phial.core.clock;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The time of day for schedules, mutes and stored times. It is this node's wall clock, unless most
 * nodes agree on another. Otherwise one node that starts a day ahead would call each job late that
 * it takes over. If no time has a majority, as between two nodes, the clock counts that has run for
 * longest without a step. Times of day are Unix milliseconds.
 *
 * <p>{@link #millis} is thread-safe and takes no lock. Call the other methods on one thread.
 */
public final class MajorityWallClock {
  /** Two wall clocks that are no further apart than this agree. */
  public static final long APART_MILLIS_MAX = 5_000;

  /** After a longer wait for an answer, it is unclear when the other node read its clock. */
  private static final long ROUND_TRIP_NANOS_MAX = 2 * SECOND;

  /** Nodes that are gone must not outvote a clock that has been corrected since. */
  private static final long READING_NANOS_MAX = 600 * SECOND;

  /** A new reading that differs by less is noise, unless it is more than twice as exact. */
  private static final long NOISE_MILLIS = 1_000;

  /** A wall clock showed a time within {@code errorMillis} of an instant of the monotonic clock. */
  private record Reading(long epochMillis, long atNanos, long errorMillis, long steadySinceNanos) {
    long millis(long nowNanos) {
      return epochMillis + (nowNanos - atNanos) / MILLI;
    }
  }

  private final Map<String, Reading> readings = new HashMap<>();
  private volatile @Nullable Reading agreed;
  private Reading own;

  /** Takes this node's wall clock. */
  public MajorityWallClock(long ownMillis, long nowNanos) {
    own = new Reading(ownMillis, nowNanos, 0, nowNanos);
  }

  /** Returns the time of day, given that of this node's wall clock. */
  public long millis(long ownMillis, long nowNanos) {
    Reading others = agreed;
    return others != null && isApart(others, ownMillis, nowNanos)
        ? others.millis(nowNanos)
        : ownMillis;
  }

  private static boolean isApart(Reading reading, long millis, long nowNanos) {
    return Math.abs(reading.millis(nowNanos) - millis) > APART_MILLIS_MAX;
  }

  /** Returns for how long this node's wall clock has run without a step. */
  public long steadyMillis(long ownMillis, long nowNanos) {
    own =
        new Reading(
            ownMillis,
            nowNanos,
            0,
            isApart(own, ownMillis, nowNanos) ? nowNanos : own.steadySinceNanos);
    return (nowNanos - own.steadySinceNanos) / MILLI;
  }

  /**
   * Takes the wall clock and its {@link #steadyMillis} from another node's answer to a question.
   */
  public void onAnswer(
      String node, long epochMillis, long steadyMillis, long askedNanos, long nowNanos) {
    long errorNanos = (nowNanos - askedNanos) / 2;
    if (2 * errorNanos <= ROUND_TRIP_NANOS_MAX) {
      readings.put(
          node,
          new Reading(
              epochMillis,
              askedNanos + errorNanos,
              errorNanos / MILLI,
              nowNanos - steadyMillis * MILLI));
    }
  }

  /** Call once a second, and after each answer. */
  public void onTick(long ownMillis, long nowNanos) {
    steadyMillis(ownMillis, nowNanos);
    readings.values().removeIf(reading -> nowNanos - reading.atNanos > READING_NANOS_MAX);
    List<Reading> all = Stream.concat(Stream.of(own), readings.values().stream()).toList();
    Function<Reading, Long> votes =
        one -> all.stream().filter(it -> !isApart(it, one.millis(nowNanos), nowNanos)).count();
    Reading best =
        Collections.max(
            all,
            Comparator.comparing(votes).thenComparingLong(it -> nowNanos - it.steadySinceNanos));
    Reading before = agreed;
    if (readings.isEmpty()) {
      agreed = null;
    } else if (before == null
        || 2 * best.errorMillis < before.errorMillis
        || Math.abs(before.millis(nowNanos) - best.millis(nowNanos)) > NOISE_MILLIS) {
      agreed = best;
    }
  }
}
