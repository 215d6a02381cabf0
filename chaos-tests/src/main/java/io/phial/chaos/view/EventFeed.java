package io.phial.chaos.view;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reads the event log from a node. */
final class EventFeed {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(3))
          .build();

  private EventFeed() {}

  /** Events after an id; each with its own id as {@code place}. Fails when some are missing. */
  static List<JsonNode> after(DemoNode node, String id) throws IOException, InterruptedException {
    List<JsonNode> events = new ArrayList<>();
    read(
        node,
        id,
        (place, data) -> {
          if (data.startsWith("{\"missed\"")) {
            throw new DemoException("the log dropped events before they were read: " + data);
          }
          events.add(((ObjectNode) JSON.readTree(data)).put("place", place));
        });
    return events;
  }

  /** The id of the newest event. */
  static String lastId(DemoNode node) throws IOException, InterruptedException {
    String[] last = {"0"};
    read(node, "0", (place, data) -> last[0] = place.isEmpty() ? last[0] : place);
    return last[0];
  }

  /** Receives the stream's events. */
  @FunctionalInterface
  private interface Reader {
    void take(String place, String data) throws IOException;
  }

  private static void read(DemoNode node, String id, Reader reader)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(node.ports().url() + "/v1/events?after=" + id)).build();
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(
                HTTP.send(request, BodyHandlers.ofInputStream()).body(), StandardCharsets.UTF_8))) {
      String place = "";
      // The node sends all existing events before the first keep-alive.
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith("id: ")) {
          place = line.substring("id: ".length());
        } else if (line.startsWith("data: ")) {
          reader.take(place, line.substring("data: ".length()));
        } else if (line.isEmpty()) {
          place = "";
        } else if (line.startsWith(": keep-alive")) {
          break;
        }
      }
    }
  }
}
