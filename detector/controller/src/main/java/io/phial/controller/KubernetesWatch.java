package io.phial.controller;

import io.phial.controller.Blindness.Gap;
import io.phial.controller.KubernetesSnapshot.Machine;
import io.phial.controller.KubernetesSnapshot.Namespace;
import io.phial.controller.ObjectCache.Entry;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.controller.Workload.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows the cluster with one {@link Reflector} for each kind. Thread-safe once started. */
final class KubernetesWatch implements AutoCloseable {
  private final ApiServerClient api;
  private final List<Reflector<?>> reflectors = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final List<ObjectCache<? extends Workload>> workloads = new ArrayList<>();
  private final ObjectCache<Job> jobs;
  private final ObjectCache<Pod> pods;
  private final ObjectCache<Machine> machines;
  private final ObjectCache<Namespace> namespaces;

  KubernetesWatch(ApiServerClient api, boolean watchesAll) {
    this.api = api;
    for (String kind : List.of("Deployment", "StatefulSet", "DaemonSet")) {
      workloads.add(add("/apis/apps", kind, object -> Service.of(kind, object), _ -> false));
    }
    workloads.add(add("/apis/batch", "CronJob", CronJob::of, _ -> false));
    jobs = add("/apis/batch", "Job", Job::of, _ -> true);
    pods = add("/api", "Pod", Pod::of, pod -> pod.owner().startsWith("Job "));
    machines = add("/api", "Node", Machine::of, _ -> false);
    namespaces = add("/api", "Namespace", object -> Namespace.of(object, watchesAll), _ -> true);
  }

  private <T> ObjectCache<T> add(
      String prefix, String kind, Function<JsonView, T> reader, Predicate<T> staysIfDeleted) {
    var cache = new ObjectCache<>(reader, staysIfDeleted);
    reflectors.add(new Reflector<>(api, prefix, kind, cache));
    return cache;
  }

  void start() {
    reflectors.forEach(one -> threads.add(Thread.ofVirtual().name(one.kind).start(one)));
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
  }

  List<Reflector<?>> reflectors() {
    return reflectors;
  }

  /** Returns why a snapshot would not be current, if so. */
  Optional<Gap> gap() {
    return reflectors.stream()
        .flatMap(one -> one.gap().stream())
        .max(Comparator.comparing(Gap::isOutage));
  }

  /** See {@link Reflector#isRejected}. */
  boolean isRejected() {
    return reflectors.stream().anyMatch(Reflector::isRejected);
  }

  /** Call when the nodes have heard of a snapshot. */
  void onPassed() {
    reflectors.forEach(one -> one.cache.onPassed());
  }

  KubernetesSnapshot snapshot(boolean isSettled) {
    // A namespace begins to end before its Jobs fail, so it is read after them.
    List<Entry<Job>> runs = jobs.entries();
    Map<String, Entry<Namespace>> spaces = new HashMap<>();
    namespaces.entries().forEach(one -> spaces.put(one.value().name(), one));
    List<Workload> all = new ArrayList<>();
    workloads.forEach(cache -> values(cache).forEach(all::add));
    for (Entry<Job> run : runs) {
      if (!hasLostItsNamespace(run, spaces)) {
        all.add(
            run.deletedMillis() == 0 ? run.value() : run.value().deletedAt(run.deletedMillis()));
      }
    }
    return new KubernetesSnapshot(
        all,
        values(pods).collect(Collectors.groupingBy(Pod::owner)),
        values(machines).collect(Collectors.toMap(Machine::name, one -> one)),
        spaces.values().stream()
            .map(Entry::value)
            .collect(Collectors.toMap(Namespace::name, one -> one)),
        isSettled);
  }

  /** Another namespace may already have its name. One that is unknown may be about to appear. */
  private static boolean hasLostItsNamespace(Entry<Job> job, Map<String, Entry<Namespace>> spaces) {
    Entry<Namespace> space = spaces.get(job.namespace());
    if (space == null) {
      return job.deletedMillis() > 0;
    }
    return space.deletedMillis() > 0
        || (job.deletedMillis() > 0 && space.createdMillis() > job.createdMillis());
  }

  private static <T> Stream<T> values(ObjectCache<T> cache) {
    return cache.entries().stream().map(Entry::value);
  }
}
