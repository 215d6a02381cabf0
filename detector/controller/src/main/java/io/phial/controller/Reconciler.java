package io.phial.controller;

import io.phial.common.FairShares;
import io.phial.common.PrintableText;
import io.phial.common.UsageCounts;
import io.phial.controller.JobRules.Event;
import io.phial.controller.JobRules.Step;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.controller.Workload.Service;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import io.phial.protocol.ProtocolTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares what Kubernetes wants with what the nodes expect, and sends the difference. All that
 * must outlive the controller is in the expectations themselves. Namespaces take turns, and one
 * whose requests fail waits by itself. Not thread-safe.
 */
final class Reconciler {
  /** The controller's id as a client. No namespace can have this name. */
  static final String ID = "_kubernetes/controller";

  /** The group in each namespace that warns while a workload there is not watched as it asks. */
  static final String UNWATCHED = "_annotations";

  /** The group that warns while the nodes take nothing about a namespace, not even its warning. */
  static final String UNREPORTED = "_kubernetes/namespaces";

  /** A namespace gets this many requests in a pass, so that its flood delays no other for long. */
  static final int REQUESTS_PER_NAMESPACE_MAX = 200;

  /** A tenth of what the nodes store, as for any other tenant. */
  static final int PER_NAMESPACE_MAX = 2_500;

  private static final String MANAGED_BY = "managed-by";
  private static final String CURSOR = "cursor";
  private static final Pattern SPACES = Pattern.compile("\\s+");
  private static final int LINE_CHARS_MAX = 240;

  /** Keeps the request's line short, in which each byte may take three. */
  private static final int LINE_BYTES_MAX = 480;

  private static final int FORGOTTEN_PER_PASS_MAX = 100;
  private static final long LIST_MILLIS = 60_000;
  private static final long SWEEP_MILLIS = 5_000;
  private static final long PAUSE_MILLIS_MAX = 30_000;

  /**
   * An unwanted expectation stays this long. A sidecar that is killed without a goodbye is DEAD and
   * retired by then, and a workload that is replaced keeps its alert.
   */
  private static final long LINGER_MILLIS = 45_000;

  /**
   * What was reported of a job. Events up to the position {@code floor} happened before the job was
   * watched.
   */
  private record Reported(long floor, Set<String> events) {}

  private record Refusal(String reason, long atMillis) {}

  /** Since when the requests about a namespace have failed, and when the next may be sent. */
  private record NamespaceBackoff(String reason, long sinceMillis, long untilMillis) {}

  private interface Call {
    void run() throws IOException;
  }

  private final PhialApi nodes;
  private final String keyOfNodes;
  private final ServiceRules services = new ServiceRules();
  private final MissingSidecars missingSidecars = new MissingSidecars();
  private final ManagerZone zone = new ManagerZone();
  private final Map<String, Map<String, String>> stored = new HashMap<>();
  private final Map<String, Reported> told = new HashMap<>();
  private final Map<String, Refusal> refusals = new HashMap<>();
  private final Map<String, Long> unwantedSinceMillis = new HashMap<>();
  private Set<String> expectedByOthers = Set.of();
  private final Map<String, NamespaceBackoff> backoffs = new HashMap<>();

  /** The groups that warn of unwatched workloads. */
  private final Set<String> complaints = new HashSet<>();

  // These are about the current pass.
  private UsageCounts requests = new UsageCounts();
  private boolean hasLostNodes;

  private long listedAtMillis;
  private long sweptAtMillis;

  /** Takes the {@link Workload#key} of the StatefulSet in which the nodes run. */
  Reconciler(PhialApi nodes, String keyOfNodes) {
    this.nodes = nodes;
    this.keyOfNodes = keyOfNodes;
  }

