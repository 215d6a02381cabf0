package io.phial.controller;

import io.phial.controller.Recording.Step;
import io.phial.controller.Workload.Kind;
import io.phial.core.health.Health;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A Kubernetes cluster in virtual time. It decides which pods to create and delete. What a pod, a
 * Job, a machine or a sidecar then does, and when, comes from the {@link Recording}.
 */
final class SimulatedCluster {
  static final long NEVER = Long.MAX_VALUE / 2;

  /** One thing that has gone wrong. */
  static final class Cause {
    final String kind;

    /** As an alert would name it. */
    final String subject;

    /** The subjects of the workloads on a lost machine. */
    final List<String> hit = new ArrayList<>();

    final long fromMillis;
    long toMillis = NEVER;
    int alerts;

    Cause(String kind, String subject, long fromMillis) {
      this.kind = kind;
      this.subject = subject;
      this.fromMillis = fromMillis;
    }
  }

  static final class Host {
    final String name;
    KubernetesSnapshot.Machine object;
    Cause loss;
    boolean isOff;

    Host(String name) {
      this.name = name;
      object = new KubernetesSnapshot.Machine(name, true, 0, false);
    }

    void cordon(boolean value) {
      object =
          new KubernetesSnapshot.Machine(name, object.isReady(), object.changedMillis(), value);
    }
  }

  static final class App {
    final String name;
    final Kind kind;
    final List<Replica> pods = new ArrayList<>();
    boolean hasSidecars;
    boolean isRecreated;
    int replicas;
    int givenMin;
    int startSeconds;
    int release;

    /** What keeps the pods of this release from starting, or null. */
    Cause badRelease;

    Workload.Service object;

    App(String name, Kind kind) {
      this.name = name;
      this.kind = kind;
    }

    String subject() {
      return "shop/" + name + "/";
    }

    /** Returns the minimum that the guide promises. */
    int min(int forReplicas) {
      return givenMin > 0 ? givenMin : Math.max(1, forReplicas - 1);
    }

    boolean hasStartupProbe() {
      return startSeconds > 100;
    }

    List<Replica> pods(Predicate<Replica> isWanted) {
      return pods.stream().filter(pod -> !pod.isDeleted && isWanted.test(pod)).toList();
    }
  }

  static final class Replica {
    final App app;
    final String name;
    final int release;
    final long createdMillis;
    Host host;
    long placedMillis;
    long startedMillis;
    int restarts;
    int track;
    Pod object;
    boolean isDeleted;
    boolean isHung;
    Cause cause;

    /** Null while its sidecar is not listed. */
    Health health;

    boolean isSilent;

    Replica(App app, String name, long nowMillis) {
      this.app = app;
      this.name = name;
      release = app.release;
      createdMillis = nowMillis;
    }

    String id() {
      return app.subject() + name;
    }

    boolean isReady() {
      return object != null && object.isReady();
    }

    boolean isServing() {
      return isReady() && !isHung && !host.isOff;
    }
  }

  private record Event(long atMillis, long number, Runnable action) {}

  final Random random;
  final List<Host> hosts = new ArrayList<>();
  final List<App> apps = new ArrayList<>();

  /** As the nodes list them. A DEAD one outlives its pod. */
  final Map<String, Replica> sidecars = new TreeMap<>();

