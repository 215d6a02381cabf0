package io.phial.controller;

import static io.phial.controller.SimulatedCluster.NEVER;
import static io.phial.controller.Week.MINUTE;

import io.phial.controller.SimulatedCluster.App;
import io.phial.controller.SimulatedCluster.Cause;
import io.phial.controller.SimulatedCluster.Replica;
import io.phial.core.alert.Alert;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Judges what the receivers hear by the pods that really serve. It reads nothing that the
 * controller or the nodes have concluded.
 *
 * <ol>
 *   <li>Each alert has a cause of its own, so planned changes are silent.
 *   <li>A workload that is below its minimum for long, or again and again, is critical. So is a
 *       failed Job.
 *   <li>Other trouble has at least a warning.
 *   <li>Nothing else is critical.
 *   <li>An alert ends after its cause.
 *   <li>A controller that is blind for long says so. Until it can judge again, the rest may wait.
 * </ol>
 */
final class WeekRules {
  private static final Set<String> REPEATED = Set.of("flap", "stalls", "liveness");

  /** Repeated outages count for five minutes, and an alert that has relapsed waits five more. */
  private static final long END_MILLIS = 12 * MINUTE;

  /** A chat hears at most twice a minute. */
  private static final long CHAT_MILLIS = 40_000;

  private static final class Truth {
    /** When it last had fewer serving pods than its minimum. */
    long lowMillis;

    /** Since when faults alone have kept it below its minimum. */
    long downMillis = NEVER;

    long plannedMillis;
    int fewestReplicas = Integer.MAX_VALUE;
    int mostReplicas;
  }

  final Map<String, Integer> counts = new TreeMap<>();
  long restartedMillis;
  long handedOverMillis;
  boolean hasEmptiedService;
  private final SimulatedCluster cluster;
  private final boolean hasDarkMachines;
  private final List<Cause> causes = new ArrayList<>();
  private final Map<App, Truth> truths = new HashMap<>();
  private final Map<Replica, Long> outSinceMillis = new HashMap<>();

  /** By key and severity, as Alertmanager keeps them. */
  private final Map<String, Alert> paged = new TreeMap<>();

  private final Map<String, Alert> chatted = new TreeMap<>();
  private final Set<String> episodes = new HashSet<>();
  private final List<String> log = new ArrayList<>();
  private SimulatedWatch.State watch = SimulatedWatch.State.CURRENT;
  private Cause blindness;

  /** When the controller can judge again after its latest outage. */
  private long sightMillis;

  /** When a watch was last silent or refused. */
  private long delayedMillis;

  private long calmMillis;
  private String finding = "";

  WeekRules(SimulatedCluster cluster, boolean hasDarkMachines) {
    this.cluster = cluster;
    this.hasDarkMachines = hasDarkMachines;
  }

  String finding() {
    return finding;
  }

  void log(String text) {
    log.add(cluster.nowMillis / 1_000 % 1_000_000 + " " + text);
  }

  private void require(boolean holds, String rule, String subject) {
    if (!holds && finding.isEmpty()) {
      log("FINDING");
      List<String> apps =
          cluster.apps.stream()
              .map(it ->
                  String.format(
                      Locale.ROOT,
                      "%s %s sidecars=%s recreated=%s replicas=%d min=%d start=%d",
                      it.name,
                      it.kind,
                      it.hasSidecars,
                      it.isRecreated,
                      it.replicas,
                      it.givenMin,
                      it.startSeconds))
              .toList();
      finding =
          rule
              + ": "
              + subject
              + "\ndarkMachines="
              + hasDarkMachines
              + "\n"
              + String.join("\n", apps)
              + "\n"
              + String.join("\n", log.subList(Math.max(0, log.size() - 60), log.size()));
    }
  }

  void onPlanned(App app, String what) {
    log(app.name + ": " + what);
    counts.merge("planned", 1, Integer::sum);
    truth(app).plannedMillis = cluster.nowMillis;
  }

