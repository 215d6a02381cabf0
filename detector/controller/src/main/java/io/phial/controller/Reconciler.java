package io.phial.controller;

import io.phial.controller.JobRules.Event;
import io.phial.controller.JobRules.Step;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.controller.Workload.Service;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares what Kubernetes wants with what the nodes expect, and sends the difference. All that
 * must outlive the controller is in the expectations themselves. Not thread-safe.
 */
final class Reconciler {
  /** The controller's id as a client. No namespace can have this name. */
  static final String ID = "_kubernetes/controller";

  /** The group in each namespace that fails while a workload there is not watched as it asks. */
  static final String UNWATCHED = "_annotations";

  /** A tenth of what the nodes store, as for any other tenant. */
  static final int PER_NAMESPACE_MAX = 2_500;

  private static final String MANAGED_BY = "managed-by";
  private static final String CURSOR = "cursor";
  private static final int LINE_CHARS_MAX = 240;
  private static final int FORGOTTEN_PER_PASS_MAX = 100;
  private static final long LIST_MILLIS = 60_000;
  private static final long SWEEP_MILLIS = 5_000;

  /**
   * An unwanted expectation stays this long. A sidecar that is killed without a goodbye is DEAD and
   * retired by then, and a workload that is replaced keeps its alert.
   */
  private static final long LINGER_MILLIS = 45_000;

  /** What was reported of a job. Events up to the position {@code floor} came before our time. */
  private record Told(long floor, Set<String> events) {}

  private record Refusal(String reason, long atMillis) {}

  private interface Call {
    void run() throws IOException;
  }

  private final Nodes nodes;
  private final ServiceRules services = new ServiceRules();
  private final Map<String, Map<String, String>> stored = new HashMap<>();
  private final Map<String, Told> told = new HashMap<>();
  private final Map<String, Refusal> refusals = new HashMap<>();
  private final Map<String, Long> unwantedSinceMillis = new HashMap<>();
  private Set<String> expectedByOthers = Set.of();
  private Set<String> complaints = Set.of();
  private long listedAtMillis;
  private long sweptAtMillis;

  Reconciler(Nodes nodes) {
    this.nodes = nodes;
  }

  /**
   * Makes one pass. Blocks.
   *
   * @param hasTime ends the pass early; the next one continues
   */
  void pass(Cluster cluster, long nowMillis, BooleanSupplier hasTime) throws IOException {
    if (Math.abs(nowMillis - listedAtMillis) >= LIST_MILLIS) {
      list();
      listedAtMillis = nowMillis;
    }
    Map<String, List<Job>> runs =
        only(Job.class, cluster.workloads()).stream()
            .collect(
                Collectors.groupingBy(job -> job.isOfCronJob() ? job.owner() : job.name().key()));
    Map<String, List<Workload>> wanted = wanted(cluster, runs);
    told.keySet().retainAll(wanted.keySet());
    services.retain(
        cluster.workloads().stream().map(one -> one.name().key()).collect(Collectors.toSet()));
    refusals.values().removeIf(refusal -> nowMillis - refusal.atMillis > 2 * LIST_MILLIS);
    if (Math.abs(nowMillis - sweptAtMillis) >= SWEEP_MILLIS) {
      retireDeletedPods(cluster, hasTime);
      sweptAtMillis = nowMillis;
    }
    // This comes first, because a group that is forgotten too late raises an alert.
    forgetOthers(id -> wanted.containsKey(id) || complaints.contains(id), nowMillis);
    Map<String, List<String>> problems = new TreeMap<>();
    Map<String, Integer> turns = new HashMap<>();
    Map<String, Integer> counts = new HashMap<>();
    wanted
        .keySet()
        .forEach(id -> turns.put(id, counts.merge(ClientIds.tenant(id), 1, Integer::sum)));
    // Namespaces take turns, so that a large one delays no other.
    for (String id : wanted.keySet().stream().sorted(Comparator.comparing(turns::get)).toList()) {
      List<Workload> own = Objects.requireNonNull(wanted.get(id));
      List<String> wrong = new ArrayList<>(own.get(0).name().annotations().problems());
      if (turns.getOrDefault(id, 0) > PER_NAMESPACE_MAX && !stored.containsKey(id)) {
        wrong.add("a namespace may have at most " + PER_NAMESPACE_MAX + " watched workloads");
      } else if (!hasTime.getAsBoolean()) {
        return;
      } else {
        attempt(id, nowMillis, () -> watch(id, own, runs, cluster, nowMillis));
      }
      Refusal refusal = refusals.get(id);
      wrong.addAll(refusal == null ? List.of() : List.of(refusal.reason));
      if (!wrong.isEmpty()) {
        String group = id.substring(0, id.indexOf('/') + 1) + UNWATCHED;
        problems
            .computeIfAbsent(group, first -> new ArrayList<>())
            .add(own.get(0).name().key() + ": " + wrong.get(0));
      }
    }
    for (var one : problems.entrySet()) {
      List<String> all = one.getValue();
      String fault =
          line(all.get(0) + (all.size() > 1 ? "; and " + (all.size() - 1) + " more" : ""));
      attempt(
          one.getKey(),
          nowMillis,
          () -> expect(one.getKey(), Map.of("min", "1", "live", "0", "fault", fault)));
    }
    complaints = Set.copyOf(problems.keySet());
  }

  private void list() throws IOException {
    Nodes.Listing listing = nodes.expectations();
    if (!listing.isPartial()) {
      stored.clear();
    }
    Set<String> others = new HashSet<>();
    listing
        .options()
        .forEach(
            (id, options) -> {
              if (ID.equals(options.get(MANAGED_BY))) {
                stored.put(id, options);
              } else {
                others.add(id);
              }
            });
    expectedByOthers = others;
  }

