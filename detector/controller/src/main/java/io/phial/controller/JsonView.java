package io.phial.controller;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A view of part of a Kubernetes object or an API response. Paths are JSON pointers, and what is
 * missing is empty.
 */
record JsonView(JsonNode node) {
  private static final JsonMapper MAPPER = new JsonMapper();

  static JsonView parse(String text) {
    return new JsonView(MAPPER.readTree(text));
  }

  JsonView at(String path) {
    return new JsonView(node.at(path));
  }

  boolean has(String path) {
    return !node.at(path).isMissingNode() && !node.at(path).isNull();
  }

  String text(String path) {
    return has(path) && node.at(path).isValueNode() ? node.at(path).asString() : "";
  }

  boolean is(String path) {
    return text(path).equalsIgnoreCase("true");
  }

  int number(String path, int ifAbsent) {
    return node.at(path).isNumber()
        ? (int) Math.min(Integer.MAX_VALUE, node.at(path).asLong())
        : ifAbsent;
  }

  /** Returns a Unix time in milliseconds, or 0. */
  long millis(String path) {
    return has(path) ? Instant.parse(text(path)).toEpochMilli() : 0;
  }

  List<JsonView> list(String path) {
    return node.at(path).valueStream().map(JsonView::new).toList();
  }

  Map<String, String> map(String path) {
    Map<String, String> all = new TreeMap<>();
    node.at(path)
        .properties()
        .forEach(one -> all.put(one.getKey(), new JsonView(one.getValue()).text("")));
    return all;
  }

  /** Returns the first item of a list that has this value in a field. */
  JsonView find(String path, String field, String value) {
    return list(path).stream()
        .filter(item -> item.text("/" + field).equals(value))
        .findFirst()
        .orElse(new JsonView(MAPPER.missingNode()));
  }

  JsonView condition(String type) {
    return find("/status/conditions", "type", type);
  }
}
