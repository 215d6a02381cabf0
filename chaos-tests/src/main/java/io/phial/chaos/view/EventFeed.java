package io.phial.chaos.view;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Some events, as one node serves them.
 *
 * @param lastId the id of the newest event, from which to read on
 * @param isComplete false if the log had already dropped some of the requested events
 */
record EventFeed(List<JsonNode> events, String lastId, boolean isComplete) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Reads the events after an id; "0" reads all that are left. */
  static EventFeed read(DemoNode node, String afterId) throws InterruptedException {
    URI uri = URI.create(node.ports().url() + "/v1/events?after=" + afterId);
    List<JsonNode> events = new ArrayList<>();
    String lastId = afterId;
    try (Stream<String> lines =
        HTTP.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofLines()).body()) {
      // The node sends all existing events before the first keep-alive.
      for (String line : lines.takeWhile(text -> !text.startsWith(": keep-alive")).toList()) {
        if (line.startsWith("id: ")) {
          lastId = line.substring("id: ".length());
        } else if (line.startsWith("data: ")) {
          events.add(JSON.readTree(line.substring("data: ".length())));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new EventFeed(events, lastId, events.stream().noneMatch(event -> event.has("missed")));
  }

  /** Returns the events whose field has this value. Fails if the log had dropped some. */
  Stream<JsonNode> with(String field, String value) {
    assertTrue(isComplete, "the log dropped events before they were read");
    return events.stream().filter(event -> event.path(field).asText().equals(value));
  }
}
