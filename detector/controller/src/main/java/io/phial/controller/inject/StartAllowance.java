package io.phial.controller.inject;

import io.phial.protocol.BeatCodec;
import tools.jackson.databind.JsonNode;

/** Says how long the probes of a pod wait for its start. Sidecar and controller must agree. */
public final class StartAllowance {
  /** A sidecar waits no longer for its program to start. */
  private static final long SECONDS_MAX = BeatCodec.SILENCE_MILLIS_MAX / 1_000;

  private StartAllowance() {}

  /** Takes a pod or a pod template. */
  public static long seconds(JsonNode pod) {
    // Init containers start one after the other, and the others together.
    return pod.at("/spec/initContainers")
            .valueStream()
            .filter(one -> !one.path("name").asString("").equals("phial-agent"))
            .mapToLong(StartAllowance::of)
            .sum()
        + pod.at("/spec/containers")
            .valueStream()
            .mapToLong(StartAllowance::of)
            .reduce(0, Math::max);
  }

  /** The defaults are those of Kubernetes. */
  private static long of(JsonNode container) {
    JsonNode probe = container.path("startupProbe");
    long startup =
        probe.path("initialDelaySeconds").asLong(0)
            + probe.path("periodSeconds").asLong(10) * probe.path("failureThreshold").asLong(3);
    long delay =
        Math.max(
            container.at("/livenessProbe/initialDelaySeconds").asLong(0),
            container.at("/readinessProbe/initialDelaySeconds").asLong(0));
    return Math.min(SECONDS_MAX, Math.max(probe.isObject() ? startup : 0, delay));
  }
}
