package io.phial.controller.inject;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * What a pod or a namespace says about the sidecar. Names lack the prefix {@code phial.io/}.
 *
 * @param values those that can go into the pod. The agent checks what they mean
 * @param wrong the names of all others, except those that only the controller reads
 */
public record SidecarAnnotations(Map<String, String> values, List<String> wrong) {
  /** The start of each key. */
  public static final String PREFIX = "phial.io/";

  /** Those of a namespace without annotations. */
  public static final SidecarAnnotations NONE = new SidecarAnnotations(Map.of(), List.of());

  /**
   * The library chart's options. People would give their program's port to {@code port}, so that
   * one is named {@code agent-port}.
   */
  static final List<String> OPTIONS =
      List.of(
          ("http tcp process workload profile zone interval timeout failures refused start-limit"
                  + " exit-wait payload agent-port poll eject peer-port health-port")
              .split(" ", -1));

  /** Those of our own charts, and those that only the controller reads. */
  private static final Set<String> OTHERS =
      Set.of(
          "ca", "config", "watch", "min", "grace", "max-run", "description", "runbook", "severity");

  /** The controller must agree on these, and reads them from the workload. */
  private static final Set<String> NO_DEFAULTS = Set.of("workload", "start-limit");

  /** Reads those of a pod or a pod template. */
  public static SidecarAnnotations ofPod(JsonNode pod) {
    return read(pod, Set.of());
  }

  /** Reads the defaults of a Namespace object. */
  public static SidecarAnnotations ofNamespace(JsonNode namespace) {
    return read(namespace, NO_DEFAULTS);
  }

  private static SidecarAnnotations read(JsonNode object, Set<String> refused) {
    Map<String, String> values = new TreeMap<>();
    List<String> wrong = new ArrayList<>();
    for (var one : object.at("/metadata/annotations").properties()) {
      String name = one.getKey().startsWith(PREFIX) ? one.getKey().substring(PREFIX.length()) : "";
      String text = one.getValue().asString("");
      if (isValid(name, text, object) && !refused.contains(name)) {
        values.put(name, text);
      } else if (!name.isEmpty() && !OTHERS.contains(name)) {
        wrong.add(name);
      }
    }
    return new SidecarAnnotations(Map.copyOf(values), wrong.stream().sorted().toList());
  }

  private static boolean isValid(String name, String text, JsonNode pod) {
    // A container cannot start with a huge variable, or with a NUL in one.
    boolean fits = OPTIONS.contains(name) && text.matches("[ -~\\t\\n\\f\\r]{0,256}");
    return switch (name) {
      case "inject" -> text.matches("true|false");
      case "agent-port" -> fits && !declares(pod.at("/spec/containers"), text);
      case "health-port" ->
          text.matches("[1-9][0-9]{0,4}")
              // The sidecar is not root.
              && Integer.parseInt(text) >= 1_024
              && Integer.parseInt(text) < 65_536
              && !declares(pod.at("/spec/containers"), text);
      default ->
          fits || (AgentResources.NAMES.contains(name) && AgentResources.isValid(name, text));
    };
  }

  /** Returns whether one of the containers lists a port. */
  static boolean declares(JsonNode containers, String port) {
    return containers
        .valueStream()
        .flatMap(one -> one.path("ports").valueStream())
        .anyMatch(one -> one.path("containerPort").asString("").equals(port));
  }

  /** Returns a pod's annotations, with its namespace's where it has none. */
  SidecarAnnotations over(SidecarAnnotations namespace, JsonNode pod) {
    Map<String, String> all = new TreeMap<>(namespace.values);
    all.entrySet().removeIf(one -> !isValid(one.getKey(), one.getValue(), pod));
    all.remove("inject");
    if (namespace.injects()) {
      all.put("inject", "true");
    }
    if (has("http") || has("tcp")) {
      all.keySet().removeAll(Set.of("http", "tcp"));
    }
    if (pod.at("/spec/hostNetwork").asBoolean(false)) {
      // Two such pods on a machine would share a health port, and one would answer for both.
      all.keySet().removeAll(Set.of("eject", "health-port"));
    }
    all.putAll(values);
    return new SidecarAnnotations(all, wrong);
  }

  boolean has(String name) {
    return values.containsKey(name);
  }

  String text(String name) {
    return values.getOrDefault(name, "");
  }

  /** Returns whether they ask for a sidecar that finds its check by itself. */
  public boolean injects() {
    return !refuses() && (text("inject").equals("true") || text("eject").equals("true"));
  }

  /** Returns whether they say {@code inject: "false"}. */
  public boolean refuses() {
    return text("inject").equals("false");
  }

  /** Returns whether a pod asks for a sidecar. A start limit alone is for the controller. */
  boolean asks() {
    return !fatal().isEmpty()
        || values.keySet().stream()
            .filter(name -> !name.equals("eject") || !text(name).equals("false"))
            .anyMatch(name -> !name.equals("start-limit") && !AgentResources.NAMES.contains(name));
  }

  /** Returns whether they name a check, or the port to which the program sends its beats. */
  boolean hasCheck() {
    return has("http") || has("tcp") || has("process") || has("agent-port");
  }

  /** Returns the wrong ones that keep the agent from watching. A quantity has a default. */
  List<String> fatal() {
    return wrong.stream().filter(name -> !AgentResources.NAMES.contains(name)).toList();
  }

  /** Says what is wrong, as far as no sidecar of the pod will say so. */
  public List<String> unreported(JsonNode pod) {
    return wrong.stream()
        .filter(name -> SidecarDemand.runsToCompletion(pod) || AgentResources.NAMES.contains(name))
        .map(name -> PREFIX + name + " is unknown, or its value is invalid")
        .toList();
  }
}
