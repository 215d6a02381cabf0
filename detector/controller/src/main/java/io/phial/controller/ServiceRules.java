package io.phial.controller;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.controller.Workload.Service;
import io.phial.core.alert.AlertTable;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns Deployments, StatefulSets and DaemonSets into groups. What a group lacks has one of three
 * causes: a planned change, which is silent; a lost machine, whose alert covers it; or a fault of
 * its own. Not thread-safe.
 */
final class ServiceRules {
  /** A pod that has started may be unready this long. */
  private static final long UNREADY_MILLIS = 30_000;

  /** A crash stays a fault this long, so that its alert opens although the container is back. */
  private static final long CRASH_MILLIS = 35_000;

  private static final long EJECTION_MILLIS = 10_000;
  private static final long HUNG_MILLIS = 5_000;
  private static final long UNRELIABLE_MILLIS = 10_000;

  /** A little less than the nodes wait before they tell of a group below its minimum. */
  private static final long DOWN_MILLIS = 10_000;

  /** A machine that is back needs this long to report what has become of its pods. */
  private static final long RETURN_MILLIS = 15_000;

  /** A program may still give up this long after its machine is back on the network. */
  private static final long RECONNECT_MILLIS = 5_000;

  private static final long EARLY_MILLIS = 60_000;
  private static final long REPLACE_MILLIS_MAX = Nanos.DAY / Nanos.MILLI;

  /** Repeated outages are over once they no longer come often enough. */
  private static final long CALM_MILLIS = AlertTable.OUTAGES_MILLIS / (AlertTable.OUTAGES_MIN - 1);

  /** Tells whether something happens again and again. */
  private static final class Repeats {
    final ArrayDeque<Long> atMillis = new ArrayDeque<>();
    final Set<String> pods = new HashSet<>();
    String fault = "";

    void add(Pod pod, boolean isKnown, long nowMillis) {
      atMillis.add(nowMillis);
      pods.add(pod.name());
      if (isKnown || atMillis.size() >= AlertTable.OUTAGES_MIN || !fault.isEmpty()) {
        fault = AlertTable.AGAIN + pod.trouble();
      }
    }

    /**
     * Ends the fault once it has stopped recurring, or its pods are gone. Returns whether nothing
     * is left.
     */
    boolean expire(Set<String> present, long nowMillis) {
      atMillis.removeIf(millis -> nowMillis - millis > AlertTable.OUTAGES_MILLIS);
      pods.retainAll(present);
      if (pods.isEmpty() || atMillis.isEmpty() || nowMillis - atMillis.getLast() >= CALM_MILLIS) {
        fault = "";
      }
      return atMillis.isEmpty();
    }
  }

  /** The outages of one group, above all the times at which its ready pods became unready. */
  private static final class OutageHistory {
    /** Those that took the group below its minimum. */
    final Repeats ofGroup = new Repeats();

    final Map<String, Repeats> byPod = new TreeMap<>();
    Set<String> readyPods = Set.of();

    /** The default minimum as far as pods have arrived, with the daemons that are switched off. */
    int reachedMin;

    boolean isNew;

    /** Continues the repeated outages that an earlier controller has reported. */
    static OutageHistory of(Map<String, String> stored, List<Pod> pods, long nowMillis) {
      OutageHistory history = new OutageHistory();
      String fault = stored.getOrDefault("fault", "");
      List<String> words = List.of(fault.split("[ :;]", -1));
      for (Pod pod : fault.startsWith(AlertTable.AGAIN) ? pods : List.<Pod>of()) {
        if (words.contains(pod.name())) {
          Repeats repeats =
              stored.containsKey("critical")
                  ? history.ofGroup
                  : history.byPod.computeIfAbsent(pod.name(), first -> new Repeats());
          repeats.add(pod, false, nowMillis);
          repeats.fault = fault;
        }
      }
      return history;
    }

