package io.phial.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

/** A node's HTTP API that gives prepared answers, and 503 for all other requests. */
final class FakeApi implements AutoCloseable {
  final BlockingQueue<String> requests = new LinkedBlockingQueue<>();

  private final Map<String, String> answers = new ConcurrentHashMap<>();
  private final HttpServer server;

  FakeApi(int port) throws IOException {
    server = HttpServer.create(new InetSocketAddress(Sockets.HOST, port), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestURI().toString());
          String body = answers.get(exchange.getRequestURI().toString());
          exchange.sendResponseHeaders(body == null ? 503 : 200, 0);
          exchange.getResponseBody().write(String.valueOf(body).getBytes(UTF_8));
          exchange.close();
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Prepares an answer. Single quotes in it become double ones. */
  void put(String path, String json) {
    answers.put(path, json.replace('\'', '"'));
  }

  /** Prepares a page of ALIVE clients, such as c0 and c1. */
  void clients(String after, int from, int to, boolean partial) {
    var rows = IntStream.range(from, to).mapToObj(i -> "{'id':'c" + i + "','verdict':'ALIVE'}");
    String page = "{'partial':" + partial + ",'clients':" + rows.toList() + "}";
    put("/v1/clients?limit=500&after=" + after, page);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