  final Map<String, Workload.Job> jobs = new TreeMap<>();
  final Map<String, Pod> jobPods = new TreeMap<>();
  long nowMillis;
  long changedMillis;
  boolean isAutoscaling;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          Comparator.comparingLong(Event::atMillis).thenComparingLong(Event::number));
  private long numbers;
  private KubernetesSnapshot snapshot;

  SimulatedCluster(Random random, long nowMillis) {
    this.random = random;
    this.nowMillis = nowMillis;
  }

  void after(long millis, Runnable action) {
    events.add(new Event(nowMillis + millis, numbers++, action));
  }

  long nextEventMillis() {
    return events.isEmpty() ? NEVER : events.peek().atMillis;
  }

  void advanceTo(long millis) {
    while (nextEventMillis() <= millis) {
      Event event = events.remove();
      nowMillis = event.atMillis;
      changedMillis = nowMillis;
      snapshot = null;
      event.action.run();
      apps.forEach(this::control);
    }
    nowMillis = millis;
  }

  KubernetesSnapshot snapshot() {
    if (snapshot == null) {
      List<Workload> workloads = new ArrayList<>(jobs.values());
      List<Pod> pods = new ArrayList<>(jobPods.values());
      for (App app : apps) {
        workloads.add(app.object);
        app.pods.stream().filter(pod -> pod.object != null).forEach(pod -> pods.add(pod.object));
      }
      Map<String, KubernetesSnapshot.Machine> machines = new HashMap<>();
      hosts.forEach(host -> machines.put(host.name, host.object));
      var byOwner = pods.stream().collect(Collectors.groupingBy(Pod::owner));
      snapshot = new KubernetesSnapshot(workloads, byOwner, machines, Map.of(), true);
    }
    return snapshot;
  }

  void scale(App app, int replicas) {
    app.replicas = replicas;
    String min = app.givenMin > 0 ? ", 'phial.io/min': '" + app.givenMin + "'" : "";
    String probe = app.hasStartupProbe() ? "'startupProbe': {'failureThreshold': 30}" : "";
    String json =
        String.format(
            Locale.ROOT,
            "{'metadata': {'namespace': 'shop', 'name': '%s', 'annotations': {'phial.io/watch': 'true'%s}},"
                + " 'spec': {'replicas': %d, 'template': {'spec': {'containers': [{%s}]}}}, 'status': {'desiredNumberScheduled': %d}}",
            app.name,
            min,
            replicas,
            probe,
            replicas);
    app.object = Workload.Service.of(word(app.kind), JsonView.parse(json.replace('\'', '"')));
  }

  private static String word(Kind kind) {
    return Map.of(Kind.DEPLOYMENT, "Deployment", Kind.STATEFUL_SET, "StatefulSet")
        .getOrDefault(kind, "DaemonSet");
  }

  /** Does what Kubernetes' own controllers do. Only a Deployment has more pods than replicas. */
  private void control(App app) {
    boolean isRolling = app.kind == Kind.DEPLOYMENT && !app.isRecreated;
    List<Replica> old = app.pods(pod -> pod.release != app.release);
    for (Replica pod : old) {
      int spare = app.pods(Replica::isReady).size() - app.replicas + (isRolling ? 0 : 1);
      if (app.isRecreated || !pod.isReady() || spare > 0) {
        delete(pod);
      }
    }
    List<Replica> current = app.pods(pod -> pod.release == app.release);
    current.stream().skip(app.replicas).forEach(this::delete);
    if (app.kind == Kind.DAEMON_SET) {
      hosts.stream()
          .filter(host -> !host.isOff && app.pods.stream().noneMatch(pod -> pod.host == host))
          .forEach(host -> create(app, host));
      return;
    } else if (app.isRecreated && app.pods.stream().anyMatch(pod -> pod.release != app.release)) {
      return;
    }
    int present = app.kind == Kind.DEPLOYMENT ? app.pods(pod -> true).size() : app.pods.size();
    int room = app.replicas - present + ((isRolling && !old.isEmpty()) ? 1 : 0);
    for (int i = 0; i < Math.min(room, app.replicas - current.size()); i++) {
      create(app, null);
    }
  }

  private void create(App app, Host given) {
    Replica pod = new Replica(app, app.name + "-" + numbers++, nowMillis);
    app.pods.add(pod);
    pod.cause = app.badRelease;
    pod.host = given;
    boolean isUnplaced = pod.cause != null && pod.cause.kind.equals("pending");
    if (isUnplaced || (isAutoscaling && given == null)) {
      int track = play(pod, "pending", 0);
      if (!isUnplaced) {
        after(
            random.nextInt(240_000),
            () -> {
              if (pod.track == track) {
                start(pod);
              }
            });
      }
    } else {
      start(pod);
    }
  }

  private void start(Replica pod) {
    List<Host> usable = hosts.stream().filter(it -> !it.isOff && !it.object.isCordoned()).toList();
    pod.host = pod.host != null ? pod.host : usable.get(random.nextInt(usable.size()));
    pod.placedMillis = nowMillis;
    pod.startedMillis = nowMillis;
    play(pod, pod.cause != null ? "pull" : "start", 1_000L * pod.app.startSeconds);
  }

  void delete(Replica pod) {
    if (pod.isDeleted) {
      return;
    }
    pod.isDeleted = true;
    if (pod.host != null && pod.host.isOff) {
      // Its machine cannot confirm the end.
      List<Step> lost = Recording.track("lost");
      Step last = lost.get(lost.size() - 1);
      pod.track++;
      apply(pod, last, nowMillis - last.atMillis());
    } else if (pod.host == null || !pod.isServing()) {
      // A sidecar that is DEAD stays so.
      int track = ++pod.track;
      markDeleted(pod);
      after(
          pod.host == null ? 100 : 6_000,
          () -> {
            if (pod.track == track) {
              remove(pod);
            }
          });
    } else {
      // The recording has the sidecar's goodbye at the end. It may come as soon as the pod ends.
      if (pod.name.hashCode() % 2 == 0) {
        pod.health = Health.LEFT;
        sidecars.remove(pod.id());
      }
      play(pod, "stop", 0);
    }
  }

  private void markDeleted(Replica pod) {
    Pod was = pod.object;
    pod.object =
        was == null
            ? null
            : new Pod(
                was.namespace(),
                was.name(),
                was.owner(),
                was.machine(),
                was.hasSidecar(),
                was.demand(),
                was.mayBeEjected(),
                true,
                was.isPending(),
                was.isReady(),
                was.wasReady(),
                was.isDark(),
                was.placedMillis(),
                nowMillis + 35_000,
                was.readyChangedMillis(),
                was.trouble(),
                was.crash());
  }

  private void remove(Replica pod) {
    pod.app.pods.remove(pod);
    if (pod.health != null && !isDead(pod)) {
      sidecars.remove(pod.id());
    } else if (pod.health == Health.CHECKS_FAIL) {
      after(35_000, () -> pod.health = Health.DEAD);
    }
  }

  static boolean isDead(Replica pod) {
    return pod.health.isFailing() && !pod.health.isLive();
  }

  /** Lets a pod follow a track instead of its present one. Its program may take longer to start. */
  int play(Replica pod, String name, long startMillis) {
    int track = ++pod.track;
    long eventMillis = nowMillis;
    int restarts =
        pod.object == null || pod.object.crash() == null
            ? pod.restarts
            : Math.max(pod.restarts, pod.object.crash().restarts());
    pod.restarts = restarts;
    List<Step> steps = Recording.track(name);
    // A busy cluster is a little late.
    long lagMillis = random.nextInt(1_000);
    for (Step step : steps) {
      String health = step.state().path("health").asString("");
      boolean isStart =
          name.equals("start")
              && (health.equals("WELL") || step.equals(steps.get(steps.size() - 1)));
      long extraMillis = isStart ? startMillis : 0;
      if (health.equals("NEVER_STARTED") && pod.app.hasStartupProbe()) {
        extraMillis = 300_000;
      }
      long shiftMillis = extraMillis;
      boolean isEviction = name.matches("lost|dark") && step.atMillis() > 300_000;
      after(
          step.atMillis() + lagMillis + shiftMillis,
          () -> {
            if (pod.track == track && !(isEviction && pod.app.kind == Kind.DAEMON_SET)) {
              apply(pod, step, eventMillis + shiftMillis);
            }
          });
    }
    return track;
  }

  private void apply(Replica pod, Step step, long eventMillis) {
    if (step.kind().equals("Sidecar")) {
      pod.health = Health.valueOf(step.state().path("health").asString());
      pod.isSilent = pod.health == Health.DEAD && pod.host.isOff;
      if (pod.health == Health.LEFT) {
        sidecars.remove(pod.id());
      } else if (pod.app.hasSidecars) {
        sidecars.put(pod.id(), pod);
      }
      return;
    } else if (step.state().isEmpty()) {
      remove(pod);
      return;
    } else if (pod.object != null && !step.state().has("conditions")) {
      // It has been waiting for a machine.
      return;
    }
    ObjectNode status = step.replay(eventMillis, pod.startedMillis, pod.restarts);
    for (JsonNode condition : status.path("conditions")) {
      if (condition.path("type").asString().equals("PodScheduled") && pod.host != null) {
        ((ObjectNode) condition).put("lastTransitionTime", Recording.time(pod.placedMillis));
      }
    }
    if (!pod.app.hasSidecars) {
      status.remove("initContainerStatuses");
    }
    pod.isDeleted |= status.has("deletionTimestamp");
    String kind = pod.app.kind == Kind.DEPLOYMENT ? "ReplicaSet" : word(pod.app.kind);
    pod.object =
        pod(pod.name, kind, pod.app.name, pod.host, pod.app.hasSidecars, pod.createdMillis, status);
  }

  private static Pod pod(
      String name,
      String kind,
      String owner,
      Host host,
      boolean hasSidecar,
      long createdMillis,
      ObjectNode status) {
    ObjectNode pod = status.objectNode();
    ObjectNode metadata = metadata(pod, name, createdMillis);
    metadata
        .putArray("ownerReferences")
        .addObject()
        .put("controller", true)
        .put("kind", kind)
        .put("name", owner);
    if (status.has("deletionTimestamp")) {
      metadata.set("deletionTimestamp", status.get("deletionTimestamp"));
    }
    ObjectNode spec = pod.putObject("spec").put("nodeName", host == null ? "" : host.name);
    if (hasSidecar) {
      spec.putArray("initContainers")
          .addObject()
          .put("name", "phial-agent")
          .put("restartPolicy", "Always");
    }
    return Pod.of(new JsonView(pod.set("status", status)));
  }

  private static ObjectNode metadata(ObjectNode object, String name, long createdMillis) {
    return object
        .putObject("metadata")
        .put("namespace", "shop")
        .put("name", name)
        .put("uid", name)
        .put("creationTimestamp", Recording.time(createdMillis));
  }

  /** Runs a Job, and deletes it after ten minutes. */
  void runJob(String name, String track) {
    long eventMillis = nowMillis;
    for (Step step : Recording.track(track)) {
      after(
          step.atMillis(),
          () -> {
            ObjectNode status = step.replay(eventMillis, eventMillis, 0);
            if (step.kind().equals("Pod")) {
              jobPods.put(name, pod(name, "Job", name, hosts.get(0), false, eventMillis, status));
              return;
            }
            ObjectNode job = status.objectNode();
            metadata(job, name, eventMillis).putObject("annotations").put("phial.io/watch", "true");
            jobs.put(name, Workload.Job.of(new JsonView(job.set("status", status))));
          });
    }
    after(
        600_000,
        () -> {
          jobs.remove(name);
          jobPods.remove(name);
        });
  }

  List<Replica> podsOn(Host host) {
    return apps.stream().flatMap(app -> app.pods.stream()).filter(pod -> pod.host == host).toList();
  }

  /**
   * Switches a machine off, and on again after a time.
   *
   * @param isMarked whether the nodes mark a pod as not ready
   */
  void switchOff(Host host, long millis, Predicate<Replica> isMarked) {
    host.isOff = true;
    for (Replica pod : podsOn(host)) {
      if (pod.isDeleted) {
        remove(pod);
        pod.track++;
      } else {
        play(pod, isMarked.test(pod) ? "dark" : "lost", 0);
      }
    }
    playMachine(host, "machine-lost");
    after(
        millis,
        () -> {
          host.isOff = false;
          podsOn(host).forEach(pod -> play(pod, pod.isDeleted ? "evicted-back" : "back", 0));
          playMachine(host, "machine-back");
        });
  }

  private void playMachine(Host host, String track) {
    long eventMillis = nowMillis;
    for (Step step : Recording.track(track)) {
      after(
          step.atMillis(),
          () -> {
            ObjectNode node = (ObjectNode) JsonView.parse("{}").node();
            metadata(node, host.name, 0);
            node.putObject("spec").put("unschedulable", host.object.isCordoned());
            host.object =
                KubernetesSnapshot.Machine.of(
                    new JsonView(node.set("status", step.replay(eventMillis, 0, 0))));
          });
    }
  }
}