    /** Takes the pods that nobody is deleting, and returns the fault or nothing. */
    String update(List<Pod> pods, int min, long nowMillis) {
      Set<String> before = readyPods;
      readyPods = pods.stream().filter(Pod::isReady).map(Pod::name).collect(Collectors.toSet());
      // The successor of a pod may have its name.
      List<Pod> lost =
          pods.stream()
              .filter(pod -> !pod.isReady() && pod.wasReady() && before.contains(pod.name()))
              .toList();
      Set<String> present = pods.stream().map(Pod::name).collect(Collectors.toSet());
      ofGroup.expire(present, nowMillis);
      byPod.values().removeIf(own -> own.expire(present, nowMillis));
      boolean isRepeated = false;
      for (Pod pod : lost) {
        Repeats own = byPod.computeIfAbsent(pod.name(), first -> new Repeats());
        own.add(pod, false, nowMillis);
        isRepeated |= !own.fault.isEmpty();
      }
      if (!lost.isEmpty() && readyPods.size() < min && (isRepeated || before.size() >= min)) {
        ofGroup.add(lost.get(0), isRepeated, nowMillis);
      }
      return byPod.values().stream()
          .map(own -> own.fault)
          .reduce(ofGroup.fault, ServiceRules::first);
    }
  }

  /**
   * A summary of the pods of one workload.
   *
   * @param replicas how many it should have
   * @param pods those that it has and needs
   * @param own those of them whose state no lost machine explains
   * @param machine the first machine on which it has lost a pod, or empty
   * @param crash the latest recent one, or empty
   * @param late what has taken too long, or empty
   */
  private record PodSummary(
      int replicas, List<Pod> pods, List<Pod> own, String machine, String crash, String late) {}

  private record Report(String reason, long sinceMillis) {}

  private record Unreliable(Set<String> ids, long atMillis) {}

  /** By the key of a group's first workload. See {@link #needsUnreliablePods}. */
  private final Map<String, Unreliable> unreliable = new HashMap<>();

  /** By the key of a group's first workload. */
  private final Map<String, OutageHistory> histories = new HashMap<>();

  /** Since when each ready pod has been DEAD. */
  private Map<List<String>, Long> deadSinceMillis = Map.of();

  /** What the sidecar of each DEAD pod has reported, ready or not. */
  private Map<List<String>, Report> reports = Map.of();

  /** The pods whose sidecars say nothing about their programs. */
  private Set<List<String>> unwatched = Set.of();

  /** The pods whose sidecars are DEAD without having said why. */
  private Set<List<String>> silent = Set.of();

  /** The groups under which the sidecars of Jobs beat. */
  private Set<String> groupsOfJobs = Set.of();

  /** Since when each workload has lacked pods, with none starting. */
  private final Map<String, Long> shortSinceMillis = new HashMap<>();

