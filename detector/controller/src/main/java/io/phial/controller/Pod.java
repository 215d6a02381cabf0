package io.phial.controller;

import io.phial.common.Nanos;
import io.phial.controller.inject.SidecarDemand;
import io.phial.protocol.PodIds;
import io.phial.protocol.ProtocolTimes;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the controller keeps of a pod.
 *
 * @param owner as in {@link Workload#key}
 * @param mayBeEjected whether its sidecar decides on its readiness
 * @param isOver whether it is being deleted or has run to its end
 * @param isPending whether none of its own containers has begun to work
 * @param wasReady whether its readiness has changed since its start
 * @param isDark whether the nodes have marked it as not ready, because its machine is silent
 * @param placedMillis when it got its machine, or else when it was created
 * @param goneByMillis when its grace period ends, if it is being deleted; otherwise 0
 * @param readyChangedMillis when it last became ready or unready
 * @param trouble why it is not ready, with the cause first
 * @param crash the latest failure of a container, or null
 */
record Pod(
    String namespace,
    String name,
    String owner,
    String machine,
    boolean hasSidecar,
    SidecarDemand demand,
    boolean mayBeEjected,
    boolean isOver,
    boolean isPending,
    boolean isReady,
    boolean wasReady,
    boolean isDark,
    long placedMillis,
    long goneByMillis,
    long readyChangedMillis,
    String trouble,
    @Nullable Crash crash) {
  private static final String AGENT = "phial-agent";
  private static final String EVICTED = "Evicted: ";
  private static final int MESSAGE_CHARS_MAX = 1_000;

  /** The kubelet first calls a pod unready when it starts it, or a moment later. */
  private static final long FIRST_STATUS_MILLIS = 5_000;

  /**
   * The end of a container that has failed.
   *
   * @param text the cause first
   * @param isKilled whether it was ended for what it used, such as memory
   * @param message the end of its termination message; may be empty
   */
  record Crash(
      String text,
      boolean isKilled,
      int exitCode,
      String message,
      long atMillis,
      long ranMillis,
      int restarts) {
    /** A program may exit twice while it waits for others to start. */
    boolean isRepeated() {
      return restarts > 2;
    }
  }

  static Pod of(JsonView pod) {
    String namespace = pod.text("/metadata/namespace");
    String name = pod.text("/metadata/name");
    JsonView ready = pod.condition("Ready");
    JsonView scheduled = pod.condition("PodScheduled");
    long createdMillis = pod.millis("/metadata/creationTimestamp");
    boolean isService = !ownerOf(pod).startsWith("Job ");
    Crash crash = latestCrash(pod.list("/status/containerStatuses"), name, isService);
    Crash ofInit = latestCrash(pod.list("/status/initContainerStatuses"), name, false);
    // A sidecar ends with a signal when its Job is over, so the main containers come first.
    if (crash == null || (isService && ofInit != null && ofInit.atMillis > crash.atMillis)) {
      crash = ofInit;
    }
    if (pod.text("/status/reason").equals("Evicted")) {
      String text = Reconciler.line(EVICTED + "pod " + name + ": " + pod.text("/status/message"));
      crash = new Crash(text, true, 0, "", ready.millis("/lastTransitionTime"), 0, 0);
    }
    return new Pod(
        namespace.intern(),
        name,
        ownerOf(pod),
        pod.text("/spec/nodeName").intern(),
        agentOf(pod).has("/name"),
        SidecarDemand.of(pod.node()),
        agentOf(pod).has("/readinessProbe"),
        pod.has("/metadata/deletionTimestamp")
            || pod.text("/status/phase").matches("Succeeded|Failed"),
        pod.text("/status/phase").matches("Pending|") && !isInitialising(pod),
        ready.is("/status"),
        pod.has("/status/startTime")
            && ready.millis("/lastTransitionTime")
                > pod.millis("/status/startTime") + FIRST_STATUS_MILLIS,
        ready.text("/reason").equals(PodIds.DARK_REASON),
        scheduled.is("/status")
            ? Math.max(createdMillis, scheduled.millis("/lastTransitionTime"))
            : createdMillis,
        pod.millis("/metadata/deletionTimestamp"),
        Math.max(createdMillis, ready.millis("/lastTransitionTime")),
        ready.is("/status") ? "" : Reconciler.line(trouble(pod, name, crash)),
        crash);
  }

  /** Sidecars are init containers too, but they say nothing about progress. */
  private static boolean isInitialising(JsonView pod) {
    return pod.list("/spec/initContainers").stream()
        .filter(one -> !one.has("/restartPolicy"))
        .anyMatch(one ->
            pod.find("/status/initContainerStatuses", "name", one.text("/name"))
                .has("/state/running"));
  }

  /** Returns whether the kubelet has ended it for lack of resources. A drain deletes it instead. */
  boolean isEvicted() {
    return crash != null && crash.text.startsWith(EVICTED);
  }

  /** Returns the sidecar of a pod or a pod template. */
  static JsonView agentOf(JsonView pod) {
    return pod.find("/spec/initContainers", "name", AGENT);
  }

  static String ownerOf(JsonView object) {
    JsonView owner = object.find("/metadata/ownerReferences", "controller", "true");
    String kind = owner.text("/kind");
    return Workload.key(
        kind.equals("ReplicaSet") ? "Deployment" : kind,
        object.text("/metadata/namespace"),
        PodIds.withoutHash(owner.text("/name"), object.text("/metadata/labels/pod-template-hash")));
  }

  private static @Nullable Crash latestCrash(
      List<JsonView> containers, String pod, boolean mustRunOn) {
    return containers.stream()
        .flatMap(one ->
            Stream.of(one.at("/state/terminated"), one.at("/lastState/terminated"))
                .filter(end -> end.has("/exitCode"))
                .map(end -> crash(one, end, pod)))
        // A program that handles SIGTERM ends with 0 when its liveness probe has failed.
        .filter(crash ->
            crash.exitCode != 0
                || (mustRunOn
                    && crash.isRepeated()
                    && crash.ranMillis < ProtocolTimes.CRASH_LOOP_RESET_NANOS / Nanos.MILLI))
        .max(Comparator.comparingLong(Crash::atMillis))
        .orElse(null);
  }

  private static Crash crash(JsonView container, JsonView end, String pod) {
    int code = end.number("/exitCode", 0);
    String reason = end.text("/reason");
    String message = end.text("/message");
    return new Crash(
        (reason.matches("Error|Completed|") ? "exit code " + code : reason)
            + ": "
            + named(container, pod),
        reason.equals("OOMKilled"),
        code,
        message.substring(Math.max(0, message.length() - MESSAGE_CHARS_MAX)),
        end.millis("/finishedAt"),
        end.millis("/startedAt") > 0 ? end.millis("/finishedAt") - end.millis("/startedAt") : 0,
        container.number("/restartCount", 0));
  }

  /** The words stay the same while the kubelet alternates between trying and waiting. */
  private static String trouble(JsonView pod, String name, @Nullable Crash crash) {
    JsonView scheduled = pod.condition("PodScheduled");
    if (scheduled.text("/status").equals("False")) {
      return "unschedulable: pod "
          + name
          + ": "
          + scheduled.text("/message").replaceFirst("(?s)\\.? (no new claims|preemption:).*", "");
    }
    List<JsonView> containers =
        Stream.of("/status/initContainerStatuses", "/status/containerStatuses")
            .flatMap(path -> pod.list(path).stream())
            .toList();
    for (JsonView container : containers) {
      String reason = container.text("/state/waiting/reason");
      if (reason.contains("Image")) {
        return "failed pull: "
            + named(container, name)
            + " cannot get the image "
            + container.text("/image");
      } else if (reason.endsWith("Error")) {
        return reason
            + ": "
            + named(container, name)
            + ": "
            + container.text("/state/waiting/message");
      } else if (reason.equals("CrashLoopBackOff")) {
        return crash == null ? reason + ": " + named(container, name) : crash.text;
      }
    }
    // The kubelet may show no back-off, and a container that it has just started is not ready yet.
    if (crash != null && containers.stream().anyMatch(one -> isDownSinceCrash(one, pod, crash))) {
      return crash.text;
    }
    if (pod.condition("PodReadyToStartContainers").text("/status").equals("False")) {
      // Only an event names the cause, and the controller has no right to read those.
      return "not ready: pod "
          + name
          + " waits for a volume, a Secret or its network; see its events";
    }
    return containers.stream()
        .filter(one -> one.has("/state/running") && !one.is("/ready"))
        .map(one ->
            one.text("/name").equals(AGENT)
                ? "not ready: pod " + name + " does not pass the check of its sidecar"
                : "not ready: " + named(one, name))
        .findFirst()
        .orElse("not ready: pod " + name + " is " + pod.text("/status/phase"));
  }

  private static boolean isDownSinceCrash(JsonView container, JsonView pod, Crash crash) {
    long unreadyMillis = pod.condition("Ready").millis("/lastTransitionTime");
    return !container.is("/ready")
        && unreadyMillis <= crash.atMillis + FIRST_STATUS_MILLIS
        && Stream.of("/state", "/lastState")
            .filter(state -> container.has(state + "/terminated"))
            .anyMatch(
                state -> container.millis(state + "/terminated/finishedAt") == crash.atMillis);
  }

  private static String named(JsonView container, String pod) {
    return "container " + container.text("/name") + " of pod " + pod;
  }

  /** Returns when it should have started at the latest. */
  long startDueMillis(Annotations annotations) {
    return placedMillis
        + (machine.isEmpty() ? annotations.scheduleMillis() : annotations.startMillis());
  }
}
