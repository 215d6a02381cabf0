package io.phial.controller;

import static io.phial.controller.SimulatedCluster.NEVER;

import io.phial.controller.SimulatedCluster.App;
import io.phial.controller.SimulatedCluster.Cause;
import io.phial.controller.SimulatedCluster.Host;
import io.phial.controller.SimulatedCluster.Replica;
import io.phial.controller.Workload.Kind;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.AlertTable.Impact;
import io.phial.core.alert.FailureCounts;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.NotificationScheduler;
import io.phial.core.alert.ScanResult;
import io.phial.core.health.ExpectedSet;
import io.phial.core.health.Health;
import io.phial.protocol.BeatLine;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * One random week. The real controller reads a {@link SimulatedCluster}, and the real rules of the
 * alerts read what it tells the nodes. {@link WeekRules} judges what a pager and a chat hear.
 */
final class Week implements PhialApi {
  static final long MINUTE = 60_000;
  private static final long MONDAY = Instant.parse("2026-06-01T00:00:00Z").toEpochMilli();
  private static final long CLOSE_AFTER = 5 * MINUTE;
  private static final int BURSTS = 7;

  private final Random random;
  private final SimulatedCluster cluster;
  private final WeekRules rules;
  private final boolean hasDarkMachines;
  private final Map<String, Map<String, String>> expected = new TreeMap<>();
  private final Set<String> failedJobs = new TreeSet<>();
  private final List<Condition> darkMachines = new ArrayList<>();
  private Reconciler reconciler = new Reconciler(this, "");
  private AlertTable table = new AlertTable(CLOSE_AFTER, true, List.of());
  private NotificationScheduler pager =
      new NotificationScheduler(
          NotificationScheduler.Style.MIRROR, 0, true, NotificationScheduler.State.EMPTY);
  private NotificationScheduler chat =
      new NotificationScheduler(
          NotificationScheduler.Style.CHAT, 0, true, NotificationScheduler.State.EMPTY);
  private long passedMillis;
  private final SimulatedWatch watch;
  private Blindness blindness = new Blindness(MONDAY);
  private KubernetesSnapshot seen;
  private boolean isControllerDead;

  Week(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    cluster = new SimulatedCluster(random, MONDAY);
    watch = new SimulatedWatch(seed);
    hasDarkMachines = random.nextBoolean();
    rules = new WeekRules(cluster, hasDarkMachines);
    for (int i = 0; i < 4; i++) {
      cluster.hosts.add(new Host("m" + i));
    }
    for (int i = 0, count = 2 + random.nextInt(4); i < count; i++) {
      addApp("app" + i);
    }
    cluster.after(0, () -> {});
    for (int burst = 0; burst < BURSTS; burst++) {
      long atMillis = (24L * burst + 1 + random.nextInt(20)) * 60 * MINUTE;
      watch.plan(MONDAY + atMillis);
      for (int i = 0, count = 1 + random.nextInt(4); i < count; i++) {
        cluster.after(atMillis + between(0, 8 * MINUTE), this::happen);
      }
    }
  }

  private void addApp(String name) {
    App app =
        new App(
            name,
            any(List.of(Kind.DEPLOYMENT, Kind.DEPLOYMENT, Kind.STATEFUL_SET, Kind.DAEMON_SET)));
    int replicas = app.kind == Kind.DAEMON_SET ? cluster.hosts.size() : 1 + random.nextInt(4);
    app.hasSidecars = random.nextBoolean();
    app.isRecreated = app.kind == Kind.DEPLOYMENT && random.nextInt(4) == 0;
    app.givenMin =
        (app.kind != Kind.DAEMON_SET && random.nextInt(4) == 0) ? 1 + random.nextInt(replicas) : 0;
    app.startSeconds = any(List.of(0, 0, 20, 90, 250));
    cluster.scale(app, replicas);
    cluster.apps.add(app);
  }

  /** Plays the week, and returns the first finding with what led to it, or nothing. */
  String play() throws IOException {
    while (rules.finding().isEmpty()) {
      long nowMillis = cluster.nowMillis;
      boolean isCalm =
          table.rows().isEmpty()
              && nowMillis - cluster.changedMillis > 10 * MINUTE
              && watch.at(nowMillis) == SimulatedWatch.State.CURRENT
              && !rules.hasCause();
      if (isCalm && cluster.nextEventMillis() == NEVER) {
        break;
      }
      // Long after a change, only long waits are left, and the rules allow for coarse steps.
      long stepMillis = nowMillis - cluster.changedMillis < 30_000 ? 1_000 : 10_000;
      long nextMillis = Math.min(cluster.nextEventMillis(), watch.nextChangeMillis(nowMillis));
      cluster.advanceTo(
          Math.max(
              nowMillis + 1_000, Math.min(isCalm ? NEVER : nowMillis + stepMillis, nextMillis)));
      blindness.update(watch.gapAt(nowMillis), cluster.nowMillis);
      step(cluster.nowMillis);
    }
    return rules.finding();
  }

