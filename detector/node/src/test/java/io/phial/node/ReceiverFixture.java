package io.phial.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** A receiver of alerts that keeps what it accepts. */
final class ReceiverFixture implements AutoCloseable {
  /** Each has the path, the headers and the body. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  volatile int status = 200;
  private final Map<String, JsonNode> alerts = new ConcurrentHashMap<>();
  private final HttpServer server;

  ReceiverFixture() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/", this::take);
    server.start();
  }

  private void take(HttpExchange request) throws IOException {
    String body = new String(request.getRequestBody().readAllBytes(), UTF_8);
    int answer = status;
    if (answer == 200) {
      requests.add(request.getRequestURI() + " " + request.getRequestHeaders().entrySet() + body);
      if (body.contains("\"labels\"")) {
        for (JsonNode alert : new ObjectMapper().readTree(body).findParents("labels")) {
          if (!alert.at("/labels/key").asText().startsWith("problem:")) {
            alerts.put(alert.at("/labels/id").asText(), alert);
          }
        }
      }
    }
    request.sendResponseHeaders(answer, -1);
    request.close();
  }

  String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + path;
  }

  /** Returns the last alert about an id, in Alertmanager's format. */
  JsonNode last(String id) {
    return alerts.getOrDefault(id, MissingNode.getInstance());
  }

  /** Waits until the last news about an id is "open", "closed" or "missed". */
  void untilHeard(String id, String news) throws InterruptedException {
    // The test's timeout applies, because a retry can take a minute.
    while (last(id).isMissingNode() || !news(last(id)).equals(news)) {
      Thread.sleep(100);
    }
  }

  private static String news(JsonNode alert) {
    if (!alert.at("/annotations").has("closed")) {
      return "open";
    }
    return Instant.parse(alert.at("/endsAt").asText()).isAfter(Instant.now()) ? "missed" : "closed";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
