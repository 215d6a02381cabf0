package io.phial.chaos.container;

import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Cross-checks the rendered objects of the node chart. An API server validates objects separately,
 * so it can miss unmatched selectors, ports and volumes.
 */
final class ChartReview {
  private static final int PORT_NAME_MAX = 15;
  private static final Set<String> INNER_PORTS =
      Set.of("gossip-udp", "gossip-tcp", "hazelcast", "bus");

  private final List<String> problems = new ArrayList<>();
  private final Manifests manifests;
  private final Map<String, Object> set;
  private final Map<String, Object> labels;
  private final Map<String, Object> pod;
  private final Map<String, Object> node;

  /** Protocols of the container's ports, by name. */
  private final Map<String, Object> ports = new HashMap<>();

  private ChartReview(Manifests manifests) {
    this.manifests = manifests;
    this.set = spec(manifests.only("StatefulSet"));
    Map<String, Object> template = map(set, "template");
    this.labels = map(map(template, "metadata"), "labels");
    this.pod = map(template, "spec");
    this.node = Manifests.list(pod.get("containers")).get(0);
  }

  /** Returns one message per problem. */
  static List<String> of(Manifests manifests) throws IOException {
    ChartReview review = new ChartReview(manifests);
    review.readStrictly();
    review.ports();
    review.selectors();
    review.services();
    review.fence();
    review.volumes();
    review.security();
    review.config();
    return List.copyOf(review.problems);
  }

  private static Map<String, Object> map(Map<String, Object> parent, String field) {
    return Manifests.map(parent.get(field));
  }

  private static Map<String, Object> spec(Map<String, Object> object) {
    return map(object, "spec");
  }

  private static List<Map<String, Object>> list(Map<String, Object> parent, String field) {
    return Manifests.list(parent.get(field));
  }

  private static String name(Map<String, Object> object) {
    return String.valueOf(map(object, "metadata").get("name"));
  }

  private void expect(boolean holds, String problem) {
    if (!holds) {
      problems.add(problem);
    }
  }

  private void readStrictly() {
    for (Map<String, Object> object : manifests.all()) {
      try {
        StrictReader.check(object);
      } catch (IllegalArgumentException e) {
        problems.add(String.valueOf(e.getMessage()));
      }
    }
  }