  Map<String, Integer> counts() {
    return rules.counts;
  }

  private void step(long nowMillis) throws IOException {
    SimulatedWatch.State state = watch.at(nowMillis);
    rules.onWatch(state);
    boolean isFailing = !blindness.failure().isEmpty();
    isControllerDead |= isFailing;
    if (nowMillis - passedMillis >= 2_000 && watch.gapAt(nowMillis).isEmpty()) {
      passedMillis = nowMillis;
      KubernetesSnapshot view = state == SimulatedWatch.State.SILENT ? seen : cluster.snapshot();
      seen = view;
      reconciler.pass(
          new KubernetesSnapshot(
              view.workloads(), view.pods(), view.machines(), Map.of(), blindness.isSettled()),
          nowMillis,
          () -> true);
      isControllerDead = isFailing;
    }
    rules.observe();
    table.step(survey().present(List.of()), nowMillis);
    List<Alert> alerts = table.alerts();
    for (NotificationScheduler receiver : List.of(pager, chat)) {
      List<NotificationScheduler.Notification> notices =
          receiver.poll(alerts, alert -> false, nowMillis);
      if (!notices.isEmpty()) {
        receiver.onAccepted(nowMillis);
        notices.forEach(receiver == pager ? rules::onPage : rules::onChat);
      }
    }
    table.dropClosed(alert -> pager.isSettled(alert) && chat.isSettled(alert), nowMillis);
    rules.check();
  }

  private HealthSurvey survey() {
    AlertTable.ScanRequest interest = table.interest();
    Map<String, ScanResult.Members> members = new HashMap<>();
    Map<String, Integer> live = new HashMap<>();
    for (Replica pod : cluster.sidecars.values()) {
      String group = "shop/" + pod.app.name;
      live.merge(group, pod.health.isLive() ? 1 : 0, Integer::sum);
      if (pod.health.isFailing()) {
        var failure = new ScanResult.Failure(pod.id(), pod.health.name(), 0);
        String machine = pod.isSilent ? pod.host.name : null;
        members.merge(
            group,
            ScanResult.Members.of(failure, pod.health, true, pod.isHung, machine),
            ScanResult.Members::plus);
      }
    }
    members
        .entrySet()
        .removeIf(it -> !it.getValue().isNews() && !interest.groups().contains(it.getKey()));
    List<HealthSurvey.Group> groups = new ArrayList<>();
    expected.forEach((id, options) -> {
      if (options.containsKey("min")) {
        int count =
            options.containsKey("live") ? number(options, "live") : live.getOrDefault(id, 0);
        var managed =
            new HealthSurvey.Managed(
                Reconciler.ID,
                options.getOrDefault("fault", ""),
                number(options, "failing"),
                options.containsKey("critical"),
                options.getOrDefault("machine", ""),
                options.containsKey("live") ? -1 : number(options, "ready"),
                List.of(options.getOrDefault("unready", "").split(",", -1)),
                BeatLine.millis(options.getOrDefault("replace-within", "2m")));
        groups.add(
            new HealthSurvey.Group(
                id, id + "/", number(options, "min"), count, true, false, managed));
      }
    });
    Map<String, Health> watched = new HashMap<>();
    Map<String, ScanResult.Explanation> reasons = new HashMap<>();
    List<FailureCounts.Count> failing = new ArrayList<>();
    for (String id : failedJobs) {
      watched.put(id, Health.RUN_FAILED);
      reasons.put(id, new ScanResult.Explanation("run failed", "", "", ""));
      failing.add(new FailureCounts.Count(id, false, List.of(id), 0, "", false, false));
    }
    watched.put(Reconciler.ID, isControllerDead ? Health.DEAD : Health.WELL);
    if (isControllerDead) {
      String id = Reconciler.ID;
      reasons.put(id, new ScanResult.Explanation("blind", "", "", ""));
      failing.add(new FailureCounts.Count(id, false, List.of(id), 0, "", false, false));
    }
    var findings = new ScanResult(failing, watched, reasons, members, List.of(), Map.of());
    var answer =
        new HealthSurvey.Answer(
            "n", 0, cluster.nowMillis, findings, List.of(), darkMachines, List.of());
    return new HealthSurvey(
        "n",
        List.of(answer),
        List.of(),
        groups,
        List.of(),
        Set.of(),
        Set.of(),
        ExpectedSet.NOTHING,
        id -> false,
        HealthSurvey.Coverage.WHOLE,
        hasDarkMachines ? HealthSurvey.MachineWatch.AGENTS : HealthSurvey.MachineWatch.CONTROLLER);
  }

