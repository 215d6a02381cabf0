package io.phial.chaos.checker.real;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.Notification;
import io.phial.chaos.checker.Notification.News;
import io.phial.chaos.checker.Notification.Reader;
import io.phial.chaos.checker.Receivers;
import io.phial.core.alert.Alert.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/** Serves the {@link Receivers} over HTTP, on the clients' side of the network. */
final class ReceiverServer implements AutoCloseable {
  private volatile Receivers receivers;
  private final HttpServer server;
  private final long closeAfterMillis;
  private volatile LongSupplier clock = () -> 0;

  /** Starts to listen. */
  ReceiverServer(String host, History history) throws IOException {
    receivers = new Receivers(history);
    closeAfterMillis = history.closeAfterMillis();
    server = HttpServer.create(new InetSocketAddress(host, 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Writes further messages into another history. */
  void use(History history) {
    receivers = new Receivers(history);
  }

  /** Sets the clock of the run. */
  void time(LongSupplier nowMillis) {
    clock = nowMillis;
  }

  /** Returns what the nodes need to send here, and writes the file that it names. */
  List<String> nodeSettings(Path directory) throws IOException {
    InetSocketAddress own = server.getAddress();
    List<String> lines = Receivers.at("http://" + own.getHostString() + ":" + own.getPort());
    return List.of(
        "alerts.receivers-file=" + Files.write(directory.resolve("receivers.txt"), lines),
        "alerts.close-after=" + closeAfterMillis + "ms");
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      receivers.onRequest(exchange.getRequestURI().getPath(), body, clock.getAsLong());
      exchange.sendResponseHeaders(200, -1);
    }
  }

  /** Reads the answer of {@code /v1/alerts}. */
  static List<Notification> listed(JsonNode answer, long atMillis) {
    return answer
        .path("alerts")
        .valueStream()
        .map(alert ->
            new Notification(
                Reader.LIST,
                atMillis,
                News.OPEN,
                alert.path("key").asText(),
                Kind.valueOf(alert.path("kind").asText()),
                alert.path("subject").asText(),
                alert.path("count").asInt(),
                alert.path("examples").valueStream().map(JsonNode::asText).toList(),
                alert.path("reason").asText()))
        .toList();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
