package io.phial.controller;

import io.phial.controller.inject.SidecarAnnotations;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Warns of pods that should have a sidecar and have none. Kubernetes starts them without a word
 * while the injector is away.
 */
final class MissingSidecars {
  /** The group in each namespace. */
  static final String GROUP = "_sidecars";

  /** A team that has annotated its namespace gets this long to restart its workloads. */
  private static final long RESTART_MILLIS = 60_000;

  /** Since when each namespace has had something to warn of. */
  private final Map<String, Long> sinceMillis = new TreeMap<>();

  /** Returns the options of each group that should warn now, by its id. Not thread-safe. */
  Map<String, Map<String, String>> groups(
      KubernetesSnapshot cluster, Map<String, ?> stored, long nowMillis) {
    Map<String, String> faults = faults(cluster);
    sinceMillis.keySet().retainAll(faults.keySet());
    Map<String, Map<String, String>> groups = new TreeMap<>();
    faults.forEach((namespace, fault) -> {
      String id = namespace + "/" + GROUP;
      long since = sinceMillis.computeIfAbsent(namespace, _ -> nowMillis);
      if (nowMillis - since >= RESTART_MILLIS || stored.containsKey(id)) {
        // A fault of a group that has its minimum is a warning.
        groups.put(id, Map.of("min", "1", "live", "1", "fault", Reconciler.line(fault)));
      }
    });
    return groups;
  }

  private static Map<String, String> faults(KubernetesSnapshot cluster) {
    Map<String, List<String>> lacking = new TreeMap<>();
    for (List<Pod> pods : cluster.pods().values()) {
      for (Pod pod : pods) {
        KubernetesSnapshot.Namespace namespace = cluster.namespaces().get(pod.namespace());
        if (namespace != null && !pod.isOver() && pod.demand().appliesIn(namespace.sidecars())) {
          lacking.computeIfAbsent(pod.namespace(), _ -> new ArrayList<>()).add(pod.name());
        }
      }
    }
    Map<String, String> faults = new TreeMap<>();
    for (KubernetesSnapshot.Namespace namespace : cluster.namespaces().values()) {
      List<String> pods = lacking.getOrDefault(namespace.name(), List.of());
      List<String> wrong = namespace.sidecars().wrong();
      if (namespace.isEnding()) {
        continue;
      }
      if (!pods.isEmpty()) {
        faults.put(
            namespace.name(),
            "no sidecar: pod "
                + pods.stream().sorted().findFirst().orElseThrow()
                + (pods.size() > 1 ? " and " + (pods.size() - 1) + " more" : "")
                + " started without one; check that Phial's injector runs, then restart the pods");
      } else if (!wrong.isEmpty()) {
        faults.put(
            namespace.name(),
            SidecarAnnotations.PREFIX
                + wrong.getFirst()
                + " of the namespace is unknown, is invalid, or belongs on a pod template");
      }
    }
    return faults;
  }
}