  /**
   * Returns the options of a group.
   *
   * @param services usually one; several if they share an annotation {@code phial.io/workload}
   * @param namesakes the workloads of other kinds whose sidecars beat under the same name
   * @param stored what the nodes have; empty if nothing
   */
  Map<String, String> options(
      String id,
      List<Service> services,
      List<Service> namesakes,
      KubernetesSnapshot cluster,
      Map<String, String> stored,
      long nowMillis) {
    int min = 0;
    int fullMin = 0;
    int wanted = 0;
    long failing = 0;
    long coming = 0;
    boolean isGiven = false;
    boolean isLate = false;
    String fault = "";
    String machine = "";
    String machineBefore = stored.getOrDefault("machine", "");
    List<Pod> all = new ArrayList<>();
    List<Pod> own = new ArrayList<>();
    for (Service service : services) {
      PodSummary summary = count(service, cluster, stored.getOrDefault("machine", ""), nowMillis);
      all.addAll(summary.pods);
      own.addAll(summary.own);
      cluster.podsOf(service).stream().filter(Pod::isEvicted).forEach(own::add);
      wanted += summary.replicas;
      String given = service.name().annotations().values().get("min");
      isGiven |= given != null;
      min +=
          given != null ? Integer.parseInt(given) : Math.max(1, summary.replicas - service.spare());
      fullMin += Math.max(1, service.replicas() - service.spare());
      failing += failing(service, summary, nowMillis);
      coming += coming(service, summary, cluster, nowMillis);
      String late = (cluster.isSettled() || stored.containsKey("fault")) ? summary.late : "";
      isLate |= !late.isEmpty();
      machineBefore = summary.late.isEmpty() ? machineBefore : "";
      fault = first(fault, first(summary.crash, late));
      fault = first(fault, stored.containsKey("fault") ? furtherCrash(summary, nowMillis) : "");
      machine = first(machine, summary.machine);
    }
    int ready = ready(all);
    OutageHistory history =
        histories.computeIfAbsent(
            services.get(0).name().key(), key -> OutageHistory.of(stored, own, nowMillis));
    if (!isGiven) {
      // The minimum follows a scale-up only as pods arrive. One that never does is a fault.
      int before = Math.max(history.reachedMin, Integer.parseInt(stored.getOrDefault("min", "1")));
      // A workload that has never had its pods gets no such allowance, once they are late.
      history.isNew = (history.isNew || stored.isEmpty()) && ready < fullMin;
      history.reachedMin =
          (history.isNew && isLate) ? fullMin : Math.min(fullMin, Math.max(before, ready));
      min = Math.min(min, history.reachedMin);
    }
    fault = withEjection(first(fault, history.update(own, min, nowMillis)), own, nowMillis);
    fault = first(fault, (ready < min && machine.isEmpty()) ? lastingCrash(own, nowMillis) : "");
    // The machine stays the cause while other pods take the places of those that it ran.
    machine = first(machine, (ready < wanted && fault.isEmpty()) ? machineBefore : "");
    boolean isDown = isLate && ready + coming < min;
    Unreliable known = unreliable.get(services.get(0).name().key());
    Set<String> sick = known == null ? Set.of() : known.ids;
    long working =
        all.stream()
            .filter(pod -> pod.isReady() && !deadSinceMillis.containsKey(keyOf(pod)))
            .filter(pod -> !(pod.hasSidecar() && silent.contains(keyOf(pod))))
            .filter(pod -> sick.isEmpty() || !sick.contains(id + "/" + PodIds.name(id, pod.name())))
            .count();
    boolean isPlain = id.equals(services.get(0).name().id());
    if (!isPlain && working + coming < min) {
      // The nodes may take its sidecars for those of its namesake.
      Optional<Pod> hung = deadFor(HUNG_MILLIS, own.stream(), nowMillis);
      fault = first(fault, hung.map(this::failedChecks).orElse(""));
      isDown |= hung.isPresent();
    }
    boolean hasSidecars = hasSidecars(services, namesakes, isPlain, cluster);
    // A sidecar's check may pass in a pod that gets no traffic, as when its kubelet has stopped.
    boolean isShort = working < min && !(first(fault, machine).isEmpty() && sick.isEmpty());
    Annotations annotations = services.get(0).name().annotations();
    Map<String, String> options = new TreeMap<>(annotations.notes());
    options.put("min", Integer.toString(min));
    options.put("live", (hasSidecars && !isShort) ? "" : Long.toString(working));
    options.put("fault", Reconciler.line(fault));
    options.put("failing", (fault.isEmpty() || failing == 0) ? "" : Long.toString(failing));
    options.put("critical", (isDown || !history.ofGroup.fault.isEmpty()) ? "true" : "");
    options.put("machine", machine);
    options.put(
        "ready", first(readyForEjection(all, namesakes, cluster), hasSidecars ? "" + ready : ""));
    options.put("unready", unreadyTags(services, cluster, nowMillis));
    long waitMillis = replaceMillis(services.get(0), ready, min, wanted);
    options.put("replace-within", DurationText.exact((waitMillis / 1_000) * Nanos.SECOND));
    options.values().removeIf(String::isEmpty);
    return options;
  }

  /**
   * Returns whether it is time to ask which pods keep failing. The nodes match those with the
   * unready ones by two short lists, so in a larger group the controller must do that.
   */
  boolean needsUnreliablePods(Workload first, Map<String, String> stored, long nowMillis) {
    int unready = stored.getOrDefault("unready", "").split(",", -1).length;
    int ready = Integer.parseInt(stored.getOrDefault("ready", "0"));
    if (!stored.containsKey("unready") || ready == 0 || ready + unready <= PodIds.TAGS_MAX) {
      unreliable.remove(first.name().key());
      return false;
    }
    Unreliable known = unreliable.get(first.name().key());
    return known == null || Math.abs(nowMillis - known.atMillis) >= UNRELIABLE_MILLIS;
  }

  void onUnreliablePods(Workload first, Set<String> ids, long nowMillis) {
    unreliable.put(first.name().key(), new Unreliable(ids, nowMillis));
  }