  private static int number(Map<String, String> options, String name) {
    return Integer.parseInt(options.getOrDefault(name, "0"));
  }

  private void happen() {
    App app = any(cluster.apps);
    List<Replica> well =
        app.pods(pod -> pod.cause == null && pod.isServing() && pod.release == app.release);
    Replica pod = well.isEmpty() ? null : any(well);
    String kind =
        any(
            List.of(
                "rollout",
                "rollout",
                "scale",
                "drain",
                "restart",
                "handover",
                "succeeds",
                "fails",
                "lost",
                "lost",
                "pull",
                "pending",
                "crash",
                "loop",
                "unready",
                "hang",
                "all hang",
                "flap",
                "stalls",
                "liveness"));
    switch (kind) {
      case "rollout", "scale" -> change(app, kind);
      case "drain", "lost" -> takeMachine(kind);
      case "restart" -> {
        rules.log("the controller restarts");
        reconciler = new Reconciler(this, "");
        blindness = new Blindness(cluster.nowMillis);
        rules.restartedMillis = cluster.nowMillis;
      }
      case "handover" -> {
        rules.log("another node evaluates");
        table = new AlertTable(CLOSE_AFTER, true, table.rows());
        pager =
            new NotificationScheduler(NotificationScheduler.Style.MIRROR, 0, true, pager.state());
        chat = new NotificationScheduler(NotificationScheduler.Style.CHAT, 0, true, chat.state());
        rules.handedOverMillis = cluster.nowMillis;
      }
      case "succeeds", "fails" -> runJob(kind);
      case "pull", "pending" -> release(app, kind);
      default -> {
        if (pod != null && (app.hasSidecars || !kind.equals("stalls"))) {
          sicken(kind.equals("all hang") ? well : List.of(pod), kind);
        }
      }
    }
  }

  private void change(App app, String kind) {
    if (app.badRelease != null
        || (kind.equals("scale") && (app.kind == Kind.DAEMON_SET || app.givenMin > 0))) {
      return;
    }
    cluster.isAutoscaling = random.nextInt(3) == 0;
    cluster.after(MINUTE, () -> cluster.isAutoscaling = false);
    if (kind.equals("rollout")) {
      app.release++;
    } else {
      cluster.scale(app, random.nextInt(6));
    }
    rules.onPlanned(
        app, kind + " to " + app.replicas + (cluster.isAutoscaling ? " on new machines" : ""));
  }

  private void runJob(String kind) {
    String name = "job" + cluster.nowMillis;
    cluster.runJob(name, kind);
    if (kind.equals("fails")) {
      Cause cause = rules.begin(kind, "shop/" + name);
      rules.expect(cause, MINUTE, true);
      cluster.after(11 * MINUTE, () -> rules.end(cause));
    }
  }

  private void release(App app, String kind) {
    if (app.badRelease != null
        || app.replicas == 0
        || (app.kind == Kind.DAEMON_SET && kind.equals("pending"))) {
      return;
    }
    Cause cause = rules.begin(kind, app.subject());
    app.release++;
    app.badRelease = cause;
    cluster.after(
        between(9 * MINUTE, 20 * MINUTE),
        () -> {
          app.release++;
          app.badRelease = null;
          rules.end(cause);
        });
  }

  private void sicken(List<Replica> pods, String kind) {
    Cause cause = rules.begin(kind, pods.get(0).app.subject());
    long millis = between(20_000, 12 * MINUTE);
    long periodMillis = kind.equals("liveness") ? 100_000 : between(70_000, 4 * MINUTE);
    Replica first = pods.get(0);
    pods.forEach(pod -> pod.cause = cause);
    switch (kind) {
      case "crash" -> {
        restart(first, "crash");
        millis = 5_000;
        rules.expect(cause, 30_000, false, first);
      }
      case "loop" -> {
        cluster.play(first, "loop", 0);
        later(first, millis, () -> cluster.delete(first));
      }
      case "unready" -> outage(first, "unready", "ready", millis + 10_000);
      case "hang", "all hang" -> {
        for (Replica pod : pods) {
          outage(pod, "hang", "thaw", millis);
        }
      }
      default -> {
        millis = 8 * periodMillis;
        for (int i = 0; i < 8; i++) {
          later(first, i * periodMillis, () -> dip(first, kind));
        }
        rules.expect(cause, 3 * periodMillis + MINUTE, true, first);
      }
    }
    cluster.after(
        millis + 12_000,
        () -> {
          pods.stream().filter(pod -> pod.cause == cause).forEach(pod -> pod.cause = null);
          rules.end(cause);
        });
  }

  /** Each of these is too short for an alert of its own. */
  private void dip(Replica pod, String kind) {
    switch (kind) {
      case "flap" -> outage(pod, "unready", "ready", 40_000);
      case "stalls" -> outage(pod, "hang", "thaw", 8_000);
      default -> {
        // The kubelet waits before it starts a container again that has ended before.
        outage(pod, "unready", "restart", 35_000);
        later(pod, 40_000, () -> pod.restarts++);
        later(pod, 40_000, () -> pod.startedMillis = cluster.nowMillis);
      }
    }
  }

