package io.phial.chaos.checker.real;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.phial.chaos.checker.Operator;
import io.phial.harness.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A web server that the nodes probe. In each round, half of its paths begin to answer 503. */
final class ProbedServer implements AutoCloseable {
  private static final int PROBES = 6;

  /** The operator's prefix is muted, so the checker's receivers hear nothing of these. */
  private static final String STEADY = Operator.PREFIX + "steady";

  private static final String FAILING = Operator.PREFIX + "failing";

  private final HttpServer server;
  private final NodeProcesses nodes;
  private final List<String> ids = new ArrayList<>();
  private final Queue<String> falseVerdicts = new ConcurrentLinkedQueue<>();
  private volatile long failsAtNanos;
  private volatile String suffix = "";

  ProbedServer(String host, NodeProcesses nodes) throws IOException {
    this.nodes = nodes;
    server = HttpServer.create(new InetSocketAddress(host, 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      boolean fails = hasFailed() && exchange.getRequestURI().getPath().contains(FAILING);
      exchange.sendResponseHeaders(fails ? 503 : 200, -1);
    }
  }

  private boolean hasFailed() {
    return System.nanoTime() - failsAtNanos > 0;
  }

  /** Adds new probes. */
  void begin(String suffix, long failsAfterMillis) throws IOException {
    failsAtNanos = System.nanoTime() + failsAfterMillis * 1_000_000;
    this.suffix = suffix;
    ids.clear();
    falseVerdicts.clear();
    InetSocketAddress own = server.getAddress();
    for (int i = 0; i < PROBES; i++) {
      String id = (i % 2 == 0 ? STEADY : FAILING) + i + suffix;
      String url = "http://" + own.getHostString() + ":" + own.getPort() + "/" + id;
      String path = "/v1/expectations/" + id + "?interval=2s&url=" + url;
      var answer =
          nodes.send(nodes.all().get(0), "PUT", path).exceptionally(failure -> null).join();
      if (answer == null || answer.statusCode() != 200) {
        throw new IOException(
            "cannot add a probe: " + (answer == null ? "no answer" : answer.body()));
      }
      ids.add(id);
    }
  }

  /** Takes a line that a node has printed. Thread-safe. */
  void onOutput(String line) {
    // A node that joins prints the events that it has missed, also those of earlier rounds.
    boolean isOfThisRound = line.contains(suffix + "\"");
    boolean isWell =
        line.contains("\"id\":\"" + STEADY)
            || (line.contains("\"id\":\"" + FAILING) && isOfThisRound && !hasFailed());
    if (isWell && line.contains("\"to\":\"DEAD\"")) {
      falseVerdicts.add("a probe that answers was DEAD: " + line);
    }
  }

  /** Returns what is wrong at the end of a round. */
  List<String> check() throws InterruptedException {
    List<String> wrong = new ArrayList<>(falseVerdicts);
    for (Member node : nodes.regular()) {
      for (String id : ids) {
        try {
          String verdict = nodes.ask(node, "/v1/clients/" + id).path("verdict").asText();
          if (verdict.equals("DEAD") != id.startsWith(FAILING)) {
            wrong.add("the probe " + id + " is " + verdict + " on " + node);
          }
        } catch (IOException e) {
          wrong.add("cannot ask about a probe: " + e.getMessage());
        }
      }
    }
    return wrong;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
