package io.phial.controller;

import io.phial.protocol.PodIds;
import java.util.Locale;
import java.util.stream.Stream;

/** What the controller keeps of an object that may be watched. */
sealed interface Workload {
  /** The kinds of objects. Of two with one name, the earlier kind gets the plain id. */
  enum Kind {
    DEPLOYMENT("Deployment"),
    STATEFUL_SET("StatefulSet"),
    DAEMON_SET("DaemonSet"),
    CRON_JOB("CronJob"),
    JOB("Job");

    private final String word;

    Kind(String word) {
      this.word = word;
    }

    static Kind of(String word) {
      return Stream.of(values()).filter(kind -> kind.word.equals(word)).findAny().orElseThrow();
    }

    /** See {@link Name#idWithKind}. */
    String addTo(String id) {
      return PodIds.withKind(id, word.toLowerCase(Locale.ROOT));
    }
  }

  default Kind kind() {
    return name().kind();
  }

  /** Returns what all kinds have. */
  Name name();

  /** Names an object, as its pods and Jobs refer to it. */
  static String key(String kind, String namespace, String name) {
    return kind + " " + namespace + "/" + name;
  }

  /**
   * Says which object a workload is.
   *
   * @param key see {@link Workload#key}
   * @param id of its expectation. It always begins with its namespace
   * @param isAlias whether it has asked for the id of another name
   * @param isEnding whether it is being deleted
   */
  record Name(
      Kind kind,
      String key,
      String id,
      boolean isAlias,
      Annotations annotations,
      boolean isSuspended,
      boolean isEnding) {
    static Name of(String kind, JsonView object, JsonView template, String alias) {
      String namespace = object.text("/metadata/namespace");
      String name = object.text("/metadata/name");
      Annotations annotations = Annotations.of(object, template);
      return new Name(
          Kind.of(kind),
          Workload.key(kind, namespace, name),
          PodIds.group(namespace, alias.isEmpty() ? name : alias),
          !alias.isEmpty() && !alias.equals(name),
          annotations,
          object.is("/spec/suspend"),
          // A time to live may delete a Job as soon as it has failed.
          !kind.equals("Job") && object.has("/metadata/deletionTimestamp"));
    }

    /** Returns its id for the case that a workload of another kind has the same name. */
    String idWithKind() {
      return kind.addTo(id);
    }
  }

  /**
   * A Deployment, StatefulSet or DaemonSet.
   *
   * @param spare how many pods a rollout or a drain may take away
   * @param isNamedByAgents whether its sidecars, if it has any, beat under its id
   * @param isStuck whether its rollout has passed its deadline
   * @param refusal why Kubernetes cannot create its pods; may be empty
   */
  record Service(
      Name name, int replicas, int spare, boolean isNamedByAgents, boolean isStuck, String refusal)
      implements Workload {
    /** From this length, a pod's name no longer holds all of it. */
    private static final int CUT_NAME_CHARS = 57;

    static Service of(String kind, JsonView object) {
      JsonView template = object.at("/spec/template");
      JsonView agent = Pod.agentOf(template);
      String alias =
          agent.has("/name")
              ? agent.find("/env", "name", "PHIAL_AGENT_WORKLOAD").text("/value")
              : template.text("/metadata/annotations/phial.io~1workload");
      // A prefix that ended in punctuation would also cover other workloads.
      boolean isAlias = alias.matches("[\\w.-]*[A-Za-z0-9]");
      boolean isPlain = alias.isEmpty() && object.text("/metadata/name").length() < CUT_NAME_CHARS;
      boolean isDaemon = kind.equals("DaemonSet");
      int replicas =
          isDaemon
              ? object.number("/status/desiredNumberScheduled", 0)
              : object.number("/spec/replicas", 1);
      String unavailable =
          object.text(
              "/spec/"
                  + (kind.equals("Deployment") ? "strategy" : "updateStrategy")
                  + "/rollingUpdate/maxUnavailable");
      return new Service(
          Name.of(kind, object, template, isAlias ? alias : ""),
          replicas,
          Math.max(1, share(unavailable, replicas, isDaemon)),
          (isAlias || isPlain) && !agent.find("/env", "name", "PHIAL_AGENT_GROUP").has("/name"),
          object.condition("Progressing").text("/reason").equals("ProgressDeadlineExceeded"),
          Reconciler.line(object.condition("ReplicaFailure").text("/message")));
    }

    /** Kubernetes rounds a percentage up only for a DaemonSet. */
    private static int share(String text, int replicas, boolean isDaemon) {
      if (text.matches("\\d{1,3}%")) {
        long hundredths = replicas * Long.parseLong(text.replace("%", ""));
        return (int) ((hundredths + (isDaemon ? 99 : 0)) / 100);
      }
      return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
    }
  }