  private void ports() {
    Set<String> numbers = new HashSet<>();
    for (Map<String, Object> port : list(node, "ports")) {
      String name = String.valueOf(port.get("name"));
      expect(ports.put(name, port.get("protocol")) == null, "two ports called " + name);
      expect(name.length() <= PORT_NAME_MAX, "port name too long: " + name);
      String number = port.get("containerPort") + "/" + port.get("protocol");
      expect(numbers.add(number), "two ports " + number);
    }
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      Object port = map(map(node, probe), "httpGet").get("port");
      expect(ports.containsKey(String.valueOf(port)), probe + " uses unknown port " + port);
    }
  }

  private void selectors() {
    expectFinds(labels, map(map(set, "selector"), "matchLabels"), "StatefulSet");
    for (Map<String, Object> budget : manifests.every("PodDisruptionBudget")) {
      expectFinds(labels, map(map(spec(budget), "selector"), "matchLabels"), "budget");
    }
    for (Map<String, Object> spread : list(pod, "topologySpreadConstraints")) {
      expectFinds(labels, map(map(spread, "labelSelector"), "matchLabels"), "topology spread");
    }
    for (Map<String, Object> monitor : manifests.every("ServiceMonitor")) {
      Map<String, Object> wanted = map(map(spec(monitor), "selector"), "matchLabels");
      Object port = list(spec(monitor), "endpoints").get(0).get("port");
      long found =
          manifests.every("Service").stream()
              .filter(
                  s -> map(map(s, "metadata"), "labels").entrySet().containsAll(wanted.entrySet()))
              .filter(
                  s -> list(spec(s), "ports").stream().anyMatch(p -> port.equals(p.get("name"))))
              .count();
      expect(found == 1, "ServiceMonitor finds port " + port + " at " + found + " services");
    }
  }

  private void expectFinds(Map<String, Object> all, Map<String, Object> wanted, String who) {
    expect(
        !wanted.isEmpty() && all.entrySet().containsAll(wanted.entrySet()),
        who + " selects no pods");
  }

  private void services() {
    boolean governed = false;
    for (Map<String, Object> service : manifests.every("Service")) {
      Map<String, Object> spec = spec(service);
      String name = name(service);
      expectFinds(labels, map(spec, "selector"), "service " + name);
      for (Map<String, Object> port : list(spec, "ports")) {
        Object protocol = ports.get(String.valueOf(port.get("targetPort")));
        expect(port.get("protocol").equals(protocol), name + " targets an unknown port: " + port);
      }
      governed |=
          name.equals(set.get("serviceName"))
              && "None".equals(spec.get("clusterIP"))
              && Boolean.TRUE.equals(spec.get("publishNotReadyAddresses"));
    }
    expect(
        governed,
        "no headless service " + set.get("serviceName") + " that publishes not-ready addresses");
  }

  /**
   * Checks that every port has a rule, internal ports admit only nodes, and nodes reach the API.
   */
  private void fence() {
    for (Map<String, Object> policy : manifests.every("NetworkPolicy")) {
      Map<String, Object> own = map(map(spec(policy), "podSelector"), "matchLabels");
      expectFinds(labels, own, "policy");
      Map<String, Object> nodes = Map.of("podSelector", Map.of("matchLabels", own));
      Set<String> open = new HashSet<>();
      for (Map<String, Object> rule : list(spec(policy), "ingress")) {
        List<Map<String, Object>> from = list(rule, "from");
        boolean nodesOnly = from.equals(List.of(nodes));
        boolean nodesToo =
            from.isEmpty()
                || from.contains(nodes)
                || from.contains(Map.of("namespaceSelector", Map.of()));
        for (Map<String, Object> port : list(rule, "ports")) {
          String name = String.valueOf(port.get("port"));
          open.add(name);
          expect(port.get("protocol").equals(ports.get(name)), "policy opens unknown port " + port);
          expect(nodesOnly || !INNER_PORTS.contains(name), name + " is not restricted to nodes");
          // Nodes forward HTTP beats to the client's owner.
          expect(nodesToo || !name.equals("http"), "nodes do not reach each other's API");
        }
      }
      expect(open.equals(ports.keySet()), "policy opens " + open + " of " + ports.keySet());
    }
  }

  private void volumes() {
    Set<String> there = new HashSet<>();
    for (Map<String, Object> volume : list(pod, "volumes")) {
      there.add(String.valueOf(volume.get("name")));
    }
    list(set, "volumeClaimTemplates").forEach(claim -> there.add(name(claim)));
    Set<String> mounted = new HashSet<>();
    list(node, "volumeMounts").forEach(mount -> mounted.add(String.valueOf(mount.get("name"))));
    expect(mounted.equals(there), "the container mounts " + mounted + " of " + there);
  }

  // Checks the restricted Pod Security Standard, and that no needless token is mounted.
  private void security() {
    Map<String, Object> own = map(node, "securityContext");
    Map<String, Object> all = map(pod, "securityContext");
    expect(Boolean.FALSE.equals(own.get("allowPrivilegeEscalation")), "privileges may escalate");
    expect(
        Boolean.TRUE.equals(own.get("readOnlyRootFilesystem")), "the root file system is writable");
    expect(List.of("ALL").equals(map(own, "capabilities").get("drop")), "capabilities are kept");
    expect(Boolean.TRUE.equals(all.get("runAsNonRoot")), "may run as root");
    expect("RuntimeDefault".equals(map(all, "seccompProfile").get("type")), "no seccomp profile");
    Object needsToken = configText().contains("auth.kubernetes-jwks");
    expect(
        needsToken.equals(pod.get("automountServiceAccountToken")),
        "automountServiceAccountToken must be " + needsToken);
    for (String field : List.of("hostNetwork", "hostPID", "hostIPC")) {
      expect(!pod.containsKey(field), field + " is set");
    }
  }

  /**
   * Checks that a node accepts the rendered settings and that their ports match the container's.
   */
  private void config() throws IOException {
    String text = configText();
    Path file = Files.createTempFile("phial", ".yaml");
    try {
      Files.writeString(file, text);
      // Pods read their keys from a Secret. This check passes them in the environment.
      ConfigLoader.load(
          file,
          Map.of(
              "PHIAL_NODE_BIND",
              "0.0.0.0",
              "PHIAL_NODE_ADVERTISE",
              "10.0.0.1",
              "PHIAL_CLIENTS_SECRET",
              "01".repeat(32),
              "PHIAL_GOSSIP_KEYS",
              "1:AAECAwQFBgcICQoLDA0ODw==,cluster:" + "00".repeat(16)),
          Map.of());
    } catch (ConfigException e) {
      problems.add("a node rejects its settings: " + e.getMessage());
    } finally {
      Files.delete(file);
    }
    Map<String, Object> settings = Manifests.parse(text);
    for (Map<String, Object> port : list(node, "ports")) {
      Object number = settings.get(setting(String.valueOf(port.get("name"))));
      expect(port.get("containerPort").equals(number), port + " but the node has " + number);
    }
  }

  private String configText() {
    byte[] file =
        manifests.filesOf(list(pod, "volumes").get(0)).getOrDefault("phial.yaml", new byte[0]);
    return new String(file, StandardCharsets.UTF_8);
  }

  private static String setting(String port) {
    return switch (port) {
      case "gossip-udp", "gossip-tcp" -> "gossip.port";
      case "bus" -> "hazelcast.bus-port";
      default -> port.endsWith("-tls") ? port.replace("-tls", ".tls-port") : port + ".port";
    };
  }
}
