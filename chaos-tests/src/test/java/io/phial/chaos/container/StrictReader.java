package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Validates rendered objects strictly against the Kubernetes API models. */
final class StrictReader {
  private StrictReader() {}

  /** Returns a message with the field's name if one is unknown, missing or ill-shaped. */
  static Optional<String> problem(JsonNode object) {
    String kind = object.path("kind").asText();
    JsonNode spec = object.path("spec");
    // Custom resources have no model here, but we use only a few of their fields.
    if (kind.equals("ServiceMonitor")) {
      return unknown(Stream.of(spec), "selector|endpoints")
          .or(() -> unknown(spec.path("endpoints").valueStream(), "port|path|interval"));
    }
    if (kind.equals("PrometheusRule")) {
      Stream<JsonNode> rules = spec.findValues("rules").stream().flatMap(JsonNode::valueStream);
      return unknown(Stream.of(spec), "groups")
          .or(() -> unknown(spec.path("groups").valueStream(), "name|rules"))
          .or(() -> unknown(rules, "alert|expr|for|labels|annotations"));
    }
    String version = object.path("apiVersion").asText().replaceFirst("(.*/)?v", "V");
    try {
      Class<?> model = Class.forName("io.kubernetes.client.openapi.models." + version + kind);
      JsonElement json = JsonParser.parseString(object.toString());
      model.getMethod("validateJsonElement", JsonElement.class).invoke(null, json);
      model.getMethod("fromJson", String.class).invoke(null, json.toString());
      return Optional.empty();
    } catch (ReflectiveOperationException e) {
      return Optional.of(kind + ": " + Objects.requireNonNullElse(e.getCause(), e));
    }
  }

  private static Optional<String> unknown(Stream<JsonNode> objects, String known) {
    return objects
        .flatMap(JsonNode::propertyStream)
        .filter(field -> !field.getKey().matches(known))
        .map(field -> "field must be one of " + known + ", was " + field.getKey())
        .findFirst();
  }
}
