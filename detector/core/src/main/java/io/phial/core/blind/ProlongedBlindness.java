package io.phial.core.blind;

import io.phial.common.FairShares;
import io.phial.common.Nanos;
import io.phial.protocol.ClientIds;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cause that has kept a shard from judging for {@link BlindPeriods#ALERT_AFTER_NANOS}. It needs
 * an alert.
 *
 * @param cause why the shard cannot tell
 * @param postponed how many verdicts have waited that long, mainly for this cause
 * @param isOngoing whether the cause itself has lasted that long, and its period is not over
 * @param beganAgoMillis of a cause that has lasted that long; otherwise, of the wait of a verdict
 * @param endedAgoMillis 0 unless such a cause has ended, and clients still get time to come back
 * @param overdue some of the postponed clients, the latest last
 */
public record ProlongedBlindness(
    BlindCause cause,
    int postponed,
    boolean isOngoing,
    long beganAgoMillis,
    long endedAgoMillis,
    List<Overdue> overdue) {
  /** Some causes are recorded only once a second while they go on. */
  private static final long ENDED_NANOS_MIN = 2 * Nanos.SECOND;

  /** An alert names at most so many overdue clients. */
  public static final int NAMED_MAX = 20;

  /** A postponed client, and how long ago its wait became too long. */
  public record Overdue(String id, long agoMillis) {}

  /** Keeps the latest few clients, and lets no tenant push out those of another. */
  public ProlongedBlindness {
    Set<String> ids = new HashSet<>();
    List<Overdue> latestLast =
        overdue.stream()
            .filter(one -> ids.add(one.id))
            .sorted(Comparator.comparingLong(Overdue::agoMillis).reversed())
            .toList();
    overdue = FairShares.keep(latestLast, one -> ClientIds.tenant(one.id), NAMED_MAX);
  }

  /** Takes the times from a long period. Without one, several short ones have added up. */
  public static ProlongedBlindness of(
      BlindCause cause,
      int postponed,
      List<Overdue> overdue,
      boolean isOngoing,
      @Nullable BlindPeriod period,
      long nowNanos) {
    long waitedNanos = cause == BlindCause.CLOCK_JUMP ? 0 : BlindPeriods.ALERT_AFTER_NANOS;
    long beganNanos = period == null ? waitedNanos : nowNanos - period.fromNanos();
    long endedNanos = period == null ? 0 : nowNanos - period.causeEndNanos();
    return new ProlongedBlindness(
        cause,
        postponed,
        isOngoing,
        beganNanos / Nanos.MILLI,
        endedNanos < ENDED_NANOS_MIN ? 0 : endedNanos / Nanos.MILLI,
        overdue);
  }

  /** Joins what several shards say, so that each cause appears once. */
  public static List<ProlongedBlindness> sum(List<ProlongedBlindness> parts) {
    Map<BlindCause, ProlongedBlindness> byCause = new EnumMap<>(BlindCause.class);
    parts.forEach(one -> byCause.merge(one.cause, one, ProlongedBlindness::plus));
    return List.copyOf(byCause.values());
  }

  private ProlongedBlindness plus(ProlongedBlindness other) {
    return new ProlongedBlindness(
        cause,
        postponed + other.postponed,
        isOngoing || other.isOngoing,
        Math.max(beganAgoMillis, other.beganAgoMillis),
        Math.min(endedAgoMillis, other.endedAgoMillis),
        Stream.concat(overdue.stream(), other.overdue.stream()).toList());
  }
}