  private static String unreadyTags(
      List<Service> services, KubernetesSnapshot cluster, long nowMillis) {
    String group = services.get(0).name().id();
    return services.stream()
        .flatMap(service -> cluster.podsOf(service).stream())
        .filter(pod -> pod.hasSidecar() && (!pod.isReady() || pod.isOver()))
        // Evicted pods stay for days, and the nodes cannot match a list that is full.
        .filter(pod -> !pod.isEvicted() || crash(List.of(pod), nowMillis).isPresent())
        .sorted(Comparator.comparing(Pod::isOver).thenComparing(Pod::name))
        .limit(PodIds.TAGS_MAX)
        .map(pod -> PodIds.tag(PodIds.name(group, pod.name())))
        .collect(Collectors.joining(","));
  }

  private static long failing(Service service, PodSummary summary, long nowMillis) {
    return summary.own.stream()
        .filter(
            pod -> isLate(pod, service, nowMillis) || crash(List.of(pod), nowMillis).isPresent())
        .count();
  }

  /**
   * Counts the pods that are starting in time, or that will when their predecessors have stopped.
   */
  private static long coming(
      Service service, PodSummary summary, KubernetesSnapshot cluster, long nowMillis) {
    long starting =
        summary.own.stream()
            .filter(pod -> !pod.isReady() && !isLate(pod, service, nowMillis))
            .count();
    long stopping =
        cluster.podsOf(service).stream().filter(pod -> pod.goneByMillis() > nowMillis).count();
    return starting + Math.max(0, Math.min(summary.replicas - summary.pods.size(), stopping));
  }

  /** A crash may be too early to open an alert, but its pod has not recovered either. */
  private static String furtherCrash(PodSummary summary, long nowMillis) {
    return summary.own.stream()
        .filter(pod -> !pod.isReady())
        .flatMap(pod -> Stream.ofNullable(pod.crash()))
        .filter(crash -> nowMillis - crash.atMillis() < CRASH_MILLIS)
        .map(Pod.Crash::text)
        .findFirst()
        .orElse("");
  }

  /**
   * Returns how long the nodes let a group lack members without a fault. The controller names a
   * cause sooner, unless sidecars never report or pods are replaced for ever.
   */
  private static long replaceMillis(Service service, int ready, int min, int wanted) {
    Annotations annotations = service.name().annotations();
    long startMillis = annotations.startMillis() + UNREADY_MILLIS;
    if (ready >= wanted) {
      return startMillis;
    }
    // A rollout may replace one pod after the other, while each of them is needed.
    boolean isSerial = min >= wanted && service.kind() != Workload.Kind.DEPLOYMENT;
    long eachMillis = annotations.scheduleMillis() + startMillis;
    return Math.min(REPLACE_MILLIS_MAX, isSerial ? wanted * eachMillis : eachMillis);
  }

  private static String first(String one, String other) {
    return one.isEmpty() ? other : one;
  }

  private static int ready(List<Pod> pods) {
    return (int) pods.stream().filter(pod -> pod.isReady() && !pod.isOver()).count();
  }

  /** Returns whether the nodes can count a group by its sidecars. */
  private boolean hasSidecars(
      List<Service> services,
      List<Service> namesakes,
      boolean isPlain,
      KubernetesSnapshot cluster) {
    for (Service service : services) {
      List<Pod> pods = cluster.podsOf(service).stream().filter(pod -> !pod.isOver()).toList();
      if (groupsOfJobs.contains(service.name().id())
          || !service.isNamedByAgents()
          || pods.isEmpty()
          || !pods.stream().allMatch(pod -> pod.hasSidecar() && !unwatched.contains(keyOf(pod)))) {
        return false;
      }
    }
    return isPlain
        && namesakes.stream()
            .noneMatch(other -> cluster.podsOf(other).stream().anyMatch(Pod::hasSidecar));
  }

  /** The nodes cannot tell the sidecars of namesakes apart, so the smallest workload counts. */
  private static String readyForEjection(
      List<Pod> pods, List<Service> namesakes, KubernetesSnapshot cluster) {
    return Stream.concat(Stream.of(pods), namesakes.stream().map(cluster::podsOf))
        .filter(all -> all.stream().anyMatch(Pod::mayBeEjected))
        .map(ServiceRules::ready)
        .min(Comparator.naturalOrder())
        .map(String::valueOf)
        .orElse("");
  }

