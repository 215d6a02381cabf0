package io.phial.testkit;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A receiver of alerts on loopback, which keeps what it is told. Thread-safe. */
public final class Chat implements AutoCloseable {
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  /** Starts to listen. */
  public Chat() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            heard.add(
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)
                    + "\n");
            exchange.sendResponseHeaders(200, -1);
          }
        });
    server.start();
  }

  /** Returns its item of {@code alerts.receivers}. */
  public String receiver(String name) {
    return name + " http://127.0.0.1:" + server.getAddress().getPort() + "/ format=text";
  }

  /** Returns all messages. */
  public String heard() {
    return String.join("", heard);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
