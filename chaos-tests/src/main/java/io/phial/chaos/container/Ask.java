package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.BooleanSupplier;

/** Queries nodes over HTTP. Failed requests return an empty result. */
final class Ask {
  private static final Duration LIMIT = Duration.ofMillis(1500);
  private static final HttpClient HTTP = HttpClient.newBuilder().connectTimeout(LIMIT).build();
  private static final ObjectMapper JSON = new ObjectMapper();

  private Ask() {}

  /** Waits for a condition. */
  static long until(Duration limit, String what, BooleanSupplier condition)
      throws InterruptedException {
    return since(System.nanoTime(), limit, what, condition);
  }

  /**
   * Waits for a condition.
   *
   * @param begun when the clock started, by {@link System#nanoTime}
   * @return milliseconds since then
   */
  static long since(long begun, Duration limit, String what, BooleanSupplier condition)
      throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - begun > limit.toNanos()) {
        throw new DemoException("expected " + what + " within " + limit.toSeconds() + " s");
      }
      Thread.sleep(20);
    }
    return (System.nanoTime() - begun) / 1_000_000;
  }

  private static HttpResponse<String> get(String url, Duration limit) {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url)).timeout(limit);
    // Probes and scrapes must work without a token.
    if (url.contains("/v1/")) {
      request.header("authorization", "Bearer " + PodTokens.HARNESS);
    }
    try {
      return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Returns the response status, or 0 if no response arrives in time. */
  static int status(String url, Duration limit) {
    try {
      return get(url, limit).statusCode();
    } catch (IllegalStateException e) {
      return 0;
    }
  }

  /** Returns the response lines, or an empty list on failure. */
  static List<String> lines(String url) {
    try {
      HttpResponse<String> answer = get(url, LIMIT);
      return answer.statusCode() == 200 ? answer.body().lines().toList() : List.of();
    } catch (IllegalStateException e) {
      return List.of();
    }
  }

  static JsonNode json(String url) {
    try {
      HttpResponse<String> answer = get(url, LIMIT);
      return answer.statusCode() == 200 ? JSON.readTree(answer.body()) : JSON.createObjectNode();
    } catch (IllegalStateException | IOException e) {
      return JSON.createObjectNode();
    }
  }

  static JsonNode parse(String text) throws IOException {
    return JSON.readTree(text);
  }

  /** The states of all nodes as one node sees them, in the order of their ids. */
  static String states(String api) {
    StringJoiner states = new StringJoiner(" ");
    json(api + "/v1/nodes").path("nodes").forEach(node -> states.add(node.path("state").asText()));
    return states.toString();
  }

  /** The state of a node as another one sees it. */
  static String state(String api, String id) {
    for (JsonNode node : json(api + "/v1/nodes").path("nodes")) {
      if (node.path("id").asText().equals(id)) {
        return node.path("state").asText();
      }
    }
    return "";
  }

  static String verdict(String api, String id) {
    return client(api, id).path("verdict").asText("");
  }

  /** Returns a client's status, or an empty object on failure. */
  static JsonNode client(String api, String id) {
    return json(api + "/v1/clients/" + URLEncoder.encode(id, StandardCharsets.UTF_8));
  }

  /** How many clients have a verdict; -1 without an answer. */
  static long count(String api, String verdict) {
    return json(api + "/v1/clients?limit=1&verdict=" + verdict).path("total").asLong(-1);
  }
}
