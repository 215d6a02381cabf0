package io.phial.agent;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.phial.client.access.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The JDK's HTTP server on one of the agent's ports. It reads a request on the thread that answers
 * it, so one slow caller could block the port. Each server therefore has its own threads, and
 * {@link AgentMain} bounds the time for a request.
 */
final class EmbeddedHttpServer implements AutoCloseable {
  /** The request queue size. When the queue is full, the next request blocks the port. */
  static final int WAITING_MAX = 64;

  private static final int THREADS_MAX = 16;
  private static final long IDLE_SECONDS = 10;

  private final HttpServer server;
  private final ThreadPoolExecutor threads;

  /** Binds the port; requests are answered after {@link #start}. */
  EmbeddedHttpServer(String threadName, InetAddress bind, int port, int backlog)
      throws IOException {
    try {
      server = HttpServer.create(new InetSocketAddress(bind, port), backlog);
    } catch (IOException e) {
      throw new IOException(bind.getHostAddress() + ":" + port + ": " + e.getMessage(), e);
    }
    threads =
        new ThreadPoolExecutor(
            THREADS_MAX,
            THREADS_MAX,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_MAX),
            DaemonThreads.named(threadName),
            new ThreadPoolExecutor.CallerRunsPolicy());
    threads.allowCoreThreadTimeOut(true);
    server.setExecutor(threads);
  }

  void route(String pathPrefix, HttpHandler handler) {
    server.createContext(pathPrefix, handler);
  }

  void start() {
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdown();
  }

  /** Sends the response and ends the exchange. */
  static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(status, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }
}
