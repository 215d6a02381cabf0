package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

class PodEventsTest {
  private static final long NOW = 1_000_000;

  private final List<JsonView> events = new CopyOnWriteArrayList<>();
  private volatile boolean isBusy = true;

  private static Map<String, Object> entry(String id, String state, long agoMillis) {
    return Map.of("subject", id, "state", state, "at", NOW - agoMillis, "reason", "of " + state);
  }

  private void answer(HttpExchange exchange) throws IOException {
    String uri = exchange.getRequestURI().toString();
    int status = 200;
    Object body = Map.of();
    if (uri.startsWith("/v1/history")) {
      body =
          Map.of(
              "entries",
              List.of(
                  entry("shop/web/a", "ended", 1),
                  entry("shop/web/a", "ejected", 2),
                  entry("closed/web/a", "kept", 3),
                  entry("shop/web/gone", "ejected", 4),
                  entry("shop/web/no pod", "ejected", 5),
                  // Before the present pod of that name was created.
                  entry("shop/web/a", "kept", 200_000)));
    } else if (uri.contains("/pods?")) {
      var metadata = Map.of("name", "a", "uid", "u1", "creationTimestamp", "1970-01-01T00:15:00Z");
      body =
          Map.of("items", uri.endsWith("%3Da") ? List.of(Map.of("metadata", metadata)) : List.of());
    } else if (isBusy || uri.contains("/closed/")) {
      status = isBusy ? 429 : 403;
    } else {
      events.add(JsonView.parse(new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
    }
    byte[] bytes = JsonMapper.shared().writeValueAsBytes(body);
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }

  @Test
  void shouldWriteEachEjectionOnceWhateverOtherNamespacesRefuse(@TempDir Path account)
      throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    try {
      String url = "http://127.0.0.1:" + server.getAddress().getPort();
      var writer =
          new PodEvents(
              new HttpPhialApi(url, "", ""),
              new ApiServerClient(url, account, Duration.ofSeconds(10)));
      assertThatThrownBy(() -> writer.pass(NOW)).hasMessageContaining("429");
      isBusy = false;
      writer.pass(NOW);
      writer.pass(NOW);
    } finally {
      server.stop(0);
    }
    assertThat(events)
        .map(event -> event.text("/reason") + " " + event.text("/involvedObject/uid"))
        .containsExactly("PhialEjected u1", "PhialEjectionEnded u1");
  }
}
