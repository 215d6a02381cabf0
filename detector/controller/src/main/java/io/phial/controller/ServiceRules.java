package io.phial.controller;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.controller.Workload.Service;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns Deployments, StatefulSets and DaemonSets into groups. Not thread-safe. */
final class ServiceRules {
  /** A pod that has started may be unready this long. */
  private static final long UNREADY_MILLIS = 30_000;

  /** A crash stays a fault this long, so that its alert opens although the container is back. */
  private static final long CRASH_MILLIS = 35_000;

  private static final long EARLY_MILLIS = 60_000;

  /** This many unplanned outages within this time are a fault, however short each was. */
  private static final int OUTAGES_MIN = 3;

  private static final long OUTAGES_MILLIS = 600_000;

  /** That fault ends this long after the last of them began. */
  private static final long CALM_MILLIS = 120_000;

  /** The recent times at which a ready pod became unready and left its group below the minimum. */
  private static final class Outages {
    final ArrayDeque<Long> beganMillis = new ArrayDeque<>();
    Set<String> readyPods = Set.of();
    String cause = "";

    /** Takes the pods that nobody is deleting, and returns the fault or nothing. */
    String update(List<Pod> pods, int min, long nowMillis) {
      Set<String> before = readyPods;
      readyPods = pods.stream().filter(Pod::isReady).map(Pod::name).collect(Collectors.toSet());
      Optional<Pod> lost =
          pods.stream().filter(pod -> !pod.isReady() && before.contains(pod.name())).findFirst();
      if (lost.isPresent() && readyPods.size() < min && before.size() >= min) {
        beganMillis.add(nowMillis);
        cause = lost.get().trouble();
      }
      beganMillis.removeIf(atMillis -> nowMillis - atMillis > OUTAGES_MILLIS);
      return beganMillis.size() >= OUTAGES_MIN && nowMillis - beganMillis.getLast() < CALM_MILLIS
          ? "again and again: " + cause
          : "";
    }
  }

  /** By the key of a group's first workload. */
  private final Map<String, Outages> outages = new HashMap<>();

  /** Since when each workload has lacked pods, with none starting. */
  private final Map<String, Long> shortSinceMillis = new HashMap<>();

  /**
   * Returns the options of a group.
   *
   * @param services usually one; several if they share an annotation {@code phial.io/workload}
   * @param stored what the nodes have; empty if nothing
   */
  Map<String, String> options(
      List<Service> services, Cluster cluster, Map<String, String> stored, long nowMillis) {
    int min = 0;
    int ready = 0;
    long failing = 0;
    boolean isGiven = false;
    boolean hasSidecars = true;
    String fault = "";
    List<Pod> all = new ArrayList<>();
    for (Service service : services) {
      List<Pod> pods = cluster.podsOf(service).stream().filter(pod -> !pod.isOver()).toList();
      // Daemons stay on a machine that was drained and switched off, and start again with it.
      List<Pod> needed =
          pods.stream()
              .filter(
                  pod ->
                      isWell(pod, cluster, nowMillis)
                          || !isSwitchedOff(service, pod, cluster.machineOf(pod), nowMillis))
              .toList();
      all.addAll(needed);
      int replicas = service.replicas() - (pods.size() - needed.size());
      String given = service.name().annotations().values().get("min");
      isGiven |= given != null;
      min += given != null ? Integer.parseInt(given) : Math.max(1, replicas - service.spare());
      ready += (int) needed.stream().filter(Pod::isReady).count();
      hasSidecars &=
          service.isNamedByAgents()
              && !needed.isEmpty()
              && needed.stream().allMatch(Pod::hasSidecar);
      failing +=
          needed.stream()
              .filter(
                  pod ->
                      isLate(pod, service, nowMillis) || crash(List.of(pod), nowMillis).isPresent())
              .count();
      String late = lateness(service, needed, replicas, cluster, nowMillis);
      boolean mayBeLate = cluster.isSettled() || stored.containsKey("fault");
      List<Pod> watched =
          Stream.concat(needed.stream(), cluster.podsOf(service).stream().filter(Pod::isEvicted))
              .toList();
      fault = !fault.isEmpty() ? fault : crash(watched, nowMillis).orElse(mayBeLate ? late : "");
    }
    if (!isGiven) {
      // The minimum follows a scale-up only as pods arrive. One that never does is a fault.
      int before = Integer.parseInt(stored.getOrDefault("min", "1"));
      min = Math.min(min, Math.max(Math.max(1, before), ready));
    }
    String repeated =
        outages
            .computeIfAbsent(services.get(0).name().key(), first -> new Outages())
            .update(all, min, nowMillis);
    fault = fault.isEmpty() ? repeated : fault;
    Annotations annotations = services.get(0).name().annotations();
    Map<String, String> options = new TreeMap<>(annotations.notes());
    options.put("min", Integer.toString(min));
    options.put("live", hasSidecars ? "" : Integer.toString(ready));
    options.put("fault", Reconciler.line(fault));
    options.put("failing", fault.isEmpty() || failing == 0 ? "" : Long.toString(failing));
    // The controller names a cause sooner. This is for sidecars that never report.
    long waitMillis =
        (hasSidecars ? 0 : annotations.scheduleMillis())
            + annotations.startMillis()
            + UNREADY_MILLIS;
    options.put("replace-within", DurationText.exact((waitMillis / 1_000) * Nanos.SECOND));
    options.values().removeIf(String::isEmpty);
    return options;
  }

