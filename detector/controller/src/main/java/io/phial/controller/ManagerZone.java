package io.phial.controller;

import io.phial.common.LruMap;
import io.phial.controller.Workload.CronJob;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The time zone of kube-controller-manager, which a CronJob without a zone follows. The API does
 * not tell it. So every zone is possible until a run of any such CronJob rules it out, and a run is
 * due only once it is due in all that remain. Not thread-safe.
 */
final class ManagerZone {
  /** Zones that agree between these instants count as one. Earlier runs prove nothing. */
  private static final Instant FIRST = Instant.parse("2025-01-01T00:00:00Z");

  private static final Instant LAST = Instant.parse("2050-01-01T00:00:00Z");

  /** UTC comes first, then the others by their distance from it. */
  private static final List<ZoneRules> ALL = distinctZones();

  private record Question(CronJobSchedule schedule, long afterMillis) {}

  private final Map<Question, Long> answers = new LruMap<>(50_000);
  private Map<String, CronJob> seen = Map.of();
  private List<ZoneRules> possible = ALL;

  private static List<ZoneRules> distinctZones() {
    Map<List<Object>, ZoneRules> byChanges = new LinkedHashMap<>();
    Stream.concat(Stream.of("UTC"), ZoneId.getAvailableZoneIds().stream().sorted())
        .filter(name -> !name.startsWith("SystemV/"))
        .map(name -> ZoneId.of(name).getRules())
        .sorted(Comparator.comparingInt(zone -> Math.abs(zone.getOffset(FIRST).getTotalSeconds())))
        .forEach(zone -> {
          List<Object> changes = new ArrayList<>(List.of(zone.getOffset(FIRST)));
          Stream.iterate(
                  zone.nextTransition(FIRST),
                  Objects::nonNull,
                  change -> zone.nextTransition(change.getInstant()))
              .takeWhile(change -> change.getInstant().isBefore(LAST))
              .forEach(changes::add);
          byChanges.putIfAbsent(changes, zone);
        });
    return List.copyOf(byChanges.values());
  }

  /** Learns from the new runs of all CronJobs of the cluster, watched or not. */
  void learn(List<CronJob> jobs) {
    jobs.stream()
        .filter(job -> job.schedule().isInManagerZone() && hasNewRunOfItsSchedule(job))
        .sorted(Comparator.comparingLong(CronJob::scheduledMillis))
        .forEach(this::narrow);
    seen = HashMap.newHashMap(jobs.size());
    jobs.forEach(job -> seen.put(job.name().key(), job));
  }

  /** A run from before an edit may belong to another schedule, and would suggest a wrong zone. */
  private boolean hasNewRunOfItsSchedule(CronJob job) {
    CronJob before = seen.get(job.name().key());
    boolean isNew = before == null || job.scheduledMillis() > before.scheduledMillis();
    boolean isUnedited =
        job.generation() <= 1 || (before != null && job.generation() == before.generation());
    return isNew && isUnedited && job.scheduledMillis() > FIRST.toEpochMilli();
  }

  private void narrow(CronJob job) {
    List<ZoneRules> left = fitting(possible, job);
    if (left.isEmpty()) {
      // The manager has moved to another zone.
      left = fitting(ALL, job);
    }
    if (!left.isEmpty() && !left.equals(possible)) {
      possible = left;
      answers.clear();
    }
  }

  private static List<ZoneRules> fitting(List<ZoneRules> zones, CronJob job) {
    long runMillis = job.scheduledMillis();
    try {
      return zones.stream()
          .filter(zone ->
              job.schedule().nextMillis(runMillis - 1, zone) == runMillis
                  || hasJustChanged(zone, Instant.ofEpochMilli(runMillis)))
          .toList();
    } catch (IllegalArgumentException unreadable) {
      return zones;
    }
  }

  /** After a clock has changed at midnight or by half an hour, Kubernetes may add a stray run. */
  private static boolean hasJustChanged(ZoneRules zone, Instant time) {
    return !zone.getOffset(time).equals(zone.getOffset(time.minus(Duration.ofDays(1))));
  }

  /** Returns the time by which a schedule has had a run after the given time, whatever the zone. */
  long nextMillis(CronJobSchedule schedule, long afterMillis) {
    return answers.computeIfAbsent(
        new Question(schedule, afterMillis),
        _ ->
            possible.stream()
                .mapToLong(zone -> schedule.nextMillis(afterMillis, zone))
                .max()
                .orElseThrow());
  }

  /** Names the likeliest zone by its offset at a time, such as {@code UTC+01:00} or {@code UTC}. */
  String name(long atMillis) {
    ZoneOffset offset = possible.getFirst().getOffset(Instant.ofEpochMilli(atMillis));
    return ZoneId.ofOffset("UTC", offset).getId();
  }

  /** Returns whether {@link #name} may have returned this. */
  static boolean isName(String zone) {
    return zone.matches("UTC([+-].*)?");
  }
}