  /**
   * Makes one pass. Blocks.
   *
   * @param hasTime ends the pass early; the next one continues
   */
  void pass(KubernetesSnapshot cluster, long nowMillis, BooleanSupplier hasTime)
      throws IOException {
    if (Math.abs(nowMillis - listedAtMillis) >= LIST_MILLIS) {
      list();
      listedAtMillis = nowMillis;
    }
    Map<String, List<Job>> runs =
        only(Job.class, cluster.workloads()).stream()
            .collect(
                Collectors.groupingBy(job -> job.isOfCronJob() ? job.owner() : job.name().key()));
    Map<String, List<Workload>> wanted = wanted(cluster, runs);
    Set<String> namespaces =
        wanted.keySet().stream().map(ClientIds::tenant).collect(Collectors.toSet());
    told.keySet().retainAll(wanted.keySet());
    services.retain(
        wanted.values().stream()
            .flatMap(List::stream)
            .map(one -> one.name().key())
            .collect(Collectors.toSet()));
    refusals.values().removeIf(refusal -> nowMillis - refusal.atMillis > 2 * LIST_MILLIS);
    backoffs.values().removeIf(backoff -> nowMillis - backoff.untilMillis > PAUSE_MILLIS_MAX);
    complaints.removeIf(id -> !id.equals(UNREPORTED) && !namespaces.contains(ClientIds.tenant(id)));
    requests = new UsageCounts();
    hasLostNodes = false;
    // The daemons of a drained machine must be retired before their silence opens an alert.
    boolean isDraining =
        cluster.machines().values().stream().anyMatch(KubernetesSnapshot.Machine::isCordoned);
    if (isDraining || Math.abs(nowMillis - sweptAtMillis) >= SWEEP_MILLIS) {
      retireDeletedPods(cluster, nowMillis);
      sweptAtMillis = nowMillis;
    }
    Map<String, Map<String, String>> lost = lostNodes(cluster, nowMillis);
    lost.putAll(missingSidecars.groups(cluster, stored, nowMillis));
    // This comes first, because a group that is forgotten too late raises an alert.
    forgetOthers(
        id -> wanted.containsKey(id) || complaints.contains(id) || lost.containsKey(id), nowMillis);
    for (var node : lost.entrySet()) {
      attempt(node.getKey(), nowMillis, () -> expect(node.getKey(), node.getValue()));
    }
    services.onJobs(cluster);
    zone.learn(only(CronJob.class, cluster.workloads()));
    Map<String, List<Service>> byName =
        only(Service.class, cluster.workloads()).stream()
            .collect(Collectors.groupingBy(one -> one.name().id()));
    UsageCounts counts = new UsageCounts();
    Map<String, Long> turns = new HashMap<>();
    for (String id : wanted.keySet()) {
      counts.add(ClientIds.tenant(id), 1);
      turns.put(id, counts.of(ClientIds.tenant(id)));
    }
    Map<String, List<String>> problems = new HashMap<>();
    for (String id : wanted.keySet().stream().sorted(Comparator.comparing(turns::get)).toList()) {
      List<Workload> own = Objects.requireNonNull(wanted.get(id));
      String namespace = ClientIds.tenant(id);
      long turn = turns.getOrDefault(id, 0L);
      List<String> wrong = new ArrayList<>(own.get(0).name().annotations().problems());
      if (turn > PER_NAMESPACE_MAX && !stored.containsKey(id)) {
        wrong.add("a namespace may have at most " + PER_NAMESPACE_MAX + " watched workloads");
      } else if (!hasTime.getAsBoolean()) {
        break;
      } else {
        List<Service> named = byName.getOrDefault(own.get(0).name().id(), List.of());
        attempt(id, nowMillis, () -> watch(id, own, named, runs, cluster, nowMillis));
      }
      Refusal refusal = refusals.get(id);
      wrong.addAll(refusal == null ? List.of() : List.of(refusal.reason));
      List<String> all = problems.computeIfAbsent(namespace, first -> new ArrayList<>());
      wrong.stream().limit(1).forEach(text -> all.add(own.get(0).name().key() + ": " + text));
      if (turn == counts.of(namespace)) {
        String group = namespace + "/" + UNWATCHED;
        complaints.remove(group);
        if (!all.isEmpty()) {
          complaints.add(group);
          attempt(group, nowMillis, () -> complain(group, all));
        }
      }
    }
    complainOfNamespaces(nowMillis);
  }

  /** Returns a group for each node of Phial that a lost machine explains. */
  private Map<String, Map<String, String>> lostNodes(KubernetesSnapshot cluster, long nowMillis) {
    Map<String, Map<String, String>> groups = new TreeMap<>();
    for (Pod pod : cluster.pods().getOrDefault(keyOfNodes, List.of())) {
      String id = PodIds.LOST_NODES + pod.name();
      KubernetesSnapshot.Machine machine = cluster.machineOf(pod);
      // After a long loss, Kubernetes replaces the pod once its machine is back.
      boolean isReturning =
          stored.containsKey(id)
              && !pod.isReady()
              && nowMillis - machine.changedMillis() < ProtocolTimes.START_MILLIS;
      if (!pod.machine().isEmpty() && (machine.isReady() ? isReturning : !machine.isCordoned())) {
        String name = PodIds.shortened(machine.name(), ClientTraits.ZONE_CHARS_MAX);
        groups.put(id, Map.of("min", "1", "live", "1", "machine", name));
      }
    }
    return groups;
  }

