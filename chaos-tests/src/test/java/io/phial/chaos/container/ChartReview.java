package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cross-checks the rendered objects of the node chart. An API server validates objects separately,
 * so it can miss unmatched selectors, ports and volumes.
 */
final class ChartReview {
  private static final int PORT_NAME_MAX = 15;

  /** Pods read their keys from a Secret. The review passes them in the environment. */
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "PHIAL_NODE_BIND",
          "0.0.0.0",
          "PHIAL_NODE_ADVERTISE",
          "10.0.0.1",
          "PHIAL_CLIENTS_SECRET",
          "01".repeat(32),
          "PHIAL_GOSSIP_KEYS",
          "1:AAECAwQFBgcICQoLDA0ODw==,cluster:" + "00".repeat(16));

  private final List<String> problems = new ArrayList<>();
  private final Manifests manifests;
  private final JsonNode set;
  private final JsonNode pod;
  private final JsonNode node;
  private final String config;

  /** Protocols of the container's ports, by name. */
  private final Map<String, JsonNode> ports = new HashMap<>();

  private ChartReview(Manifests manifests) {
    this.manifests = manifests;
    set = manifests.first("StatefulSet").path("spec");
    pod = manifests.pod();
    node = manifests.container();
    config = manifests.filesOf(pod.at("/volumes/0")).get("phial.yaml");
  }

  /** Returns one message per problem. */
  static List<String> of(Manifests manifests) throws IOException {
    ChartReview review = new ChartReview(manifests);
    manifests.objects().forEach(o -> StrictReader.problem(o).ifPresent(review.problems::add));
    review.ports();
    review.selectors();
    review.services();
    manifests.every("NetworkPolicy").forEach(policy -> review.policy(policy.path("spec")));
    review.volumes();
    review.security();
    review.settings();
    return review.problems;
  }

  private void expect(boolean holds, String problem) {
    if (!holds) {
      problems.add(problem);
    }
  }

  private void ports() {
    JsonNode settings = Manifests.parse(config);
    Set<String> numbers = new HashSet<>();
    for (JsonNode port : node.path("ports")) {
      String name = Manifests.name(port);
      JsonNode number = port.required("containerPort");
      expect(ports.put(name, port.required("protocol")) == null, "two ports called " + name);
      expect(name.length() <= PORT_NAME_MAX, "port name too long: " + name);
      expect(numbers.add(number + "/" + port.get("protocol")), "two ports " + number);
      String setting =
          switch (name) {
            case "gossip-udp", "gossip-tcp" -> "gossip.port";
            case "bus" -> "hazelcast.bus-port";
            default -> name.endsWith("-tls") ? name.replace("-tls", ".tls-port") : name + ".port";
          };
      expect(number.equals(settings.get(setting)), port + " differs from " + setting);
    }
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      String port = node.path(probe).at("/httpGet/port").asText();
      expect(ports.containsKey(port), probe + " uses unknown port " + port);
    }
  }

  private void selectors() {
    expectPods(set.at("/selector/matchLabels"), "StatefulSet");
    for (JsonNode budget : manifests.every("PodDisruptionBudget")) {
      JsonNode labels = budget.at("/spec/selector/matchLabels");
      expect(
          selects(labels, manifests.template()) || deploymentPods(labels).isPresent(),
          "budget selects no pods");
    }
    for (JsonNode spread : pod.path("topologySpreadConstraints")) {
      expectPods(spread.at("/labelSelector/matchLabels"), "topology spread");
    }
    for (JsonNode monitor : manifests.every("ServiceMonitor")) {
      String port = monitor.at("/spec/endpoints/0/port").asText();
      long found =
          manifests.every("Service").stream()
              .filter(service -> selects(monitor.at("/spec/selector/matchLabels"), service))
              .filter(service -> names(service.at("/spec/ports")).contains(port))
              .count();
      expect(found == 1, "ServiceMonitor finds port " + port + " at " + found + " services");
    }
  }

  /** Returns the pod template of the Deployment that a selector means. */
  private Optional<JsonNode> deploymentPods(JsonNode labels) {
    return manifests.every("Deployment").stream()
        .map(one -> one.at("/spec/template"))
        .filter(template -> selects(labels, template))
        .findFirst();
  }

  private void expectPods(JsonNode labels, String who) {
    expect(selects(labels, manifests.template()), who + " selects no pods");
  }

  private static boolean selects(JsonNode labels, JsonNode object) {
    return !labels.isEmpty()
        && object.at("/metadata/labels").properties().containsAll(labels.properties());
  }

  private static Set<String> names(JsonNode... lists) {
    return Stream.of(lists)
        .flatMap(JsonNode::valueStream)
        .map(Manifests::name)
        .collect(Collectors.toSet());
  }

  private void expectPort(JsonNode port, String field, String who) {
    JsonNode protocol = ports.get(port.path(field).asText());
    expect(port.path("protocol").equals(protocol), who + " uses an unknown port: " + port);
  }

  private void services() {
    boolean isGoverned = false;
    for (JsonNode service : manifests.every("Service")) {
      String name = Manifests.name(service);
      Optional<JsonNode> other = deploymentPods(service.at("/spec/selector"));
      if (other.isPresent()) {
        Set<String> offered = names(other.get().at("/spec/containers/0/ports"));
        expect(
            offered.containsAll(service.findValuesAsText("targetPort")),
            "service " + name + " uses an unknown port");
        continue;
      }
      expectPods(service.at("/spec/selector"), "service " + name);
      service.at("/spec/ports").forEach(port -> expectPort(port, "targetPort", "service " + name));
      isGoverned |=
          name.equals(set.path("serviceName").asText())
              && service.at("/spec/clusterIP").asText().equals("None")
              && service.at("/spec/publishNotReadyAddresses").booleanValue();
    }
    expect(isGoverned, "serviceName must be a headless service that publishes not-ready addresses");
  }

  /** Every port must have a rule, internal ports admit only nodes, and nodes reach the API. */
  private void policy(JsonNode spec) {
    expectPods(spec.at("/podSelector/matchLabels"), "policy");
    JsonNode nodes = Manifests.parse("podSelector: " + spec.path("podSelector"));

    Set<String> open = new HashSet<>();
    for (JsonNode rule : spec.path("ingress")) {
      List<JsonNode> from = rule.path("from").valueStream().toList();
      for (JsonNode port : rule.path("ports")) {
        String name = port.path("port").asText();
        open.add(name);
        expectPort(port, "port", "policy");
        if (name.matches("gossip-udp|gossip-tcp|hazelcast|bus")) {
          expect(from.equals(List.of(nodes)), name + " is not restricted to nodes");
        }
      }
    }
    expect(open.equals(ports.keySet()), "policy opens " + open + " of " + ports.keySet());
  }

  private void volumes() {
    Set<String> volumes = names(pod.path("volumes"), set.path("volumeClaimTemplates"));
    Set<String> mounted = names(node.path("volumeMounts"));
    expect(mounted.equals(volumes), "the container mounts " + mounted + " of " + volumes);
  }

  /** Checks the restricted Pod Security Standard, and that no needless token is mounted. */
  private void security() {
    expectValue(node, "/securityContext/allowPrivilegeEscalation", "false");
    expectValue(node, "/securityContext/readOnlyRootFilesystem", "true");
    expectValue(node, "/securityContext/capabilities/drop", "[\"ALL\"]");
    expectValue(pod, "/securityContext/runAsNonRoot", "true");
    expectValue(pod, "/securityContext/seccompProfile/type", "\"RuntimeDefault\"");
    boolean needsToken = config.contains("auth.kubernetes-jwks");
    expectValue(pod, "/automountServiceAccountToken", Boolean.toString(needsToken));
    for (String field : List.of("hostNetwork", "hostPID", "hostIPC")) {
      expect(!pod.has(field), field + " is set");
    }
  }

  private void expectValue(JsonNode spec, String path, String json) {
    expect(spec.at(path).toString().equals(json), path + " must be " + json);
  }

  private void settings() throws IOException {
    Path file = Files.createTempFile("phial", ".yaml");
    try {
      ConfigLoader.load(Files.writeString(file, config), ENVIRONMENT, Map.of());
    } catch (ConfigException e) {
      problems.add("a node rejects its settings: " + e.getMessage());
    } finally {
      Files.delete(file);
    }
  }
}