  void onWatch(SimulatedWatch.State state) {
    long nowMillis = cluster.nowMillis;
    if (state != watch) {
      log("the watch is " + state);
      counts.merge(state.name(), 1, Integer::sum);
      if (state == SimulatedWatch.State.AWAY) {
        blindness = begin("blind", Reconciler.ID);
        sightMillis = NEVER;
      } else if (watch == SimulatedWatch.State.AWAY) {
        end(blindness);
        sightMillis = nowMillis + Math.min(MINUTE, nowMillis - blindness.fromMillis);
      } else {
        delayedMillis = nowMillis;
      }
      watch = state;
    }
    if (state == SimulatedWatch.State.AWAY && nowMillis - blindness.fromMillis > 100_000) {
      require(isTold(paged, Reconciler.ID, true), "blind and silent", Reconciler.ID);
    }
  }

  Cause begin(String kind, String subject) {
    log(subject + " begins: " + kind);
    counts.merge(kind, 1, Integer::sum);
    causes.removeIf(cause -> cluster.nowMillis - cause.toMillis > 60 * MINUTE);
    Cause cause = new Cause(kind, subject, cluster.nowMillis);
    causes.add(cause);
    return cause;
  }

  void end(Cause cause) {
    log(cause.subject + " ends: " + cause.kind);
    cause.toMillis = cluster.nowMillis;
  }

  boolean hasCause() {
    return causes.stream().anyMatch(cause -> cause.toMillis == NEVER);
  }

  /**
   * Demands an alert after a time, if the pod is still there. It is critical if the pod is needed.
   */
  void expect(Cause cause, long millis, boolean mayBeCritical, Replica... pods) {
    cluster.after(
        millis,
        () -> {
          // The count of outages begins again with a new controller, or on another node.
          long countedMillis = cluster.nowMillis - Math.max(restartedMillis, handedOverMillis);
          // So it does after an outage, which may also hide a crash that is over.
          if (sightMillis > cause.fromMillis) {
            return;
          }
          if (cause.toMillis != NEVER && REPEATED.contains(cause.kind)) {
            return;
          } else if (REPEATED.contains(cause.kind) && countedMillis < millis) {
            expect(cause, millis, mayBeCritical, pods);
            return;
          }
          boolean isCritical = mayBeCritical;
          for (Replica pod : pods) {
            if (pod.isDeleted || (pod.cause != null && pod.cause != cause)) {
              return;
            }
            isCritical &=
                pod.app.replicas - 1 < pod.app.min(truth(pod.app).fewestReplicas)
                    && truth(pod.app).plannedMillis < cause.fromMillis - 10 * MINUTE;
          }
          require(
              isTold(paged, cause.subject, isCritical),
              isCritical ? "not critical" : "no alert",
              cause.subject);
        });
  }

  void onPage(Notification notice) {
    Alert alert = notice.alert();
    String name = alert.key() + " " + alert.isWarning();
    if (notice.isRegraded()) {
      paged.remove(alert.key() + " " + !alert.isWarning());
    }
    boolean isNew = !paged.containsKey(name);
    paged.compute(name, (same, before) -> alert.isOpen() ? alert : null);
    if (notice.news() != Update.REPEATED) {
      log(
          "PAGER "
              + notice.news()
              + (alert.isWarning() ? " warning " : " critical ")
              + alert.subject()
              + " "
              + alert.reason()
              + " "
              + alert.members());
    }
    if (episodes.add(alert.key() + " " + alert.openedAtMillis())) {
      counts.merge("alerts", 1, Integer::sum);
      findCause(alert);
    }
    if (isNew && !alert.isWarning() && notice.news() != Update.CLOSED) {
      counts.merge("critical", 1, Integer::sum);
      require(wasLow(alert, 2 * MINUTE), "critical with its minimum met", alert.subject());
    }
  }

  void onChat(Notification notice) {
    Alert alert = notice.alert();
    chatted.compute(alert.key(), (same, before) -> alert.isOpen() ? alert : null);
  }

