package io.phial.core.memory;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The time of day for schedules, mutes and stored times. It is this node's wall clock, unless most
 * nodes agree on another. Otherwise one node that starts a day ahead would call each job late that
 * it takes over. Times of day are Unix milliseconds.
 *
 * <p>{@link #millis} is thread-safe and takes no lock. Call the other methods on one thread.
 */
public final class MajorityClock {
  /** Two wall clocks that are no further apart than this agree. */
  public static final long APART_MILLIS_MAX = 5_000;

  /** After a longer wait for an answer, it is unclear when the other node read its clock. */
  private static final long ROUND_TRIP_NANOS_MAX = 2 * SECOND;

  /** Nodes that are gone must not outvote a clock that has been corrected since. */
  private static final long READING_NANOS_MAX = 600 * SECOND;

  /** New readings that differ by less are noise, and must not look like a step of the clock. */
  private static final long NOISE_MILLIS = 1_000;

  /** Another node's wall clock showed a time at an instant of this node's monotonic clock. */
  private record Reading(long epochMillis, long atNanos) {
    long millis(long nowNanos) {
      return epochMillis + (nowNanos - atNanos) / MILLI;
    }
  }

  private final Map<String, Reading> readings = new HashMap<>();
  private volatile @Nullable Reading agreed;

  /** Returns the time of day, given that of this node's wall clock. */
  public long millis(long ownMillis, long nowNanos) {
    Reading others = agreed;
    long theirs = others == null ? ownMillis : others.millis(nowNanos);
    return Math.abs(theirs - ownMillis) > APART_MILLIS_MAX ? theirs : ownMillis;
  }

  /** Takes the wall clock from another node's answer to a question. */
  public void onAnswer(String node, long epochMillis, long askedNanos, long nowNanos) {
    if (nowNanos - askedNanos <= ROUND_TRIP_NANOS_MAX) {
      readings.put(node, new Reading(epochMillis, askedNanos + (nowNanos - askedNanos) / 2));
      onTick(nowNanos);
    }
  }

  /** Call once a second. */
  public void onTick(long nowNanos) {
    readings.values().removeIf(reading -> nowNanos - reading.atNanos > READING_NANOS_MAX);
    List<Long> times = readings.values().stream().map(it -> it.millis(nowNanos)).sorted().toList();
    long median = times.isEmpty() ? 0 : times.get(times.size() / 2);
    long votes = times.stream().filter(it -> Math.abs(it - median) <= APART_MILLIS_MAX).count();
    Reading before = agreed;
    if (2 * votes <= times.size() + 1) {
      agreed = null;
    } else if (before == null || Math.abs(before.millis(nowNanos) - median) > NOISE_MILLIS) {
      agreed = new Reading(median, nowNanos);
    }
  }
}