  /**
   * A CronJob.
   *
   * @param generation grows with each edit of its spec, from 1
   * @param scheduledMillis when it was last due and got a Job, or 0
   * @param succeededMillis when a Job of it last succeeded, or 0
   * @param isActive whether Kubernetes knows of a Job of it that has not ended
   */
  record CronJob(
      Name name,
      CronJobSchedule schedule,
      int generation,
      long createdMillis,
      long scheduledMillis,
      long succeededMillis,
      boolean isActive)
      implements Workload {
    static CronJob of(JsonView object) {
      return new CronJob(
          Name.of("CronJob", object, object.at("/spec/jobTemplate/spec/template"), ""),
          CronJobSchedule.of(object.text("/spec/schedule"), object.text("/spec/timeZone")),
          object.number("/metadata/generation", 1),
          object.millis("/metadata/creationTimestamp"),
          object.millis("/status/lastScheduleTime"),
          object.millis("/status/lastSuccessfulTime"),
          object.has("/status/active/0"));
    }

    /** Returns the time after which Kubernetes looks for its next run. */
    long countsFromMillis() {
      return Math.max(createdMillis, scheduledMillis);
    }

    boolean runsOnlyByHand() {
      return name.isSuspended || schedule.equals(CronJobSchedule.NEVER);
    }
  }

  /**
   * A Job, which is one run.
   *
   * @param uid tells it from an earlier one with the same name
   * @param owner the key of its CronJob, if it has one
   * @param countsPods whether its status counts a pod, running or ended
   * @param endMillis 0 until it has ended
   * @param failure why it has failed; empty if it has not
   * @param deletedMillis 0 while it exists
   */
  record Job(
      Name name,
      String uid,
      String owner,
      boolean isStartedByHand,
      boolean hasDeadline,
      long createdMillis,
      long startMillis,
      boolean countsPods,
      long endMillis,
      String failure,
      long deletedMillis)
      implements Workload {
    static Job of(JsonView object) {
      // The conditions Failed and Complete wait until all pods have ended, which one on a lost
      // machine never does.
      JsonView target = object.condition("FailureTarget");
      JsonView failed = target.is("/status") ? target : object.condition("Failed");
      JsonView met = object.condition("SuccessCriteriaMet");
      JsonView succeeded = met.is("/status") ? met : object.condition("Complete");
      JsonView end = failed.is("/status") ? failed : succeeded;
      return new Job(
          Name.of("Job", object, object.at("/spec/template"), ""),
          object.text("/metadata/uid"),
          Pod.ownerOf(object),
          !object.has("/metadata/annotations/batch.kubernetes.io~1cronjob-scheduled-timestamp"),
          object.has("/spec/activeDeadlineSeconds"),
          object.millis("/metadata/creationTimestamp"),
          object.millis("/status/startTime"),
          Stream.of("active", "failed", "succeeded")
              .anyMatch(count -> object.number("/status/" + count, 0) > 0),
          end.is("/status") ? end.millis("/lastTransitionTime") : 0,
          failed.is("/status") ? failed.text("/reason") + ": " + failed.text("/message") : "",
          0);
    }

    Job deletedAt(long millis) {
      return new Job(
          name,
          uid,
          owner,
          isStartedByHand,
          hasDeadline,
          createdMillis,
          startMillis,
          countsPods,
          endMillis,
          failure,
          millis);
    }

    boolean isOfCronJob() {
      return owner.startsWith("CronJob ");
    }
  }
}