  /**
   * Nobody knows at the first of repeated failures that more will follow, so its alert may close.
   */
  private void findCause(Alert alert) {
    Cause found =
        causes.stream()
            .filter(cause -> cause.subject.equals(alert.subject()))
            .filter(cause -> cluster.nowMillis - cause.toMillis < 2 * MINUTE)
            .filter(cause -> cause.alerts < (REPEATED.contains(cause.kind) ? 2 : 1))
            .min(Comparator.comparingLong(cause -> cause.toMillis))
            .orElse(null);
    if (found != null) {
      found.alerts++;
    } else {
      require(
          isOnlySign(alert) || isUnexplained(alert),
          "an alert without a cause of its own",
          alert.subject());
    }
  }

  /**
   * Returns whether a workload's silent sidecars are all that anybody can know of a lost machine.
   * Its alert cannot wait for Kubernetes, because its pods may as well be frozen. The silence of a
   * pod that is being deleted is no sign.
   */
  private boolean isOnlySign(Alert alert) {
    return !hasDarkMachines
        && !alert.isWarning()
        && cluster.hosts.stream()
            .filter(
                host -> host.loss != null && alert.openedAtMillis() - host.loss.fromMillis < MINUTE)
            .map(host ->
                cluster.podsOn(host).stream()
                    .filter(pod ->
                        pod.app.hasSidecars
                            && (pod.app.subject().equals(alert.subject())
                                || (!pod.isDeleted && !hasOwnCause(pod.app))))
                    .map(pod -> pod.app.subject())
                    .distinct()
                    .toList())
            .anyMatch(subjects -> subjects.equals(List.of(alert.subject())));
  }

  /** A blind controller cannot tell the nodes why the sidecars on a machine are silent. */
  private boolean isUnexplained(Alert alert) {
    return alert.openedAtMillis() < sightMillis
        && cluster.sidecars.values().stream()
            .anyMatch(pod -> pod.isSilent && pod.app.subject().equals(alert.subject()));
  }

  private boolean hasOwnCause(App app) {
    return causes.stream()
        .anyMatch(
            it -> it.subject.equals(app.subject()) && cluster.nowMillis - it.toMillis < END_MILLIS);
  }

  private boolean wasLow(Alert alert, long withinMillis) {
    Predicate<App> isNamed =
        app -> app.subject().equals(alert.subject()) || alert.hasHit(app.subject()::equals);
    return alert.kind() == Alert.Kind.CLIENT
        || (alert.kind() == Alert.Kind.MACHINE && hasEmptiedService)
        || cluster.apps.stream()
            .filter(isNamed)
            .anyMatch(app -> cluster.nowMillis - truth(app).lowMillis < withinMillis);
  }

  /** The alert about a lost machine tells of the workloads that have lost a pod with it. */
  private boolean isTold(Map<String, Alert> heard, String subject, boolean isCritical) {
    Set<String> subjects = new HashSet<>(Set.of(subject));
    causes.stream()
        .filter(cause -> cause.hit.contains(subject))
        .forEach(cause -> subjects.add(cause.subject));
    return heard.values().stream()
        .anyMatch(
            alert -> subjects.contains(alert.subject()) && !(isCritical && alert.isWarning()));
  }

  private Truth truth(App app) {
    return truths.computeIfAbsent(app, first -> new Truth());
  }

  /** Call before the receivers hear anything. */
  void observe() {
    for (App app : cluster.apps) {
      if (app.pods(Replica::isServing).size()
          < app.min(Math.max(app.replicas, truth(app).mostReplicas))) {
        truth(app).lowMillis = cluster.nowMillis;
      }
    }
  }

