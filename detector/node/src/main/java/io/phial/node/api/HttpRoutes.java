package io.phial.node.api;

import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionLimit;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Read-only routes and their servers, with a connection limit. The API port and the health port
 * both use this class. Confined to one event loop.
 */
final class HttpRoutes {
  private final Vertx vertx;
  private final HttpMeters meters;
  private final HttpResponses answers;
  private final ConnectionLimit room;
  private final Map<String, Consumer<HttpServerRequest>> routes = new HashMap<>();
  private final List<HttpServer> servers = new ArrayList<>();
  private Predicate<HttpServerRequest> others = request -> false;

  HttpRoutes(Vertx vertx, HttpMeters meters, HttpResponses answers, ConnectionLimit room) {
    this.vertx = vertx;
    this.meters = meters;
    this.answers = answers;
    this.room = room;
  }

  /**
   * Adds a route.
   *
   * @param path the path; a trailing <code>/{}</code> matches the rest of a path, slashes included
   * @param action throws {@link RequestException} for an invalid request
   */
  void get(String path, Consumer<HttpServerRequest> action) {
    routes.put(path, action);
  }

  /** Adds {@code /livez} with its own timeout, {@code /readyz} and {@code /metrics}. */
  void addMonitoring(
      NodeQueries queries,
      Metrics metrics,
      Supplier<Future<HealthReport>> liveCheck,
      Duration liveTimeout) {
    HttpResponses live = new HttpResponses(vertx, meters, liveTimeout);
    get("/livez", request -> live.health(request, liveCheck));
    get("/readyz", request -> answers.health(request, queries::ready));
    get("/metrics", request -> scrape(request, metrics));
  }

  /** As {@link HttpApi#others}. */
  void others(Predicate<HttpServerRequest> taker) {
    others = taker;
  }

  static HttpServerOptions options(int lineBytesMax, int headerBytesMax, Duration idleTimeout) {
    return new HttpServerOptions()
        .setMaxInitialLineLength(lineBytesMax)
        .setMaxHeaderSize(headerBytesMax)
        .setIdleTimeout((int) idleTimeout.toMillis())
        .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
        .setCompressionSupported(false)
        .setHttp2ClearTextEnabled(false)
        .setReuseAddress(true);
  }

  /** A new server for these routes; it does not listen yet. */
  HttpServer server(HttpServerOptions options) {
    HttpServer server = vertx.createHttpServer(options);
    servers.add(server);
    return server
        .requestHandler(this::handle)
        .connectionHandler(connection -> meters.connected(connection, room))
        .exceptionHandler(cause -> meters.broken());
  }

  /** Closes all servers. Pending responses may finish within the grace period. */
  Future<Void> shutdown(Duration grace) {
    return Future.join(servers.stream().map(server -> server.shutdown(grace)).toList()).mapEmpty();
  }

  private void handle(HttpServerRequest request) {
    room.asked(request.connection());
    try {
      if (!others.test(request)) {
        route(request);
      }
    } catch (RequestException e) {
      answers.error(request, e.status(), e.getMessage());
    } catch (RuntimeException e) {
      answers.failed(request, e);
    }
  }

  private void route(HttpServerRequest request) {
    String route = routeOf(Objects.requireNonNullElse(request.path(), ""));
    Consumer<HttpServerRequest> action = routes.get(route);
    if (action == null) {
      throw new RequestException(404, "no such path");
    }
    if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
      throw new RequestException(405, "method must be GET or HEAD");
    }
    meters.asked(route);
    action.accept(request);
  }

  private String routeOf(String path) {
    for (String route : routes.keySet()) {
      int fixed = route.length() - "{}".length();
      if (route.endsWith("{}") && path.length() > fixed && path.regionMatches(0, route, 0, fixed)) {
        return route;
      }
    }
    return path;
  }

  private void scrape(HttpServerRequest request, Metrics metrics) {
    RequestUriParser.parameters(request.query(), Set.of());
    answers.later(
        request,
        vertx.executeBlocking(metrics::scrape, false),
        text -> answers.send(request, 200, Metrics.CONTENT_TYPE, Buffer.buffer(text)));
  }
}
