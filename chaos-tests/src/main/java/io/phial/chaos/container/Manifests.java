package io.phial.chaos.container;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/** The objects rendered by a chart. */
final class Manifests {
  private final List<Map<String, Object>> objects = new ArrayList<>();

  Manifests(String yaml) {
    for (Object document : new Yaml().loadAll(yaml)) {
      if (document instanceof Map<?, ?>) {
        objects.add(map(document));
      }
    }
  }

  /** A single document. */
  static Map<String, Object> parse(String yaml) {
    return map(new Yaml().load(yaml));
  }

  List<Map<String, Object>> all() {
    return List.copyOf(objects);
  }

  List<Map<String, Object>> every(String kind) {
    return objects.stream().filter(object -> kind.equals(object.get("kind"))).toList();
  }

  /** The first object of a kind; fails when there is none. */
  Map<String, Object> only(String kind) {
    return object(kind, "");
  }

  /** Adds a secret that the charts expect to be there. */
  void addSecret(String name, Map<String, byte[]> files) {
    Map<String, Object> data = new HashMap<>();
    files.forEach((key, value) -> data.put(key, Base64.getEncoder().encodeToString(value)));
    objects.add(Map.of("kind", "Secret", "metadata", Map.of("name", name), "data", data));
  }

  @SuppressWarnings("unchecked")
  static Map<String, Object> map(@Nullable Object value) {
    return value == null ? Map.of() : (Map<String, Object>) value;
  }

  static List<Map<String, Object>> list(@Nullable Object value) {
    return value == null
        ? List.of()
        : ((List<?>) value).stream().map(Manifests::map).collect(Collectors.toList());
  }

  /** The pod's spec of the only object of this kind. */
  Map<String, Object> podOf(String kind) {
    Map<String, Object> spec = map(object(kind, "").get("spec"));
    return map(map(spec.get("template")).get("spec"));
  }

  /**
   * An HTTP probe of a container.
   *
   * @param port of the pod
   * @param path the request path
   * @param periodSeconds time between requests
   * @param timeoutSeconds timeout per request
   * @param failures in a row that make it fail
   */
  record Probe(int port, String path, int periodSeconds, int timeoutSeconds, int failures) {}

  /** Returns a rendered probe, with Kubernetes defaults for unset fields. */
  static Probe probe(Map<String, Object> container, String name) {
    Map<String, Object> probe = map(container.get(name));
    Map<String, Object> get = map(probe.get("httpGet"));
    if (get.isEmpty()) {
      throw new IllegalStateException("no " + name + " by HTTP");
    }
    return new Probe(
        port(container, String.valueOf(get.get("port"))),
        String.valueOf(get.get("path")),
        number(probe, "periodSeconds", 10),
        number(probe, "timeoutSeconds", 1),
        number(probe, "failureThreshold", 3));
  }

  private static int number(Map<String, Object> map, String key, int whenAbsent) {
    return map.get(key) instanceof Number number ? number.intValue() : whenAbsent;
  }

  /** The number of a container's port by its name. */
  static int port(Map<String, Object> container, String name) {
    return list(container.get("ports")).stream()
        .filter(port -> name.equals(port.get("name")))
        .map(port -> number(port, "containerPort", 0))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no port " + name));
  }

  /** Returns the container's preStop command, or an empty list. */
  static List<String> preStop(Map<String, Object> container) {
    Map<String, Object> exec = map(map(map(container.get("lifecycle")).get("preStop")).get("exec"));
    return exec.get("command") instanceof List<?> command
        ? command.stream().map(String::valueOf).toList()
        : List.of();
  }

  /** How long a container's preStop hook sleeps; 0 without one. */
  static int preStopSeconds(Map<String, Object> container) {
    Map<String, Object> hook = map(map(container.get("lifecycle")).get("preStop"));
    return number(map(hook.get("sleep")), "seconds", 0);
  }

  /** How long a pod has between SIGTERM and SIGKILL; Kubernetes' own default is 30 s. */
  static int graceSeconds(Map<String, Object> pod) {
    return number(pod, "terminationGracePeriodSeconds", 30);
  }

  /** The names under which a service is looked up. */
  List<String> serviceNames(String namespace) {
    List<String> names = new ArrayList<>();
    for (Map<String, Object> object : objects) {
      if ("Service".equals(object.get("kind"))) {
        String name = String.valueOf(map(object.get("metadata")).get("name"));
        names.add(name);
        names.add(name + "." + namespace + ".svc.cluster.local");
      }
    }
    return names;
  }

  private Map<String, Object> object(String kind, String name) {
    return objects.stream()
        .filter(object -> kind.equals(object.get("kind")))
        .filter(o -> name.isEmpty() || name.equals(map(o.get("metadata")).get("name")))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no " + kind + " " + name));
  }

  /** The files of a volume by name; an empty directory has none. */
  Map<String, byte[]> filesOf(Map<String, Object> volume) {
    Map<String, byte[]> files = new HashMap<>();
    if (volume.containsKey("projected")) {
      list(map(volume.get("projected")).get("sources")).forEach(source -> project(source, files));
    } else if (volume.containsKey("secret")) {
      Map<String, Object> secret = map(volume.get("secret"));
      Map<String, Object> object = object("Secret", String.valueOf(secret.get("secretName")));
      map(object.get("stringData")).forEach((key, text) -> files.put(key, bytes(text)));
      Map<String, Object> data = map(object.get("data"));
      if (secret.containsKey("items")) {
        for (Map<String, Object> item : list(secret.get("items"))) {
          Object encoded = data.get(String.valueOf(item.get("key")));
          files.put(String.valueOf(item.get("path")), decoded(encoded));
        }
      } else {
        data.forEach((key, encoded) -> files.put(key, decoded(encoded)));
      }
    } else if (!volume.containsKey("emptyDir")) {
      throw new IllegalStateException("unsupported volume type: " + volume);
    }
    return files;
  }

  /** Adds the service account's token or annotations of the Deployment's pod. */
  private void project(Map<String, Object> source, Map<String, byte[]> files) {
    if (source.get("serviceAccountToken") instanceof Map<?, ?> token) {
      files.put(String.valueOf(token.get("path")), bytes(PodTokens.SERVICE_ACCOUNT));
    }
    Map<String, Object> template = map(map(only("Deployment").get("spec")).get("template"));
    Map<String, Object> annotations = map(map(template.get("metadata")).get("annotations"));
    for (Map<String, Object> item : list(map(source.get("downwardAPI")).get("items"))) {
      String name = String.valueOf(map(item.get("fieldRef")).get("fieldPath")).split("'", -1)[1];
      files.put(String.valueOf(item.get("path")), bytes(annotations.get(name)));
    }
  }

  private static byte[] bytes(@Nullable Object text) {
    return String.valueOf(text).getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] decoded(@Nullable Object text) {
    return Base64.getDecoder().decode(String.valueOf(text));
  }
}