  /** If the nodes refuse this too, the controller itself is failing. */
  private void complainOfNamespaces(long nowMillis) throws IOException {
    Map<String, String> reasons = new TreeMap<>();
    refusals.forEach((id, refusal) -> {
      if (id.endsWith("/" + UNWATCHED)) {
        reasons.put(ClientIds.tenant(id), refusal.reason);
      }
    });
    backoffs.forEach((namespace, backoff) -> {
      // A failure that was not repeated just now may be over.
      boolean isCurrent = requests.of(namespace) > 0 || stored.containsKey(UNREPORTED);
      if (isCurrent && nowMillis - backoff.sinceMillis > PAUSE_MILLIS_MAX) {
        reasons.put(namespace, backoff.reason);
      }
    });
    complaints.remove(UNREPORTED);
    List<String> all =
        reasons.entrySet().stream()
            .map(one -> "cannot report on namespace " + one.getKey() + ": " + one.getValue())
            .toList();
    if (!all.isEmpty()) {
      complaints.add(UNREPORTED);
      complain(UNREPORTED, all);
    }
  }

  private void complain(String group, List<String> problems) throws IOException {
    String more = problems.size() > 1 ? "; and " + (problems.size() - 1) + " more" : "";
    // A fault of a group that has its minimum is a warning.
    expect(group, Map.of("min", "1", "live", "1", "fault", line(problems.get(0) + more)));
  }

  private void list() throws IOException {
    PhialApi.Listing listing = nodes.expectations();
    if (!listing.isPartial()) {
      stored.clear();
    }
    Set<String> others = new HashSet<>();
    listing
        .options()
        .forEach((id, options) -> {
          if (ID.equals(options.get(MANAGED_BY))) {
            stored.put(id, options);
          } else {
            others.add(id);
          }
        });
    expectedByOthers = others;
  }

  /** Returns the workloads that should be expected now, by their ids. */
  private Map<String, List<Workload>> wanted(
      KubernetesSnapshot cluster, Map<String, List<Job>> runs) {
    Map<String, List<Workload>> wanted = new TreeMap<>();
    // An id does not depend on whether its namesake is paused, or a job would lose its history.
    Map<String, Workload.Kind> holders = new HashMap<>();
    List<Workload> watched =
        cluster.workloads().stream()
            .filter(one -> cluster.isWatched(one) && !(one instanceof Job job && job.isOfCronJob()))
            .sorted(Comparator.comparing(Workload::kind).thenComparing(one -> one.name().key()))
            .toList();
    Set<String> aliases = new HashSet<>();
    for (Workload one : watched) {
      Workload.Name name = one.name();
      // A workload keeps its id when its namesake goes, or its alert would open again.
      boolean isTaken =
          (!(one instanceof Service) && aliases.contains(name.id()))
              || (!name.isAlias() && stored.containsKey(name.idWithKind()));
      if (name.isAlias()) {
        aliases.add(name.id());
      } else {
        isTaken |= holders.computeIfAbsent(name.id(), first -> one.kind()) != one.kind();
      }
      if (!isPaused(one, runs.getOrDefault(name.key(), List.of()))) {
        wanted
            .computeIfAbsent(isTaken ? name.idWithKind() : name.id(), first -> new ArrayList<>())
            .add(one);
      }
    }
    return wanted;
  }

  private static boolean isPaused(Workload workload, List<Job> runs) {
    return workload instanceof Service service
        ? service.replicas() == 0
        : workload.name().isSuspended()
            && runs.stream().noneMatch(run -> run.isOfCronJob() && run.isStartedByHand());
  }

