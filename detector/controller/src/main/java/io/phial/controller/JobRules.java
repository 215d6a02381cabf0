package io.phial.controller;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Cron;
import io.phial.core.spec.Schedule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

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

  /** Throws {@link IllegalArgumentException} if Phial cannot read a CronJob's schedule. */
  static Schedule schedule(Workload job) {
    return job instanceof CronJob cron && !cron.runsOnlyByHand()
        ? new Schedule(
            cron.schedule(), cron.zone(), 0, BACKSTOP_GRACE_NANOS, ClientSpec.JOB_NANOS_MAX)
        : new Schedule("", "", 0, BACKSTOP_GRACE_NANOS, ClientSpec.JOB_NANOS_MAX);
  }

  /** Returns a schedule in the words in which the nodes list it. */
  static Map<String, String> options(Schedule schedule) {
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

  /** Returns all that has happened to the runs of a job, oldest first. */
  static List<Event> events(
      Workload owner, List<Job> runs, KubernetesSnapshot cluster, long nowMillis) {
    List<Event> events = new ArrayList<>();
    for (Job run : runs) {
      List<Pod> pods = cluster.podsOf(run);
      if (run.endMillis() > 0) {
        events.add(end(run, pods));
      } else if (run.deletedMillis() > 0) {
        if (run.isOfCronJob() && nowMillis - run.deletedMillis() > DELETED_MILLIS) {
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
        long dueMillis =
            run.createdMillis() + owner.name().annotations().millis("grace", GRACE_MILLIS);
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
  static Optional<Event> missed(CronJob job, Schedule schedule, long afterMillis, long nowMillis) {
    long fromMillis = Math.max(afterMillis, job.scheduledMillis());
    Cron cron = schedule.cron().isEmpty() ? null : Cron.of(schedule.cron(), schedule.zone());
    long dueMillis =
        cron == null
            ? fromMillis + schedule.intervalNanos() / Nanos.MILLI
            : cron.nextMillis(fromMillis);
    if (nowMillis - dueMillis <= job.name().annotations().millis("grace", GRACE_MILLIS)) {
      return Optional.empty();
    }
    String when = cron == null ? "in time" : "at " + cron.text(dueMillis);
    return Optional.of(
        new Event("missed", Step.END, nowMillis, "missed: Kubernetes started no Job " + when));
  }
}
