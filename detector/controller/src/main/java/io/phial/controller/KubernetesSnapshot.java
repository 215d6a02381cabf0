package io.phial.controller;

import io.phial.controller.inject.SidecarAnnotations;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.util.List;
import java.util.Map;

/**
 * The Kubernetes objects at one moment. It includes Jobs and their pods that were deleted a moment
 * ago, so that no result is lost.
 *
 * @param pods by their owner's key
 * @param machines by name
 * @param namespaces by name
 * @param isSettled false while Kubernetes may be catching up after an outage, so that nothing new
 *     counts as late
 */
record KubernetesSnapshot(
    List<Workload> workloads,
    Map<String, List<Pod>> pods,
    Map<String, Machine> machines,
    Map<String, Namespace> namespaces,
    boolean isSettled) {
  /** A Node object, and when it last became ready or unready. */
  record Machine(String name, boolean isReady, long changedMillis, boolean isCordoned) {
    static Machine of(JsonView node) {
      return new Machine(
          node.text("/metadata/name"),
          node.condition("Ready").is("/status"),
          node.condition("Ready").millis("/lastTransitionTime"),
          node.is("/spec/unschedulable")
              || node.list("/spec/taints").stream()
                  .anyMatch(taint -> PodIds.REMOVAL_TAINTS.contains(taint.text("/key"))));
    }
  }

  /**
   * A Namespace object.
   *
   * @param isWatched whether its workloads are, unless they say otherwise
   * @param isEnding whether it is being deleted. Its pods go first, which fails their Jobs
   * @param sidecars the defaults for its pods
   * @param watchesInjected whether the workloads to which it gives sidecars are watched
   */
  record Namespace(
      String name,
      boolean isWatched,
      boolean isEnding,
      SidecarAnnotations sidecars,
      boolean watchesInjected) {
    Namespace(String name, boolean isWatched, boolean isEnding) {
      this(name, isWatched, isEnding, SidecarAnnotations.NONE, false);
    }

    static Namespace of(JsonView object, boolean watchesAll) {
      String watch = object.text("/metadata/annotations/phial.io~1watch").strip();
      SidecarAnnotations sidecars = SidecarAnnotations.ofNamespace(object.node());
      return new Namespace(
          object.text("/metadata/name"),
          watch.isEmpty() ? watchesAll : !watch.equalsIgnoreCase("false"),
          object.text("/status/phase").equals("Terminating"),
          sidecars,
          sidecars.injects() && !watch.equalsIgnoreCase("false"));
    }
  }

  /** Returns whether somebody has asked to watch a workload, and it is not being deleted. */
  boolean isWatched(Workload workload) {
    Workload.Name name = workload.name();
    Namespace namespace =
        namespaces.getOrDefault(ClientIds.tenant(name.id()), new Namespace("", false, false));
    return name.annotations().isWatched(namespace) && !name.isEnding() && !namespace.isEnding;
  }

  List<Pod> podsOf(Workload workload) {
    return pods.getOrDefault(workload.name().key(), List.of());
  }

  /** Returns a pod's machine. One that no longer exists counts as switched off on purpose. */
  Machine machineOf(Pod pod) {
    boolean isUnplaced = pod.machine().isEmpty();
    return machines.getOrDefault(
        pod.machine(), new Machine(pod.machine(), isUnplaced, 0, !isUnplaced));
  }
}
