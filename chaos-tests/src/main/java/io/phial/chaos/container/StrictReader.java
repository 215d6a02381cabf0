package io.phial.chaos.container;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Validates rendered objects strictly against the Kubernetes API models. */
final class StrictReader {
  private static final String MODELS = "io.kubernetes.client.openapi.models.";
  private static final Set<String> MONITOR_FIELDS = Set.of("selector", "endpoints");
  private static final Set<String> ENDPOINT_FIELDS = Set.of("port", "path", "interval");

  private StrictReader() {}

  /**
   * Checks an object.
   *
   * @throws IllegalArgumentException with the field's name when one is unknown, missing or
   *     ill-shaped
   */
  static void check(Map<String, Object> object) {
    String version = String.valueOf(object.get("apiVersion"));
    String kind = String.valueOf(object.get("kind"));
    if (kind.equals("PrometheusRule")) {
      checkRules(object);
      return;
    }
    if (version.startsWith("monitoring.coreos.com/")) {
      checkMonitor(object);
      return;
    }
    String prefix = version.replaceFirst(".*/", "");
    String name = Character.toUpperCase(prefix.charAt(0)) + prefix.substring(1) + kind;
    try {
      Class<?> model = Class.forName(MODELS + name);
      JsonElement json = new Gson().toJsonTree(object);
      model.getMethod("validateJsonElement", JsonElement.class).invoke(null, json);
      model.getMethod("fromJson", String.class).invoke(null, json.toString());
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(kind + ": " + e.getCause().getMessage(), e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException("no model of " + version + " " + kind, e);
    }
  }

  // A custom resource has no model here; the few fields that we use are known.
  private static void checkMonitor(Map<String, Object> object) {
    Map<String, Object> spec = Manifests.map(object.get("spec"));
    requireWithin(spec.keySet(), MONITOR_FIELDS);
    for (Object endpoint : (List<?>) spec.get("endpoints")) {
      requireWithin(Manifests.map(endpoint).keySet(), ENDPOINT_FIELDS);
    }
  }

  private static void checkRules(Map<String, Object> object) {
    Map<String, Object> spec = Manifests.map(object.get("spec"));
    requireWithin(spec.keySet(), Set.of("groups"));
    for (Map<String, Object> group : Manifests.list(spec.get("groups"))) {
      requireWithin(group.keySet(), Set.of("name", "rules"));
      for (Map<String, Object> rule : Manifests.list(group.get("rules"))) {
        requireWithin(rule.keySet(), Set.of("alert", "expr", "for", "labels", "annotations"));
      }
    }
  }

  private static void requireWithin(Set<String> fields, Set<String> known) {
    if (!known.containsAll(fields)) {
      throw new IllegalArgumentException("fields must be among " + known + ", were " + fields);
    }
  }
}
