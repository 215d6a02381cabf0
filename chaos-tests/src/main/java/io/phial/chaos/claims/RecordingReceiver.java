package io.phial.chaos.claims;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A receiver of alerts that keeps all messages. Thread-safe. */
final class RecordingReceiver implements AutoCloseable {
  record Message(long atNanos, String body) {}

  private final List<Message> messages = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  /** Starts to listen on a free port. */
  RecordingReceiver() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          messages.add(new Message(System.nanoTime(), body));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
  }

  /** Returns the setting that makes a node send its alerts here. */
  String setting() {
    return "alerts.receivers=http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the messages so far. */
  List<Message> messages() {
    return List.copyOf(messages);
  }

  /** Returns the messages so far that contain this text. */
  List<Message> about(String text) {
    return messages.stream().filter(message -> message.body.contains(text)).toList();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
