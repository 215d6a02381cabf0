package io.phial.demo;

import io.phial.node.api.PageHandler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serves the page and its break-it panel on loopback. Other sites that the user has open must not
 * kill processes, so it refuses a foreign {@code Origin}, and a foreign {@code Host} as in DNS
 * rebinding.
 */
final class DemoServer {
  static final int DEFAULT_PORT = 7080;

  /** What the panel can see and do. Called on the server's event loop. */
  interface Controls {
    /** Everything that the panel shows, including details of this client if it is known. */
    Map<String, Object> state(String clientId);

    /**
     * Starts a fault.
     *
     * @throws IllegalArgumentException if its target is unknown
     * @throws DemoException if it cannot start now
     */
    void inject(Fault fault);

    /** Ends a fault if it is active. */
    void heal(Fault fault);
  }

  private final PageHandler page;
  private final Controls controls;
  private final String script = resource("panel.js");
  private final String style = resource("panel.css");

  DemoServer(List<String> nodeUrls, Controls controls) {
    this.page = new PageHandler(() -> nodeUrls, "/demo/panel.js");
    this.controls = controls;
  }

  /** Listens and returns the port. Without a chosen one, tries the default, then any free port. */
  Future<Integer> listen(Vertx vertx, @Nullable Integer chosen) {
    if (chosen == null) {
      return listen(vertx, DEFAULT_PORT).recover(taken -> listen(vertx, 0));
    }
    return vertx
        .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
        .requestHandler(this::onRequest)
        .listen(chosen, NodePorts.HOST)
        .map(HttpServer::actualPort)
        .recover(
            e ->
                Future.failedFuture(
                    new DemoException(
                        "cannot listen on --port " + chosen + ": " + e.getMessage())));
  }

  /** The origins of the page, the preferred one first. */
  static List<String> origins(int port) {
    String suffix = port == 80 ? "" : ":" + port;
    return List.of("http://" + NodePorts.HOST + suffix, "http://localhost" + suffix);
  }

  private void onRequest(HttpServerRequest request) {
    List<String> own = origins(request.localAddress().port());
    if (!own.contains("http://" + request.getHeader("host"))
        || !own.containsAll(request.headers().getAll("origin"))) {
      problem(request, 403, "Host and Origin must match " + String.join(" or ", own));
      return;
    }
    try {
      if (!page.take(request)) {
        route(request);
      }
    } catch (IllegalArgumentException e) {
      problem(request, 400, String.valueOf(e.getMessage()));
    } catch (DemoException e) {
      problem(request, 409, String.valueOf(e.getMessage()));
    }
  }

  private void route(HttpServerRequest request) {
    String route = request.method() + " " + request.path();
    switch (route) {
      case "GET /demo/panel.js" -> send(request, "text/javascript; charset=utf-8", script);
      case "GET /demo/panel.css" -> send(request, "text/css; charset=utf-8", style);
      case "GET /demo/state" -> sendState(request);
      case "PUT /demo/fault" -> {
        controls.inject(fault(request));
        sendState(request);
      }
      case "DELETE /demo/fault" -> {
        controls.heal(fault(request));
        sendState(request);
      }
      default -> problem(request, 404, "the demo does not serve " + route);
    }
  }

  private static Fault fault(HttpServerRequest request) {
    String name = request.getParam("kind", "");
    for (Fault.Kind kind : Fault.Kind.values()) {
      if (kind.name().equals(name)) {
        return new Fault(kind, request.getParam("target", ""));
      }
    }
    throw new IllegalArgumentException(
        "kind must be one of " + List.of(Fault.Kind.values()) + ", was " + name);
  }

  private void sendState(HttpServerRequest request) {
    send(
        request,
        "application/json",
        Narrator.toJson(controls.state(request.getParam("client", ""))));
  }

  private static void problem(HttpServerRequest request, int status, String detail) {
    String title = request.response().setStatusCode(status).getStatusMessage();
    Map<String, Object> problem =
        Map.of("type", "about:blank", "title", title, "status", status, "detail", detail);
    send(request, "application/problem+json", Narrator.toJson(problem));
  }

  private static void send(HttpServerRequest request, String type, String body) {
    request
        .response()
        .putHeader("content-type", type)
        .putHeader("cache-control", "no-store")
        .putHeader("x-content-type-options", "nosniff")
        .end(body)
        .otherwiseEmpty();
  }

  /** Reads a text file from the jar. */
  static String resource(String name) {
    try (InputStream in = DemoServer.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