  private PodSummary count(
      Service service, KubernetesSnapshot cluster, String machineBefore, long nowMillis) {
    List<Pod> present = cluster.podsOf(service).stream().filter(pod -> !pod.isOver()).toList();
    // Daemons stay on a machine that was drained and switched off, and start again with it.
    List<Pod> pods =
        present.stream()
            .filter(pod ->
                isWell(pod, cluster, nowMillis)
                    || !isSwitchedOff(service, pod, cluster.machineOf(pod), nowMillis))
            .toList();
    int replicas = service.replicas() - (present.size() - pods.size());
    KubernetesSnapshot.Machine before = cluster.machines().get(machineBefore);
    // A successor may fit only on the lost machine.
    boolean lacksRoom = before != null && (!before.isReady() || isBack(before, service, nowMillis));
    Map<Boolean, List<Pod>> byLoss =
        pods.stream()
            .collect(
                Collectors.partitioningBy(pod ->
                    pod.machine().isEmpty()
                        ? lacksRoom
                        : isLost(pod, service, cluster, nowMillis)));
    List<Pod> own = byLoss.getOrDefault(false, List.of());
    List<Pod> lost = new ArrayList<>(byLoss.getOrDefault(true, List.of()));
    int ownReplicas = replicas - lost.size();
    // A pod may get no successor until its machine confirms that it has ended.
    for (Pod pod : cluster.podsOf(service)) {
      KubernetesSnapshot.Machine machine = cluster.machineOf(pod);
      boolean isStuck =
          pod.goneByMillis() > 0
              && !pod.machine().isEmpty()
              && (!machine.isReady() || pod.isDark());
      if (isStuck && isSwitchedOff(service, pod, machine, nowMillis)) {
        replicas--;
        ownReplicas--;
      } else if (isStuck && pods.size() < replicas && service.refusal().isEmpty()) {
        lost.add(pod);
        ownReplicas = own.size();
      }
    }
    List<Pod> crashed =
        Stream.concat(own.stream(), cluster.podsOf(service).stream().filter(Pod::isEvicted))
            .toList();
    return new PodSummary(
        replicas,
        pods,
        own,
        lost.stream()
            .map(pod -> PodIds.shortened(pod.machine(), ClientTraits.ZONE_CHARS_MAX))
            .map(name -> first(name, machineBefore))
            // Naming a further machine would close the alert of the first.
            .min(Comparator.comparing((String name) -> name.equals(machineBefore) ? "" : name))
            .orElse(""),
        crash(crashed, nowMillis).orElse(""),
        lateness(service, own, ownReplicas, cluster, nowMillis));
  }

  /** Returns whether a pod's machine has failed under it, or is only just back. */
  private static boolean isLost(
      Pod pod, Service service, KubernetesSnapshot cluster, long nowMillis) {
    KubernetesSnapshot.Machine machine = cluster.machineOf(pod);
    boolean wasThere = pod.placedMillis() < machine.changedMillis();
    if (!machine.isReady()) {
      // A new machine gets its daemons before it is ready.
      return wasThere || nowMillis > pod.startDueMillis(service.name().annotations());
    }
    return pod.isDark()
        || (wasThere
            && isBack(machine, service, nowMillis)
            && !isWell(pod, cluster, nowMillis)
            && hasFailedWith(machine, pod));
  }

  /** Returns false if a pod has worked since its machine came back, and has failed by itself. */
  private static boolean hasFailedWith(KubernetesSnapshot.Machine machine, Pod pod) {
    Pod.Crash crash = pod.crash();
    if (crash != null && crash.isKilled() && crash.atMillis() >= machine.changedMillis()) {
      // A machine's return explains no lack of memory.
      return false;
    }
    if (crash != null
        && crash.ranMillis() > EARLY_MILLIS
        && crash.atMillis() > machine.changedMillis() + RECONNECT_MILLIS) {
      // The kubelet dates a crash itself, and this container has outlived the loss.
      return false;
    }
    long troubleMillis =
        (pod.isReady() && crash != null) ? crash.atMillis() : pod.readyChangedMillis();
    return troubleMillis < machine.changedMillis() + RETURN_MILLIS;
  }

  private static boolean isBack(
      KubernetesSnapshot.Machine machine, Service service, long nowMillis) {
    return nowMillis - machine.changedMillis() < service.name().annotations().startMillis();
  }