  private static <T> List<T> only(Class<T> type, List<Workload> workloads) {
    return workloads.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Neither a workload that the nodes refuse nor a namespace that fails may hold up others. */
  private void attempt(String id, long nowMillis, Call call) throws IOException {
    String namespace = ClientIds.tenant(id);
    Refusal refusal = refusals.get(id);
    NamespaceBackoff backoff = backoffs.get(namespace);
    long before = requests.of(namespace);
    if ((refusal != null && nowMillis - refusal.atMillis <= LIST_MILLIS)
        || (backoff != null && nowMillis <= backoff.untilMillis)
        || before >= REQUESTS_PER_NAMESPACE_MAX) {
      return;
    }
    try {
      call.run();
      refusals.remove(id);
    } catch (PhialApi.RefusedException | RuntimeException e) {
      refusals.put(id, new Refusal(String.valueOf(e.getMessage()), nowMillis));
    } catch (IOException e) {
      long sinceMillis = backoff == null ? nowMillis : backoff.sinceMillis;
      long untilMillis = nowMillis + Math.min(PAUSE_MILLIS_MAX, nowMillis - sinceMillis);
      backoffs.put(
          namespace,
          new NamespaceBackoff(String.valueOf(e.getMessage()), sinceMillis, untilMillis));
      boolean isSecond = hasLostNodes && e instanceof PhialApi.UnreachableException;
      hasLostNodes |= e instanceof PhialApi.UnreachableException;
      if (isSecond) {
        throw e;
      }
      return;
    }
    if (requests.of(namespace) > before) {
      backoffs.remove(namespace);
    }
  }

  /** Returns the nodes for one request, which counts against the namespace of an id. */
  private PhialApi nodesFor(String id) {
    requests.add(ClientIds.tenant(id), 1);
    return nodes;
  }

  private void watch(
      String id,
      List<Workload> own,
      List<Service> named,
      Map<String, List<Job>> runs,
      KubernetesSnapshot cluster,
      long nowMillis)
      throws IOException {
    List<Service> group = only(Service.class, own);
    Workload first = own.get(0);
    Map<String, String> before = stored.getOrDefault(id, Map.of());
    if (!before.isEmpty() && before.containsKey("min") == group.isEmpty()) {
      forget(id);
      before = Map.of();
    }
    if (group.isEmpty()) {
      watchJob(
          id, first, runs.getOrDefault(first.name().key(), List.of()), cluster, before, nowMillis);
    } else {
      List<Service> namesakes =
          named.stream()
              .filter(one ->
                  !one.name().isAlias() && one.kind() != first.kind() && !group.contains(one))
              .toList();
      if (services.needsUnreliablePods(first, before, nowMillis)) {
        services.onUnreliablePods(first, nodesFor(id).unreliablePods(id), nowMillis);
      }
      expect(id, services.options(id, group, namesakes, cluster, before, nowMillis));
    }
  }

  private void watchJob(
      String id,
      Workload job,
      List<Job> runs,
      KubernetesSnapshot cluster,
      Map<String, String> before,
      long nowMillis)
      throws IOException {
    Map<String, String> options = JobRules.options(job, zone, nowMillis);
    List<Event> events = JobRules.events(job, runs, cluster, nowMillis);
    // Of a job that is new to Phial, only the last result still matters.
    long lastEnd =
        events.stream()
            .filter(one -> one.step() == Step.END)
            .mapToLong(Event::position)
            .max()
            .orElse(1);
    String given = before.getOrDefault(CURSOR, "");
    long cursor = given.matches("\\d{1,15}") ? Long.parseLong(given) : lastEnd - 1;
    Reported own = told.computeIfAbsent(id, first -> new Reported(cursor, new HashSet<>()));
    boolean isSameSchedule = JobRules.isSameSchedule(job, before, options);
    options.putAll(job.name().annotations().notes());
    options.put(CURSOR, Long.toString(cursor));
    if (before.isEmpty()) {
      expect(id, options);
    }
    long reached = cursor;
    for (Event event : events) {
      if (event.position() > own.floor && !own.events.contains(event.key())) {
        if (requests.of(ClientIds.tenant(id)) >= REQUESTS_PER_NAMESPACE_MAX) {
          return;
        }
        nodesFor(id).report(id, event);
        own.events.add(event.key());
      }
      reached = event.step() == Step.START ? reached : Math.max(reached, event.position());
    }
    own.events.retainAll(events.stream().map(Event::key).collect(Collectors.toSet()));
    boolean isRunning =
        runs.stream().anyMatch(run -> run.endMillis() == 0 && run.deletedMillis() == 0);
    if (!isSameSchedule) {
      // No run was due under a schedule that did not exist yet.
      reached = Math.max(reached, nowMillis - 2_000);
    } else if (job instanceof CronJob cron
        && !cron.runsOnlyByHand()
        && cluster.isSettled()
        && !isRunning) {
      long afterMillis = reached;
      Event withoutJob =
          JobRules.unseen(cron, runs, afterMillis)
              .or(() -> JobRules.missed(cron, zone, afterMillis, nowMillis))
              .orElse(null);
      if (withoutJob != null) {
        nodesFor(id).report(id, withoutJob);
        reached = withoutJob.position();
      }
    }
    options.put("grace", JobRules.backstopGrace(job, zone, reached, nowMillis));
    options.put(CURSOR, Long.toString(reached));
    expect(id, options);
  }

  private void expect(String id, Map<String, String> given) throws IOException {
    Map<String, String> options = new TreeMap<>(given);
    options.put(MANAGED_BY, ID);
    if (!options.equals(stored.get(id))) {
      nodesFor(id).expect(id, options);
      stored.put(id, options);
    }
  }

  private void forget(String id) throws IOException {
    nodesFor(id).forget(id);
    stored.remove(id);
  }

  /**
   * A pod that fails before or while it is deleted stays DEAD, and would keep its group's alert
   * open. So would a daemon that is switched off with its drained machine.
   */
  private void retireDeletedPods(KubernetesSnapshot cluster, long nowMillis) throws IOException {
    if (stored.isEmpty()) {
      return;
    }
    NavigableMap<String, Pod> pods = new TreeMap<>();
    cluster.pods().values().stream()
        .flatMap(List::stream)
        .filter(pod -> !pod.isOver())
        .forEach(pod -> pods.put(pod.namespace() + "/" + pod.name(), pod));
    List<String> deleted = new ArrayList<>();
    Map<Pod, String> reported = new HashMap<>();
    List<Pod> silent = new ArrayList<>();
    List<Pod> unwatched = new ArrayList<>();
    for (PhialApi.DeadPod dead : nodes.deadPods()) {
      String id = dead.id();
      if (!PodIds.hasWorkload(id) || !isWatched(id.substring(0, id.lastIndexOf('/')))) {
        continue;
      }
      Optional<Pod> pod = podsOf(id, pods).findAny();
      if (pod.isPresent() && dead.isUnwatched()) {
        unwatched.add(pod.get());
      } else if (pod.isPresent() && !dead.isSilent()) {
        reported.put(pod.get(), dead.reason());
      } else if (!expectedByOthers.contains(id)
          && pod.stream()
              .allMatch(it ->
                  it.owner().startsWith("DaemonSet ") && cluster.machineOf(it).isCordoned())) {
        deleted.add(id);
      } else {
        pod.ifPresent(silent::add);
      }
    }
    services.onDead(reported, silent, unwatched, nowMillis);
    forgetSome(deleted, nowMillis);
  }

  /** Sidecars beat under the plain id, even if only a workload with its kind in its id is left. */
  private boolean isWatched(String group) {
    return stored.containsKey(group)
        || Stream.of(Workload.Kind.values())
            .anyMatch(kind -> stored.containsKey(kind.addTo(group)));
  }

  /** An id may have a hash, after an underscore, in place of the end of its pod's name. */
  private static Stream<Pod> podsOf(String id, NavigableMap<String, Pod> pods) {
    String name = ClientIds.tenant(id) + id.substring(id.lastIndexOf('/'));
    int cut = name.lastIndexOf('_');
    return cut < 0
        ? Stream.ofNullable(pods.get(name))
        : pods.subMap(name.substring(0, cut), name.substring(0, cut) + "~").values().stream()
            .filter(pod -> PodIds.isOf(id, pod.name()));
  }

  private void forgetOthers(Predicate<String> isKept, long nowMillis) throws IOException {
    unwantedSinceMillis.keySet().removeIf(id -> isKept.test(id) || !stored.containsKey(id));
    stored.keySet().stream()
        .filter(isKept.negate())
        .forEach(id -> unwantedSinceMillis.putIfAbsent(id, nowMillis));
    for (String id : List.copyOf(unwantedSinceMillis.keySet())) {
      Map<String, String> options = new TreeMap<>(stored.getOrDefault(id, Map.of()));
      boolean isWarning = options.containsKey("fault") && !options.containsKey("critical");
      if (isWarning || options.containsKey("machine")) {
        // Its pods now leave as planned, which must not make a warning critical.
        options.keySet().removeAll(Set.of("critical", "machine"));
        options.put("live", options.getOrDefault("min", "1"));
        attempt(id, nowMillis, () -> expect(id, options));
      }
    }
    List<String> due =
        unwantedSinceMillis.entrySet().stream()
            .filter(one -> nowMillis - one.getValue() >= LINGER_MILLIS)
            .sorted(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .toList();
    forgetSome(due, nowMillis);
  }

  private void forgetSome(List<String> ids, long nowMillis) throws IOException {
    for (String id : FairShares.keep(ids, ClientIds::tenant, FORGOTTEN_PER_PASS_MAX)) {
      attempt(id, nowMillis, () -> forget(id));
    }
  }

  /** Makes one line that the nodes accept as a fault. */
  static String line(String text) {
    String plain = PrintableText.line(SPACES.matcher(text).replaceAll(" "), LINE_CHARS_MAX);
    return PrintableText.startInBytes(plain, LINE_BYTES_MAX).strip();
  }
}
