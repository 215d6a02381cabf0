package io.phial.client.watch;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A node whose answers the test writes. Single quotes in them stand for double quotes. */
final class FakeNode implements AutoCloseable {
  final BlockingQueue<String> resumedAfter = new LinkedBlockingQueue<>();
  final AtomicInteger lists = new AtomicInteger();
  volatile Function<String, String> answers = path -> list(false);
  volatile String greeting = "retry: 2000\n: now 100\n\nid: start\n\n";
  volatile String streamPath = "";
  volatile CountDownLatch frozen = new CountDownLatch(0);

  private final StringBuilder log = new StringBuilder();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  FakeNode() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 8);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Formats a list from clients such as "g/a ALIVE 0.5". */
  static String list(boolean partial, String... clients) {
    return Arrays.stream(clients)
        .map(client -> client.split(" ", -1))
        .map(words ->
            "{'id':'"
                + words[0]
                + "','verdict':'"
                + words[1]
                + "','phi':"
                + words[2]
                + ",'new':{'a':[1]}}")
        .collect(Collectors.joining(",", "{'total':9,'partial':" + partial + ",'clients':[", "]}"));
  }

  static String event(int number, String id, String to) {
    return String.format(
        Locale.ROOT,
        """
        event: verdict
        id: e%d
        data: {'at':%d,'number':%d,'judge':'n1','life':1,'kind':'client','id':'%s','to':'%s'}

        """,
        number,
        number,
        number,
        id,
        to);
  }

  String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  /** Appends to the stream. Every connection gets all of it. */
  synchronized void send(String text) {
    log.append(text);
    notifyAll();
  }

  private synchronized String after(int sent) throws InterruptedException {
    while (log.length() == sent) {
      wait();
    }
    return log.substring(sent);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      frozen.await();
      String path = exchange.getRequestURI().toString();
      if (!path.startsWith("/v1/events")) {
        lists.incrementAndGet();
        String answer = answers.apply(path);
        exchange.sendResponseHeaders(answer.isEmpty() ? 404 : 200, 0);
        write(exchange, answer);
        return;
      }
      streamPath = path;
      resumedAfter.add(String.valueOf(exchange.getRequestHeaders().getFirst("last-event-id")));
      exchange.sendResponseHeaders(200, 0);
      write(exchange, greeting);
      int sent = 0;
      while (true) {
        String text = after(sent);
        write(exchange, text);
        sent += text.length();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void write(HttpExchange exchange, String text) throws IOException {
    exchange.getResponseBody().write(text.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    exchange.getResponseBody().flush();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }
}
