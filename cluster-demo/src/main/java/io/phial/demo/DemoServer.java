package io.phial.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.demo.Faults.Fault;
import io.phial.demo.Faults.Kind;
import io.phial.node.api.WebUiHandler;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the page and its break-it panel on loopback. Other sites that the user has open must not
 * kill processes, so it refuses a foreign {@code Origin}, and a foreign {@code Host} as in DNS
 * rebinding.
 */
final class DemoServer implements AutoCloseable {
  static final int DEFAULT_PORT = 7080;

  private final Vertx vertx =
      Vertx.vertx(
          new VertxOptions()
              .setEventLoopPoolSize(1)
              .setMaxEventLoopExecuteTime(Duration.ofSeconds(30).toNanos())
              .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
  private final WebUiHandler page;
  private final FaultPanel panel;

  DemoServer(FaultPanel panel) {
    List<String> urls = panel.cluster.nodes().stream().map(node -> node.ports().url()).toList();
    this.page = new WebUiHandler(() -> urls, "/demo/panel.js");
    this.panel = panel;
  }

  /** Listens and returns the port. Without a chosen one, tries the default, then any free port. */
  int listen(@Nullable Integer chosen) {
    try {
      return vertx
          .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
          .requestHandler(this::onRequest)
          .listen(chosen == null ? DEFAULT_PORT : chosen, NodePorts.HOST)
          .await()
          .actualPort();
    } catch (Exception e) {
      if (chosen == null) {
        return listen(0);
      }
      throw new DemoException("cannot listen on --port " + chosen + ": " + e.getMessage());
    }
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
    } else if (!page.take(request)) {
      panel.network.loop.execute(() -> answer(request));
    }
  }

  private void answer(HttpServerRequest request) {
    try {
      route(request);
    } catch (IllegalArgumentException e) {
      problem(request, 400, String.valueOf(e.getMessage()));
    } catch (DemoException e) {
      problem(request, 409, String.valueOf(e.getMessage()));
    }
  }

  private void route(HttpServerRequest request) {
    String route = request.method() + " " + request.path();
    switch (route) {
      case "GET /demo/panel.js" ->
          send(request, "text/javascript; charset=utf-8", resource("panel.js"));
      case "GET /demo/panel.css" -> send(request, "text/css; charset=utf-8", resource("panel.css"));
      case "GET /demo/state" -> sendState(request);
      case "PUT /demo/fault" -> {
        panel.inject(fault(request));
        sendState(request);
      }
      case "DELETE /demo/fault" -> {
        panel.heal(fault(request));
        sendState(request);
      }
      default -> problem(request, 404, "the demo does not serve " + route);
    }
  }

  private static Fault fault(HttpServerRequest request) {
    String name = request.getParam("kind", "");
    List<String> kinds = Stream.of(Kind.values()).map(Kind::name).toList();
    if (!kinds.contains(name)) {
      throw new IllegalArgumentException("kind must be one of " + kinds + ", was " + name);
    }
    return new Fault(Kind.valueOf(name), request.getParam("target", ""));
  }

  private void sendState(HttpServerRequest request) {
    send(request, "application/json", Json.write(panel.state(request.getParam("client", ""))));
  }

  private static void problem(HttpServerRequest request, int status, String detail) {
    String title = request.response().setStatusCode(status).getStatusMessage();
    var problem = Map.of("type", "about:blank", "title", title, "status", status, "detail", detail);
    send(request, "application/problem+json", Json.write(problem));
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
      return new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