  /** Forgets the workloads that have none of these keys. */
  void retain(Set<String> keys) {
    shortSinceMillis.keySet().retainAll(keys);
    outages.keySet().retainAll(keys);
  }

  private static boolean isSwitchedOff(
      Service service, Pod pod, Cluster.Machine machine, long nowMillis) {
    // The nodes find a silent machine long before Kubernetes does.
    boolean isOn = machine.isReady() && !pod.isDark();
    boolean isOff =
        isOn
            ? nowMillis - machine.changedMillis() < service.name().annotations().startMillis()
            : machine.isCordoned();
    return isOff && service.name().key().startsWith("DaemonSet ");
  }

  private static boolean isWell(Pod pod, Cluster cluster, long nowMillis) {
    return pod.isReady()
        && cluster.machineOf(pod).isReady()
        && crash(List.of(pod), nowMillis).isEmpty();
  }

  private static Optional<String> crash(List<Pod> pods, long nowMillis) {
    return pods.stream()
        .flatMap(pod -> Optional.ofNullable(pod.crash()).stream())
        .filter(crash -> nowMillis - crash.atMillis() < CRASH_MILLIS)
        .filter(crash -> crash.isKilled() || crash.ranMillis() > EARLY_MILLIS || crash.isRepeated())
        .max(Comparator.comparingLong(Pod.Crash::atMillis))
        .map(Pod.Crash::text);
  }

  /** Says what has taken too long, or nothing. */
  private String lateness(
      Service service, List<Pod> pods, int replicas, Cluster cluster, long nowMillis) {
    Annotations annotations = service.name().annotations();
    List<Pod> unready =
        pods.stream()
            .filter(pod -> !pod.isReady())
            .sorted(Comparator.comparing(Pod::name))
            .toList();
    List<Pod> late = unready.stream().filter(pod -> isLate(pod, service, nowMillis)).toList();
    String key = service.name().key();
    // A successor may have to wait for a pod that is still stopping.
    boolean isStopping =
        cluster.podsOf(service).stream().anyMatch(pod -> pod.goneByMillis() > nowMillis);
    if (pods.size() >= replicas || !unready.isEmpty() || isStopping) {
      shortSinceMillis.remove(key);
    } else {
      shortSinceMillis.putIfAbsent(key, nowMillis);
    }
    boolean isShort =
        nowMillis - shortSinceMillis.getOrDefault(key, nowMillis) > annotations.startMillis();
    String stuck = service.isStuck() ? "; its rollout is stuck" : "";
    if (!late.isEmpty()) {
      Pod pod = late.get(0);
      String cause =
          cluster.machineOf(pod).isReady()
              ? pod.trouble()
              : "not ready: machine " + pod.machine() + " of pod " + pod.name();
      return cause + (late.size() > 1 ? "; " + late.size() + " pods are not ready" : "") + stuck;
    } else if (isShort || service.isStuck()) {
      String cause = service.refusal().isEmpty() ? "" : ": " + service.refusal();
      return "missing pods: it has " + pods.size() + " and wants " + replicas + stuck + cause;
    }
    return "";
  }

  private static boolean isLate(Pod pod, Service service, long nowMillis) {
    if (pod.isReady() || service.isStuck()) {
      return !pod.isReady();
    }
    // A pod that keeps crashing needs no more time to start.
    Pod.Crash crash = pod.crash();
    boolean isLooping = crash != null && (crash.isKilled() || crash.isRepeated());
    return (isLooping || nowMillis > pod.startDueMillis(service.name().annotations()))
        && nowMillis - pod.readyChangedMillis() > UNREADY_MILLIS;
  }
}
