package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** What a real cluster did after each kind of event. {@code RecordingIT} writes the file. */
final class Recording {
  /** A time this long before an event belongs to the subject's own past. */
  private static final long PAST_MILLIS = -2_000;

  private static final Map<String, List<Step>> TRACKS = read();

  /**
   * One change.
   *
   * @param kind Pod, Job, Node or Sidecar
   * @param state empty once the object is gone
   */
  record Step(String track, long atMillis, String kind, JsonNode state) {
    /** Returns the state for an event at another time, on a subject with its own past. */
    ObjectNode replay(long eventMillis, long pastMillis, int restarts) {
      ObjectNode copy = (ObjectNode) state.deepCopy();
      move(copy, eventMillis, pastMillis);
      for (JsonNode container : copy.path("containerStatuses")) {
        ((ObjectNode) container)
            .put("restartCount", container.path("restartCount").asInt() + restarts);
      }
      return copy;
    }
  }

  private Recording() {}

  static List<Step> track(String name) {
    return TRACKS.get(name);
  }

  /** Kubernetes keeps whole seconds. */
  static String time(long millis) {
    return Instant.ofEpochSecond(millis / 1_000).toString();
  }

  private static void move(JsonNode node, long eventMillis, long pastMillis) {
    for (Map.Entry<String, JsonNode> field : List.copyOf(node.properties())) {
      if (field.getValue().isString() && field.getValue().asString().startsWith("@")) {
        long offset = Long.parseLong(field.getValue().asString().substring(1));
        ((ObjectNode) node)
            .put(field.getKey(), time(offset < PAST_MILLIS ? pastMillis : eventMillis + offset));
      }
    }
    node.forEach(child -> move(child, eventMillis, pastMillis));
  }

  private static Map<String, List<Step>> read() {
    try (InputStream file = Recording.class.getResourceAsStream("/recording.jsonl")) {
      return new String(file.readAllBytes(), UTF_8)
          .lines()
          .map(JsonView::parse)
          .map(line -> {
            String kind = List.copyOf(line.node().propertyNames()).get(2);
            return new Step(
                line.text("/track"), line.number("/at", 0), kind, line.node().path(kind));
          })
          .collect(Collectors.groupingBy(Step::track));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
