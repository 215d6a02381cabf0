package io.phial.chaos.page;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A web server that keeps each request. It answers 500 under {@code /broken}, and otherwise 200.
 */
final class RecordingSite implements AutoCloseable {
  /** The key is the header {@code X-Key}, or null. */
  @SuppressWarnings("ArrayRecordComponent") // Nobody compares requests.
  record Request(String target, String key, byte[] body, long atMillis) {}

  final List<Request> requests = new CopyOnWriteArrayList<>();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  RecordingSite() throws IOException {
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String target = exchange.getRequestURI().toString();
            String key = exchange.getRequestHeaders().getFirst("x-key");
            byte[] body = exchange.getRequestBody().readAllBytes();
            requests.add(new Request(target, key, body, System.currentTimeMillis()));
            exchange.sendResponseHeaders(target.startsWith("/broken") ? 500 : 200, -1);
          }
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
