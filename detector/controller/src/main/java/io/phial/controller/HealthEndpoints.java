package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Serves the controller's probes and metrics. They name nothing of any tenant. Thread-safe. */
final class HealthEndpoints {
  /** Far more than a pass takes while all its requests time out. */
  private static final long HUNG_NANOS = TimeUnit.MINUTES.toNanos(2);

  /**
   * What the controller knew after its latest turn.
   *
   * @param isReady whether it has loaded the cluster, and has not lost it for long
   * @param isBlind whether it could not judge
   */
  record Status(long atNanos, boolean isReady, boolean isBlind, long blindMillis) {}

  private final KubernetesWatch watch;
  private final Supplier<Status> status;
  private final LongSupplier clock;

  HealthEndpoints(KubernetesWatch watch, Supplier<Status> status, LongSupplier clock) {
    this.watch = watch;
    this.status = status;
    this.clock = clock;
  }

  HttpServer serve(InetSocketAddress address) throws IOException {
    HttpServer server = HttpServer.create(address, 0, "/", this::answer);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
    return server;
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      Status now = status.get();
      switch (exchange.getRequestURI().getPath()) {
        // A restart helps only against a hang. Against an outage, it would load everything again.
        case "/livez" -> probe(exchange, clock.getAsLong() - now.atNanos < HUNG_NANOS, "hung");
        case "/readyz" -> probe(exchange, now.isReady, "blind");
        case "/metrics" -> send(exchange, 200, metrics(now));
        default -> send(exchange, 404, "not found\n");
      }
    }
  }

  private static void probe(HttpExchange exchange, boolean passes, String why) throws IOException {
    send(exchange, passes ? 200 : 503, (passes ? "ok" : why) + "\n");
  }

  private static void send(HttpExchange exchange, int code, String text) throws IOException {
    byte[] body = text.getBytes(UTF_8);
    exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    exchange.sendResponseHeaders(code, body.length);
    exchange.getResponseBody().write(body);
  }

  private String metrics(Status now) {
    return single("blind", "1 while the controller cannot judge, otherwise 0.", now.isBlind ? 1 : 0)
        + single(
            "blind_seconds_total",
            "Time in which it could not judge. Each start adds a minute.",
            now.blindMillis / 1_000.0)
        + byKind(
            "lists_total", "Times it began to load all objects of a kind.", one -> one.lists.get())
        + byKind("objects", "Kubernetes objects that it follows.", one -> one.cache.size())
        + byKind(
            "refusals_total",
            "Requests that the API server told it to repeat later.",
            one -> one.refusals.get())
        + byKind(
            "silent_watches_total",
            "Watches that it replaced because they did not answer.",
            one -> one.silences.get());
  }

  private static String single(String name, String help, double value) {
    return head(name, help) + "phial_controller_" + name + " " + value + "\n";
  }

  private String byKind(String name, String help, ToLongFunction<Reflector<?>> value) {
    var text = new StringBuilder(head(name, help));
    for (Reflector<?> one : watch.reflectors()) {
      text.append(
          "phial_controller_%s{kind=\"%s\"} %s\n"
              .formatted(name, one.kind, value.applyAsLong(one)));
    }
    return text.toString();
  }

  private static String head(String name, String help) {
    return "# HELP phial_controller_%s %s\n# TYPE phial_controller_%s %s\n"
        .formatted(name, help, name, name.endsWith("_total") ? "counter" : "gauge");
  }
}
