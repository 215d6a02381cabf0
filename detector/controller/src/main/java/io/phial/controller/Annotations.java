package io.phial.controller;

import io.phial.controller.inject.SidecarAnnotations;
import io.phial.controller.inject.StartAllowance;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProtocolTimes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * What a workload asks of Phial. The controller's annotations may be on the workload or on its pod
 * template. A wrong one is left out, and becomes a problem.
 *
 * @param isAsked whether it has any annotation of Phial, or a sidecar
 * @param refusesSidecar whether its pods opt out of the sidecars of their namespace
 * @param probeMillis how long the probes of its pods wait for their start
 * @param values the valid ones, by their names without {@code phial.io/}
 * @param problems only the first, because a workload can have thousands
 */
record Annotations(
    boolean isAsked,
    boolean refusesSidecar,
    long probeMillis,
    Map<String, String> values,
    List<String> problems) {
  private static final String PREFIX = SidecarAnnotations.PREFIX;

  /** {@link SidecarAnnotations} knows these names too. */
  private static final Map<String, Predicate<String>> OWN =
      Map.of(
          "watch", text -> text.matches("true|false"),
          "min", text -> text.matches("[1-9][0-9]{0,5}"),
          "description", text -> text.matches("\\P{Cntrl}{0,200}"),
          "runbook", text -> text.matches("https?://[!-~&&[^<>|`\"]]{1,492}"),
          "severity", text -> text.matches("critical|warning|info"),
          "start-limit", Annotations::isTime,
          "grace", Annotations::isTime,
          "max-run", Annotations::isTime);

  /** These say nothing about whether somebody wants a workload watched. */
  private static final Set<String> SILENT = Set.of("ca", "config");

  static Annotations of(JsonView workload, JsonView template) {
    Map<String, String> onWorkload = read(workload.at("/spec/jobTemplate"));
    onWorkload.putAll(read(workload));
    Map<String, String> all = read(template);
    all.putAll(onWorkload);
    Map<String, String> values = new TreeMap<>();
    List<String> problems = new ArrayList<>();
    all.forEach((name, value) -> {
      Predicate<String> isValid = OWN.get(name);
      if (isValid != null && isValid.test(value)) {
        values.put(name, value);
      } else if (isValid != null) {
        problems.add("the value of " + PREFIX + name + " is invalid");
      } else if (onWorkload.containsKey(name)) {
        problems.add(PREFIX + name + " is unknown, or belongs on the pod template");
      }
    });
    boolean isAsked = !all.isEmpty() || Pod.agentOf(template).has("/name");
    SidecarAnnotations sidecar = SidecarAnnotations.ofPod(template.node());
    problems.addAll(sidecar.unreported(template.node()));
    return new Annotations(
        isAsked,
        sidecar.refuses(),
        1_000 * StartAllowance.seconds(template.node()),
        Map.copyOf(values),
        problems.stream().limit(1).toList());
  }

  boolean isWatched(KubernetesSnapshot.Namespace namespace) {
    boolean byDefault = namespace.isWatched() || (namespace.watchesInjected() && !refusesSidecar);
    return (isAsked || byDefault) && !"false".equals(values.get("watch"));
  }

  private static boolean isTime(String text) {
    return ClientIds.isJobTime(BeatLine.millis(text));
  }

  private static Map<String, String> read(JsonView object) {
    Map<String, String> own = new TreeMap<>();
    object
        .map("/metadata/annotations")
        .forEach((key, value) -> {
          if (key.startsWith(PREFIX)) {
            own.put(key.substring(PREFIX.length()), value.strip());
          }
        });
    own.keySet().removeAll(SILENT);
    own.remove("inject", "false");
    own.remove("eject", "false");
    return own;
  }

  long millis(String name, long ifAbsent) {
    String text = values.get(name);
    return text == null ? ifAbsent : BeatLine.millis(text);
  }

  /** Returns how long a pod may take to become ready once it has a machine. */
  long startMillis() {
    return millis("start-limit", ProtocolTimes.START_MILLIS + probeMillis);
  }

  /** By default, an autoscaler has time to add a machine. */
  long scheduleMillis() {
    return millis("start-limit", 300_000);
  }

  /** Returns the options that all kinds of expectations take. */
  Map<String, String> notes() {
    Map<String, String> notes = new TreeMap<>(values);
    notes.keySet().retainAll(Set.of("description", "runbook", "severity"));
    return notes;
  }
}
