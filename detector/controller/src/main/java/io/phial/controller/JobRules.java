package io.phial.controller;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Cron;
import io.phial.core.spec.Schedule;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Turns CronJobs and Jobs into Phial's jobs and their runs.
 *
 * <p>The controller itself decides that a run is missing or too long. The nodes could not tell that
 * from an absent controller, so their own limits are only a backstop.
 */
final class JobRules {
  private static final long BACKSTOP_GRACE_NANOS = Nanos.DAY;
  private static final long GRACE_MILLIS = 300_000;
  private static final long RUN_MILLIS = Nanos.HOUR / Nanos.MILLI;

  /** A namespace that is being deleted may lose its Jobs before their CronJob. */
  private static final long DELETED_MILLIS = 15_000;

  /** What can happen to a run, in this order. */
  enum Step {
    START,
    LATE,
    END
  }

  /**
   * Something to report.
   *
   * @param run tells the runs of one job apart
   * @param failure with the cause first; empty unless the run has failed
   * @param exitCode 0 unless it has failed with one
   * @param log may be empty
   */
  record Event(String run, Step step, long atMillis, String failure, int exitCode, String log) {
    Event(String run, Step step, long atMillis, String failure) {
      this(run, step, atMillis, failure, 0, "");
    }

    /** Orders the events of a job. Kubernetes has only whole seconds. */
    long position() {
      return (atMillis / 1_000) * 1_000
          + switch (step) {
            case START -> 0;
            case LATE -> 1;
            case END -> 2;
          };
    }

    String key() {
      return run + " " + step;
    }
  }

  private JobRules() {}

  /**
   * Returns the schedule of a job in the words in which the nodes list it.
   *
   * @throws IllegalArgumentException if Phial cannot read a CronJob's schedule
   */
  static Map<String, String> options(Workload job, ManagerZone zone, long nowMillis) {
    CronJobSchedule own = scheduleOf(job);
    var schedule =
        new Schedule(
            own.cron(),
            zoneName(own, zone, nowMillis),
            TimeUnit.MILLISECONDS.toNanos(own.intervalMillis()),
            BACKSTOP_GRACE_NANOS,
            ClientSpec.JOB_NANOS_MAX);
    Map<String, String> options = new TreeMap<>();
    options.put("cron", schedule.cron());
    options.put("tz", schedule.zone());
    options.put(
        "interval",
        schedule.intervalNanos() == 0 ? "" : DurationText.exact(schedule.intervalNanos()));
    options.put("grace", DurationText.exact(schedule.graceNanos()));
    options.put("max-run", DurationText.exact(schedule.runNanosMax()));
    options.values().removeIf(String::isEmpty);
    return options;
  }

  /**
   * Returns the grace that keeps the nodes behind the controller for the first run after a time.
   * They know of only one zone, and expect the run of an hour that summer time skips.
   */
  static String backstopGrace(Workload job, ManagerZone zone, long afterMillis, long nowMillis) {
    long aheadMillis = graceMillis(job);
    CronJobSchedule own = scheduleOf(job);
    if (job instanceof CronJob cron && !own.cron().isEmpty()) {
      Cron onNodes = Cron.of(own.cron(), zoneName(own, zone, nowMillis));
      // After an edit of the schedule, the nodes may still count from the last run.
      long lastMillis = Math.min(afterMillis, cron.countsFromMillis());
      aheadMillis += dueMillis(cron, zone, afterMillis) - onNodes.nextMillis(lastMillis);
    }
    // The nodes suspect a job after half of its grace.
    boolean isEnough = aheadMillis <= BACKSTOP_GRACE_NANOS / 2 / Nanos.MILLI;
    return DurationText.exact(isEnough ? BACKSTOP_GRACE_NANOS : ClientSpec.JOB_NANOS_MAX);
  }

  private static String zoneName(CronJobSchedule schedule, ManagerZone zone, long atMillis) {
    return schedule.isInManagerZone() ? zone.name(atMillis) : schedule.zone();
  }

  /** Returns whether a job's schedule is unchanged. News of the manager's zone is no change. */
  static boolean isSameSchedule(Workload job, Map<String, String> before, Map<String, String> now) {
    Predicate<String> isSame = name -> Objects.equals(before.get(name), now.get(name));
    return !before.isEmpty()
        && isSame.test("cron")
        && isSame.test("interval")
        && (scheduleOf(job).isInManagerZone()
            ? ManagerZone.isName(before.getOrDefault("tz", ""))
            : isSame.test("tz"));
  }

  private static CronJobSchedule scheduleOf(Workload job) {
    return job instanceof CronJob cron && !cron.runsOnlyByHand()
        ? cron.schedule()
        : CronJobSchedule.NEVER;
  }

  private static long graceMillis(Workload job) {
    return job.name().annotations().millis("grace", GRACE_MILLIS);
  }