  private void restart(Replica pod, String track) {
    cluster.play(pod, track, 0);
    later(pod, 4_000, () -> pod.startedMillis = cluster.nowMillis);
  }

  private void outage(Replica pod, String begin, String end, long millis) {
    cluster.play(pod, begin, 0);
    pod.isHung = begin.equals("hang");
    later(
        pod,
        millis,
        () -> {
          cluster.play(pod, end, 0);
          later(pod, 2_000, () -> pod.isHung = false);
        });
  }

  /** Goes on with a pod's trouble, unless something else has happened to it. */
  private void later(Replica pod, long millis, Runnable action) {
    Cause cause = pod.cause;
    cluster.after(
        millis,
        () -> {
          if (pod.cause == cause && !pod.isDeleted) {
            action.run();
          }
        });
  }

  private void takeMachine(String kind) {
    Host host = any(cluster.hosts);
    // The recording has no machine that is lost under a pod that is starting or sick.
    Predicate<Replica> isBusy = pod -> pod.cause != null || !pod.isServing() || pod.isDeleted;
    if (cluster.hosts.stream().anyMatch(it -> it.loss != null || it.object.isCordoned())
        || cluster.podsOn(host).stream().anyMatch(isBusy)) {
      return;
    }
    long millis = between(90_000, 25 * MINUTE);
    if (kind.equals("drain")) {
      host.cordon(true);
      cluster.apps.forEach(app -> rules.onPlanned(app, "drain of " + host.name));
      cluster.podsOn(host).stream()
          .filter(pod -> pod.app.kind != Kind.DAEMON_SET)
          .forEach(cluster::delete);
      cluster.after(
          20_000,
          () -> {
            if (cluster.podsOn(host).stream().noneMatch(isBusy)) {
              cluster.switchOff(host, millis, pod -> hasDarkMachines);
            }
          });
      cluster.after(millis + MINUTE, () -> host.cordon(false));
      return;
    }
    Cause cause = rules.begin(kind, "_machines/" + host.name);
    host.loss = cause;
    List<Replica> pods = cluster.podsOn(host);
    pods.forEach(pod -> pod.cause = cause);
    pods.forEach(pod -> cause.hit.add(pod.app.subject()));
    Predicate<Replica> isLast =
        pod -> pod.app.pods(it -> it.isReady() && it.host != host).isEmpty();
    cluster.switchOff(host, millis, pod -> hasDarkMachines && !isLast.test(pod));
    if (hasDarkMachines) {
      boolean isWhole = pods.stream().noneMatch(isLast);
      List<Alert.Member> hit =
          pods.stream().map(pod -> new Alert.Member(pod.app.subject(), "")).distinct().toList();
      var action =
          new Condition(
              "action:" + cluster.nowMillis,
              Alert.Kind.MACHINE,
              cause.subject,
              1,
              "is dark",
              hit,
              isWhole ? 15_000 : 0);
      rules.hasEmptiedService = !isWhole;
      cluster.after(
          4_000, () -> darkMachines.add(action.with(isWhole ? Impact.WARNING : Impact.CRITICAL)));
      cluster.after(millis + 2_000, darkMachines::clear);
    }
    cluster.after(
        millis + 12_000,
        () -> {
          pods.forEach(pod -> pod.cause = null);
          host.loss = null;
          rules.end(cause);
        });
  }

  private long between(long fromMillis, long toMillis) {
    return fromMillis + random.nextInt((int) (toMillis - fromMillis));
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  @Override
  public Listing expectations() {
    return new Listing(new HashMap<>(expected), false);
  }

  @Override
  public List<DeadPod> deadPods() {
    return cluster.sidecars.values().stream()
        .filter(SimulatedCluster::isDead)
        .map(pod -> new DeadPod(pod.id(), pod.isSilent, false, "reported a failure"))
        .toList();
  }

  @Override
  public Set<String> unreliablePods(String group) {
    throw new AssertionError("the nodes can count a small group by themselves");
  }

  @Override
  public void expect(String id, Map<String, String> options) {
    rules.log("  controller: " + id + " " + options);
    expected.put(id, options);
  }

  @Override
  public void forget(String id) {
    rules.log("  controller forgets " + id);
    expected.remove(id);
    cluster.sidecars.remove(id);
    failedJobs.remove(id);
    table.retire(List.of("client:" + id, "group:" + id), id, cluster.nowMillis);
  }

  @Override
  public void report(String id, JobRules.Event event) {
    if (!event.failure().isEmpty()) {
      failedJobs.add(id);
    }
  }
}