  void check() {
    long nowMillis = cluster.nowMillis;
    outSinceMillis.keySet().removeIf(pod -> pod.cause == null || pod.isDeleted || pod.isServing());
    cluster.apps.forEach(app -> check(app, truth(app), nowMillis));
    // The successors of pods may need a machine, and then minutes to start.
    boolean isBusy =
        hasCause()
            || cluster.apps.stream()
                .anyMatch(app ->
                    app.pods(Replica::isServing).size() < app.replicas
                        && cluster.hosts.stream().noneMatch(it -> it.isOff));
    calmMillis = isBusy ? nowMillis : calmMillis;
    for (Alert alert : paged.values()) {
      require(nowMillis - calmMillis < END_MILLIS, "an alert that does not end", alert.subject());
      require(
          alert.isWarning() || wasLow(alert, END_MILLIS + 4 * MINUTE),
          "still critical",
          alert.subject());
    }
    require(
        chatted.isEmpty() || nowMillis - calmMillis < END_MILLIS,
        "the chat hears of no end",
        "" + chatted.keySet());
  }

  private void check(App app, Truth truth, long nowMillis) {
    int serving = app.pods(Replica::isServing).size();
    // A daemon is not needed on a drained machine.
    int needed =
        app.replicas
            - (int)
                cluster.hosts.stream()
                    .filter(it -> app.kind == Workload.Kind.DAEMON_SET && it.object.isCordoned())
                    .count();
    // The minimum follows a change of the replicas only as pods arrive.
    boolean isSteady = serving == app.replicas && nowMillis - truth.plannedMillis > MINUTE;
    truth.fewestReplicas = Math.min(isSteady ? needed : truth.fewestReplicas, needed);
    truth.mostReplicas = isSteady ? app.replicas : Math.max(truth.mostReplicas, app.replicas);
    List<Replica> out =
        app.pods(pod -> pod.cause != null && pod.cause.toMillis == NEVER && !pod.isServing());
    long waitMillis = 0;
    for (Replica pod : out) {
      long sinceMillis = outSinceMillis.computeIfAbsent(pod, first -> nowMillis);
      long ownMillis = waitMillis(pod);
      waitMillis = Math.max(waitMillis, ownMillis);
      demand(app, false, sinceMillis, Math.max(ownMillis, 100_000));
    }
    int min = app.min(truth.fewestReplicas);
    boolean isDown = !out.isEmpty() && serving < min && needed - out.size() < min;
    truth.downMillis = isDown ? Math.min(truth.downMillis, nowMillis) : NEVER;
    if (isDown) {
      long lastMillis =
          out.stream().mapToLong(outSinceMillis::get).reduce(truth.downMillis, Math::max);
      demand(app, true, lastMillis, waitMillis);
    }
  }

  /** Returns how long the guide allows from the failure of a pod to the pager. */
  private long waitMillis(Replica pod) {
    App app = pod.app;
    // A controller calls nothing late in its first minute.
    long restartMillis = cluster.nowMillis - restartedMillis < 3 * MINUTE ? MINUTE : 0;
    long startMillis = 2 * MINUTE + (app.hasStartupProbe() ? 5 * MINUTE : 0);
    boolean isSuccessor =
        app.pods.stream().anyMatch(it -> it.isDeleted || (it.cause == null && !it.isServing()));
    return switch (pod.cause.kind) {
      case "hang", "all hang" ->
          (app.hasSidecars && !isSuccessor) ? 20_000 : 100_000 + restartMillis;
      case "pull" ->
          (pod.host == null ? 5 * MINUTE : pod.placedMillis - pod.createdMillis + startMillis)
              + 40_000
              + restartMillis;
      case "pending" -> 5 * MINUTE + 40_000 + restartMillis;
      default -> 100_000 + restartMillis;
    };
  }

  private void demand(App app, boolean isCritical, long sinceMillis, long waitMillis) {
    String rule = isCritical ? "not critical" : "no alert";
    long delayMillis = delayedMillis > sinceMillis ? 15_000 : 0;
    long lateMillis =
        cluster.nowMillis - Math.max(sinceMillis, sightMillis) - waitMillis - delayMillis;
    require(lateMillis <= 0 || isTold(paged, app.subject(), isCritical), rule, app.subject());
    require(
        lateMillis <= CHAT_MILLIS || isTold(chatted, app.subject(), isCritical),
        rule + " in the chat",
        app.subject());
  }
}