  /** Returns all that has happened to the runs of a job, oldest first. */
  static List<Event> events(
      Workload owner, List<Job> runs, KubernetesSnapshot cluster, long nowMillis) {
    List<Event> events = new ArrayList<>();
    for (Job run : runs) {
      List<Pod> pods = cluster.podsOf(run);
      if (run.endMillis() > 0) {
        events.add(end(run, pods));
      } else if (run.deletedMillis() > 0
          && owner instanceof CronJob cron
          && hasSucceededUnseen(run, cron, runs)) {
        events.add(new Event(run.uid(), Step.END, cron.succeededMillis(), ""));
      } else if (run.deletedMillis() > 0) {
        if (run.isOfCronJob()
            && nowMillis - run.deletedMillis() > DELETED_MILLIS
            && runs.stream().noneMatch(other -> hasSucceededSince(other, run.deletedMillis()))) {
          String failure = "deleted: " + run.name().key() + " had not ended";
          events.add(new Event(run.uid(), Step.END, run.deletedMillis(), failure));
        }
      } else if (run.startMillis() > 0 && (run.countsPods() || !pods.isEmpty())) {
        // Kubernetes sets that time before it tries to create a pod, which a quota may refuse.
        events.add(new Event(run.uid(), Step.START, run.startMillis(), ""));
        if (cluster.isSettled()) {
          lateness(run, pods, owner.name().annotations(), nowMillis).ifPresent(events::add);
        }
      } else if (cluster.isSettled()) {
        long dueMillis = run.createdMillis() + graceMillis(owner);
        if (nowMillis > dueMillis) {
          events.add(
              new Event(
                  run.uid(),
                  Step.LATE,
                  dueMillis,
                  "missed: " + run.name().key() + " has not started"));
        }
      }
    }
    events.sort(Comparator.comparingLong(Event::position));
    return events;
  }

  /**
   * A Job can end and go while no watch is open. Its CronJob then has a success of no other Job.
   */
  private static boolean hasSucceededUnseen(Job run, CronJob owner, List<Job> runs) {
    return owner.succeededMillis() >= run.createdMillis()
        && owner.succeededMillis() <= run.deletedMillis()
        && runs.stream()
            .noneMatch(
                other -> other.failure().isEmpty() && other.endMillis() >= run.createdMillis());
  }

  /** The report of a deletion waits, and must not undo the success of the Job that replaced it. */
  private static boolean hasSucceededSince(Job run, long millis) {
    return run.failure().isEmpty() && run.endMillis() >= millis / 1_000 * 1_000;
  }

  private static Event end(Job run, List<Pod> pods) {
    Pod.Crash crash =
        pods.stream()
            .flatMap(pod -> Optional.ofNullable(pod.crash()).stream())
            .max(Comparator.comparingLong(Pod.Crash::atMillis))
            .orElse(null);
    // After a deadline, the exit code only shows that Kubernetes has stopped the pod.
    if (crash == null || run.failure().matches("(?s)|DeadlineExceeded.*")) {
      return new Event(run.uid(), Step.END, run.endMillis(), run.failure());
    }
    int exitCode = crash.isKilled() ? 0 : crash.exitCode();
    return new Event(run.uid(), Step.END, run.endMillis(), crash.text(), exitCode, crash.message());
  }

  private static Optional<Event> lateness(
      Job run, List<Pod> pods, Annotations annotations, long nowMillis) {
    for (Pod pod : pods) {
      if (pod.isPending() && !pod.isOver() && nowMillis > pod.startDueMillis(annotations)) {
        return Optional.of(
            new Event(run.uid(), Step.LATE, pod.startDueMillis(annotations), pod.trouble()));
      }
    }
    // Kubernetes ends a Job that has a deadline of its own.
    long runMillis = annotations.millis("max-run", run.hasDeadline() ? nowMillis : RUN_MILLIS);
    if (nowMillis - run.startMillis() <= runMillis) {
      return Optional.empty();
    }
    String failure =
        "too long: it has not ended within " + DurationText.exact(runMillis * Nanos.MILLI);
    return Optional.of(new Event(run.uid(), Step.LATE, run.startMillis() + runMillis, failure));
  }

  /**
   * Returns the end of the latest run if it began after a time, and its Job came and went unseen.
   * Only a success leaves a trace in the CronJob.
   */
  static Optional<Event> unseen(CronJob job, List<Job> runs, long afterMillis) {
    long dueMillis = job.scheduledMillis();
    if (job.isActive()
        || dueMillis <= afterMillis
        || runs.stream().anyMatch(run -> run.createdMillis() >= dueMillis)) {
      return Optional.empty();
    }
    String failure =
        job.succeededMillis() >= dueMillis
            ? ""
            : "deleted: its Job went while the controller was away, and Kubernetes shows no success";
    long endMillis = Math.max(dueMillis, job.succeededMillis());
    return Optional.of(new Event("unseen", Step.END, endMillis, failure));
  }

  /** Returns the first run after a time for which Kubernetes has started no Job, if it is late. */
  static Optional<Event> missed(CronJob job, ManagerZone zone, long afterMillis, long nowMillis) {
    long dueMillis = dueMillis(job, zone, Math.max(afterMillis, job.countsFromMillis()));
    if (nowMillis - dueMillis <= graceMillis(job)) {
      return Optional.empty();
    }
    CronJobSchedule own = job.schedule();
    String when =
        own.cron().isEmpty()
            ? "in time"
            : (own.isInManagerZone() ? "by " : "at ")
                + Cron.of(own.cron(), zoneName(own, zone, dueMillis)).text(dueMillis);
    return Optional.of(
        new Event("missed", Step.END, nowMillis, "missed: Kubernetes started no Job " + when));
  }

  /** Returns when the first run after a time is due. */
  private static long dueMillis(CronJob job, ManagerZone zone, long afterMillis) {
    CronJobSchedule own = job.schedule();
    if (own.intervalMillis() > 0) {
      // An interval counts from when the last run was due, however long that run took.
      long sinceMillis = afterMillis - job.countsFromMillis();
      return afterMillis + own.intervalMillis() - Math.floorMod(sinceMillis, own.intervalMillis());
    }
    return own.isInManagerZone()
        ? zone.nextMillis(own, afterMillis)
        : own.nextMillis(afterMillis, ZoneId.of(own.zone()).getRules());
  }
}