  /** Returns the workloads that should be expected now, by their ids. */
  private static Map<String, List<Workload>> wanted(Cluster cluster, Map<String, List<Job>> runs) {
    Map<String, List<Workload>> wanted = new TreeMap<>();
    // An id does not depend on whether its namesake is paused, or a job would lose its history.
    Set<String> taken = new HashSet<>();
    for (Class<? extends Workload> kind : List.of(Service.class, CronJob.class, Job.class)) {
      List<? extends Workload> watched =
          only(kind, cluster.workloads()).stream()
              .filter(
                  one -> cluster.isWatched(one) && !(one instanceof Job job && job.isOfCronJob()))
              .sorted(Comparator.comparing(one -> one.name().key()))
              .toList();
      for (Workload one : watched) {
        if (!isPaused(one, runs.getOrDefault(one.name().key(), List.of()))) {
          String id = taken.contains(one.name().id()) ? one.name().idWithKind() : one.name().id();
          wanted.computeIfAbsent(id, first -> new ArrayList<>()).add(one);
        }
      }
      watched.forEach(one -> taken.add(one.name().id()));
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

  /** One workload that the nodes refuse must not hold up the others. */
  private void attempt(String id, long nowMillis, Call call) throws IOException {
    Refusal before = refusals.get(id);
    try {
      if (before == null || nowMillis - before.atMillis > LIST_MILLIS) {
        call.run();
        refusals.remove(id);
      }
    } catch (Nodes.RefusedException | IllegalArgumentException e) {
      refusals.put(id, new Refusal(String.valueOf(e.getMessage()), nowMillis));
    }
  }

  private void watch(
      String id, List<Workload> own, Map<String, List<Job>> runs, Cluster cluster, long nowMillis)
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
      expect(id, services.options(group, cluster, before, nowMillis));
    }
  }

  private void watchJob(
      String id,
      Workload job,
      List<Job> runs,
      Cluster cluster,
      Map<String, String> before,
      long nowMillis)
      throws IOException {
    Schedule schedule = JobRules.schedule(job);
    Map<String, String> options = JobRules.options(schedule);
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
    Told own = told.computeIfAbsent(id, first -> new Told(cursor, new HashSet<>()));
    boolean isSameSchedule = before.entrySet().containsAll(options.entrySet());
    options.putAll(job.name().annotations().notes());
    options.put(CURSOR, Long.toString(cursor));
    if (before.isEmpty()) {
      expect(id, options);
    }
    long reached = cursor;
    for (Event event : events) {
      if (event.position() > own.floor && !own.events.contains(event.key())) {
        nodes.report(id, event);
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
              .or(() -> JobRules.missed(cron, schedule, afterMillis, nowMillis))
              .orElse(null);
      if (withoutJob != null) {
        nodes.report(id, withoutJob);
        reached = withoutJob.position();
      }
    }
    options.put(CURSOR, Long.toString(reached));
    expect(id, options);
  }

  private void expect(String id, Map<String, String> given) throws IOException {
    Map<String, String> options = new TreeMap<>(given);
    options.put(MANAGED_BY, ID);
    if (!options.equals(stored.get(id))) {
      nodes.expect(id, options);
      stored.put(id, options);
    }
  }

  private void forget(String id) throws IOException {
    nodes.forget(id);
    stored.remove(id);
  }

  /**
   * A pod that fails before or while it is deleted stays DEAD, and would keep its group's alert
   * open.
   */
  private void retireDeletedPods(Cluster cluster, BooleanSupplier hasTime) throws IOException {
    if (stored.isEmpty()) {
      return;
    }
    Map<String, List<Pod>> byNamespace =
        cluster.pods().values().stream()
            .flatMap(List::stream)
            .filter(pod -> !pod.isOver())
            .collect(Collectors.groupingBy(Pod::namespace));
    for (String id : nodes.deadPods()) {
      if (PodIds.hasWorkload(id)
          && stored.containsKey(id.substring(0, id.lastIndexOf('/')))
          && !expectedByOthers.contains(id)
          && byNamespace.getOrDefault(id.substring(0, id.indexOf('/')), List.of()).stream()
              .noneMatch(pod -> PodIds.isOf(id, pod.name()))
          && hasTime.getAsBoolean()) {
        nodes.forget(id);
      }
    }
  }

  private void forgetOthers(Predicate<String> isKept, long nowMillis) throws IOException {
    unwantedSinceMillis.keySet().removeIf(id -> isKept.test(id) || !stored.containsKey(id));
    stored.keySet().stream()
        .filter(isKept.negate())
        .forEach(id -> unwantedSinceMillis.putIfAbsent(id, nowMillis));
    List<String> due =
        unwantedSinceMillis.entrySet().stream()
            .filter(one -> nowMillis - one.getValue() >= LINGER_MILLIS)
            .sorted(Map.Entry.comparingByValue())
            .limit(FORGOTTEN_PER_PASS_MAX)
            .map(Map.Entry::getKey)
            .toList();
    for (String id : due) {
      attempt(id, nowMillis, () -> forget(id));
    }
  }

  /** Makes one line that the nodes accept as a fault. */
  static String line(String text) {
    String plain = text.replaceAll("\\s+", " ").replaceAll("[^ -~]", "?").strip();
    return plain.substring(0, Math.min(plain.length(), LINE_CHARS_MAX)).strip();
  }
}
