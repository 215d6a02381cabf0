package io.phial.controller.inject;

import tools.jackson.databind.JsonNode;

/** When a pod should get a sidecar. The controller keeps this in place of the pod. */
public enum SidecarDemand {
  /** It has one, refuses one, or cannot have one. */
  NEVER,
  /** If its namespace asks for sidecars, and names their check. */
  WITH_DEFAULT_CHECK,
  /** If its namespace asks for sidecars. */
  WITH_NAMESPACE,
  /** It asks for one itself. */
  ALWAYS;

  /** Takes a pod or a pod template. */
  public static SidecarDemand of(JsonNode pod) {
    SidecarAnnotations own = SidecarAnnotations.ofPod(pod);
    // A sidecar that cannot watch is DEAD, which would page about a Job that succeeds.
    boolean isJob = runsToCompletion(pod);
    if (own.refuses() || !canHaveOne(pod) || (isJob && !own.fatal().isEmpty())) {
      return NEVER;
    }
    boolean hasProbe = !ContainerProbe.of(pod).isEmpty();
    if (own.asks() && (!isJob || own.hasCheck() || (own.injects() && hasProbe))) {
      return ALWAYS;
    }
    return hasProbe ? WITH_NAMESPACE : WITH_DEFAULT_CHECK;
  }

  /** Returns whether the pod should get a sidecar in a namespace with these annotations. */
  public boolean appliesIn(SidecarAnnotations namespace) {
    return switch (this) {
      case NEVER -> false;
      case WITH_DEFAULT_CHECK -> namespace.injects() && namespace.hasCheck();
      case WITH_NAMESPACE -> namespace.injects();
      case ALWAYS -> true;
    };
  }

  static boolean runsToCompletion(JsonNode pod) {
    return !pod.at("/spec/restartPolicy").asString("Always").equals("Always");
  }

  /** The chart's webhook has most of these conditions too, to save the call. */
  private static boolean canHaveOne(JsonNode pod) {
    String system =
        pod.at("/spec/os/name")
            .asString(pod.at("/spec/nodeSelector/kubernetes.io~1os").asString("linux"));
    return system.equals("linux")
        && !pod.at("/metadata/annotations").has("kubernetes.io/config.mirror")
        && !pod.at("/metadata/labels/helm.sh~1chart").asString("").matches("phial-[0-9].*")
        && !hasName(pod.at("/spec/containers"), "phial-agent")
        && !hasName(pod.at("/spec/initContainers"), "phial-agent")
        && !hasName(pod.at("/spec/volumes"), "phial-agent-.*");
  }

  private static boolean hasName(JsonNode items, String pattern) {
    return items.valueStream().anyMatch(one -> one.path("name").asString("").matches(pattern));
  }
}