  /** Takes all pods whose sidecars report that they are DEAD, are silent, or cannot watch them. */
  void onDead(
      Map<Pod, String> pods, List<Pod> silentPods, List<Pod> unwatchedPods, long nowMillis) {
    Map<List<String>, Long> before = deadSinceMillis;
    deadSinceMillis =
        pods.keySet().stream()
            .filter(Pod::isReady)
            .map(ServiceRules::keyOf)
            .distinct()
            .collect(Collectors.toMap(key -> key, key -> before.getOrDefault(key, nowMillis)));
    Map<List<String>, Report> latest = new HashMap<>();
    pods.forEach((pod, reason) -> {
      Report known = reports.get(keyOf(pod));
      latest.put(keyOf(pod), known == null ? new Report(reason, nowMillis) : known);
    });
    reports = latest;
    silent = silentPods.stream().map(ServiceRules::keyOf).collect(Collectors.toSet());
    unwatched = unwatchedPods.stream().map(ServiceRules::keyOf).collect(Collectors.toSet());
  }

  /** Notes the Jobs that have sidecars. Those of a CronJob beat under its name. */
  void onJobs(KubernetesSnapshot cluster) {
    groupsOfJobs =
        cluster.pods().entrySet().stream()
            .filter(one ->
                one.getKey().startsWith("Job ")
                    && one.getValue().stream().anyMatch(Pod::hasSidecar))
            .map(one -> one.getKey().replaceAll("^Job |-\\d{8}$", ""))
            .collect(Collectors.toSet());
  }

  private static List<String> keyOf(Pod pod) {
    return List.of(pod.namespace(), pod.name());
  }

  /** Adds to the cause that a pod gets traffic although its team has asked for its ejection. */
  private String withEjection(String fault, List<Pod> pods, long nowMillis) {
    return deadFor(EJECTION_MILLIS, pods.stream().filter(Pod::mayBeEjected), nowMillis)
        .map(pod -> {
          boolean isShared =
              pods.stream()
                  .noneMatch(it -> it.isReady() && !deadSinceMillis.containsKey(keyOf(it)));
          return first(fault, failedChecks(pod))
              + (isShared
                  ? "; not ejected, because no pod is well"
                  : "; pod " + pod.name() + " is not ejected, and its sidecar's log says why");
        })
        .orElse(fault);
  }

  private String failedChecks(Pod pod) {
    Report report = reports.get(keyOf(pod));
    return "failed checks: pod " + pod.name() + " " + (report == null ? "is DEAD" : report.reason);
  }

  /**
   * Names a crash that is too early to be a fault. The nodes are about to tell of its DEAD sidecar
   * anyway, and only Kubernetes knows the exit code.
   */
  private String lastingCrash(List<Pod> pods, long nowMillis) {
    for (Pod pod : pods) {
      Report report = reports.get(keyOf(pod));
      Pod.Crash crash = pod.crash();
      if (report != null
          && nowMillis - report.sinceMillis >= DOWN_MILLIS
          && crash != null
          && pod.trouble().equals(crash.text())) {
        return crash.text();
      }
    }
    return "";
  }

  /** Finds a pod that has been ready and DEAD for longer than a time. */
  private Optional<Pod> deadFor(long millis, Stream<Pod> pods, long nowMillis) {
    return pods.filter(
            pod -> nowMillis - deadSinceMillis.getOrDefault(keyOf(pod), nowMillis) > millis)
        .min(Comparator.comparing(Pod::name));
  }

  /** Forgets the workloads that have none of these keys. */
  void retain(Set<String> keys) {
    shortSinceMillis.keySet().retainAll(keys);
    histories.keySet().retainAll(keys);
    unreliable.keySet().retainAll(keys);
  }

  private static boolean isSwitchedOff(
      Service service, Pod pod, KubernetesSnapshot.Machine machine, long nowMillis) {
    // The nodes find a silent machine long before Kubernetes does.
    boolean isOn = machine.isReady() && !pod.isDark();
    boolean isStarting =
        isBack(machine, service, nowMillis) && (!pod.wasReady() || hasFailedWith(machine, pod));
    boolean isOff = isOn ? isStarting : machine.isCordoned();
    return isOff && service.kind() == Workload.Kind.DAEMON_SET;
  }

  private static boolean isWell(Pod pod, KubernetesSnapshot cluster, long nowMillis) {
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
      Service service, List<Pod> pods, int replicas, KubernetesSnapshot cluster, long nowMillis) {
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
      String others = late.size() > 1 ? "; " + late.size() + " pods are not ready" : "";
      return late.get(0).trouble() + others + stuck;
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
    return (isLooping
            || pod.wasReady()
            || nowMillis > pod.startDueMillis(service.name().annotations()))
        && nowMillis - pod.readyChangedMillis() > UNREADY_MILLIS;
  }
}
