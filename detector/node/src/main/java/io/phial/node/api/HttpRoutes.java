package io.phial.node.api;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.BeatUrlParameters.Unreadable;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.HttpBacklogLimit;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.openapi.router.OpenAPIRoute;
import io.vertx.ext.web.openapi.router.RouterBuilder;
import io.vertx.openapi.contract.OpenAPIContract;
import io.vertx.openapi.contract.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Serves operations of the OpenAPI document, with a connection limit. The API port and the health
 * port both use this class. Confined to one event loop.
 */
final class HttpRoutes {
  /**
   * Handles a request whose parameters and rights match the document. The right for an {@code id}
   * parameter is checked too. The action must check any other id that it takes or returns.
   */
  @FunctionalInterface
  interface Action {
    void handle(HttpServerRequest request, Map<String, String> parameters, Rights rights)
        throws Unreadable;
  }

  /** Answers a request whose parameters are invalid. The id is as it was sent, or empty. */
  @FunctionalInterface
  interface Refusal {
    void handle(HttpServerRequest request, String id, String reason);
  }

  private record Handlers(Supplier<Action> onHead, Refusal refusal) {}

  private final Vertx vertx;
  private final HttpMeters meters;
  private final HttpResponses answers;
  private final ConnectionLimit room;
  private final RequestGuard guard;
  private final ConnectionGuard connections;
  private final OriginPolicy origins;
  private final Map<String, Handlers> operations = new HashMap<>();
  private final List<HttpServer> servers = new ArrayList<>();
  private Predicate<HttpServerRequest> others = request -> false;
  private Handler<HttpServerRequest> routing = this::notFound;

  /**
   * Creates the routes of one port.
   *
   * @param isPublic whether the port ignores credentials. Its callers then stay untrusted.
   */
  HttpRoutes(
      Vertx vertx,
      HttpMeters meters,
      HttpResponses answers,
      ConnectionLimit room,
      Authenticator authenticator,
      boolean isPublic,
      OriginPolicy origins) {
    this.vertx = vertx;
    this.meters = meters;
    this.answers = answers;
    this.room = room;
    this.guard = new RequestGuard(vertx, isPublic ? Authenticator.OPEN : authenticator, answers);
    // The guard allows a quarter of this. HTTP connections are short, so all may be untrusted.
    this.connections =
        new ConnectionGuard(
            vertx, authenticator, 4 * room.connectionsMax(), meters.refused, meters.throttled());
    this.origins = origins;
  }

  /** Serves an operation of the document. This port answers 404 for those that are not added. */
  void add(String operationId, Action action) {
    add(operationId, () -> action, (request, id, reason) -> answers.error(request, 400, reason));
  }

  /** Serves an operation whose action is created when a request's head is read. */
  void add(String operationId, Supplier<Action> onHead, Refusal refusal) {
    operations.put(operationId, new Handlers(onHead, refusal));
  }

  /** Adds {@code /livez} with its own timeout, {@code /readyz} and {@code /metrics}. */
  void addMonitoring(
      NodeQueries queries,
      Supplier<Future<Buffer>> scrape,
      Supplier<Future<HealthReport>> liveCheck,
      Duration liveTimeout) {
    HttpResponses live = new HttpResponses(vertx, meters, liveTimeout);
    add("getLiveness", (request, none, rights) -> live.health(request, liveCheck));
    add("getReadiness", (request, none, rights) -> answers.health(request, queries::ready));
    add(
        "getMetrics",
        (request, none, rights) ->
            answers.later(
                request,
                scrape.get(),
                text -> answers.send(request, 200, Metrics.CONTENT_TYPE, text)));
  }

  /** Adds a handler that sees each request before the router, and returns true to keep it. */
  void others(Predicate<HttpServerRequest> taker) {
    others = others.or(taker);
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

  /** Builds the router on a worker thread. Call it after adding operations and before listening. */
  Future<?> load() {
    return vertx
        .executeBlocking(this::buildRouter, false)
        .andThen(built -> routing = built.result());
  }

  /** Serves these routes on a port. */
  Future<HttpServer> listen(HttpServerOptions options, int port, String bind) {
    HttpServer server = vertx.createHttpServer(options);
    servers.add(server);
    HttpBacklogLimit backlog = new HttpBacklogLimit(meters.refused::increment);
    return server
        .requestHandler(this::handle)
        .invalidRequestHandler(request -> malformed(request, options))
        .connectionHandler(
            connection -> {
              meters.connected(connection, room);
              backlog.watch(connection);
            })
        .exceptionHandler(cause -> meters.invalid.increment())
        .listen(port, bind)
        .onSuccess(bound -> connections.limitPort(bound.actualPort(), options.isSsl()));
  }

  private static Channel channelOf(HttpServerRequest request) {
    return ((ConnectionBase) request.connection()).channel();
  }

  /** Closes all servers. Pending responses may finish within the grace period. */
  Future<Void> shutdown(Duration grace) {
    return Future.join(servers.stream().map(server -> server.shutdown(grace)).toList()).mapEmpty();
  }

  private void handle(HttpServerRequest request) {

    room.asked(request.connection());
    // HTTP/1 serves one request at a time, so the one before has been answered.
    connections.renewInput(channelOf(request));
    try {
      String foreign = origins.refusal(request, RequestGuard.isHarmless(request));
      if (foreign != null) {
        guard.refuse(request, 403, foreign);
      } else if (!others.test(request)) {
        routing.handle(request);
      }
    } catch (RuntimeException e) {
      answers.failed(request, e);
    }
  }

  private Handler<HttpServerRequest> buildRouter() {
    OpenAPIContract contract = ApiDocument.contract();
    RouterBuilder builder = RouterBuilder.create(vertx, contract);
    for (OpenAPIRoute route : builder.getRoutes()) {
      route
          .setDoValidation(false)
          .setDoSecurity(false)
          .addHandler(handler(contract, route.getOperation()));
    }
    Router router = builder.createRouter();
    Map<String, List<String>> methodsByPath = new HashMap<>();
    for (Route route : router.getRoutes()) {
      Operation operation = route.getMetadata(RouterBuilder.KEY_META_DATA_OPERATION);
      if (operation != null && operations.containsKey(operation.getOperationId())) {
        List<String> methods =
            methodsByPath.computeIfAbsent(route.getPath(), path -> new ArrayList<>());
        methods.add(operation.getHttpMethod().name());
        if (operation.getHttpMethod().equals(HttpMethod.GET)) {
          route.method(HttpMethod.HEAD);
          methods.add("HEAD");
        }
      }
    }
    methodsByPath.forEach(
        (path, methods) -> router.route(path).handler(call -> notAllowed(call.request(), methods)));
    router
        .route()
        .handler(call -> notFound(call.request()))
        .failureHandler(call -> answers.failed(call.request(), call.failure()));
    // Normalizing would remove the ids "." and "..".
    router.getRoutes().forEach(route -> route.useNormalizedPath(false));
    IdEscaper ids = new IdEscaper(contract);
    return request -> router.handle(ids.escape(request));
  }

  private Handler<RoutingContext> handler(OpenAPIContract contract, Operation operation) {
    Handlers handlers = operations.get(operation.getOperationId());
    if (handlers == null) {
      return RoutingContext::next;
    }
    var validator = new ParameterValidator(operation, contract.getSchemaRepository());
    String label = operation.getOpenAPIPath().replace("{id}", "{}");
    RequiredRight required = RequiredRight.of(operation);
    return call -> {
      HttpServerRequest request = call.request();
      Action action = handlers.onHead().get();
      // Beats have their own counters.
      if (operation.getHttpMethod().equals(HttpMethod.GET)) {
        meters.asked(label);
      }
      guard.admit(
          request,
          required,
          rights -> {
            // Callers without credentials get one of these two.
            if (!rights.equals(Rights.NONE) && !rights.equals(Rights.ALL)) {
              trust(request, rights.holder());
            }
            try {
              act(
                  request,
                  validator.validate(call.pathParams(), request.query()),
                  rights,
                  required,
                  action);
            } catch (Unreadable e) {
              handlers
                  .refusal()
                  .handle(request, call.pathParams().getOrDefault("id", ""), e.getMessage());
            }
          });
    };
  }

  /** Lifts the limits for strangers from a request's connection, and applies those of a subject. */
  void trust(HttpServerRequest request, String subject) {
    room.identified(request.connection(), subject);
    connections.trust(channelOf(request), subject);
  }

  /** See {@link RequestGuard#refuse}. */
  void refuse(HttpServerRequest request, int status, String reason) {
    guard.refuse(request, status, reason);
  }

  private void act(
      HttpServerRequest request,
      Map<String, String> parameters,
      Rights rights,
      RequiredRight required,
      Action action)
      throws Unreadable {
    String id = parameters.get("id");
    if (id != null && required == RequiredRight.BEAT && !rights.mayBeat(id)) {
      guard.refuse(request, 403, "this request needs the beat right for " + id + rights.beatHint());
    } else if (id != null && required == RequiredRight.READ && !rights.mayRead(id)) {
      answers.error(request, 404, "no client " + id);
    } else {
      action.handle(request, parameters, rights);
    }
  }

  private void notFound(HttpServerRequest request) {
    answers.error(request, 404, "no such path");
  }

  void notAllowed(HttpServerRequest request, List<String> methods) {
    String allowed = String.join(", ", methods.stream().sorted().toList());
    request.response().putHeader("allow", allowed);
    // Skip any request body.
    ConnectionCloser.afterAnswer(request);
    answers.error(request, 405, "method must be one of " + allowed + ", was " + request.method());
  }

  private void malformed(HttpServerRequest request, HttpServerOptions limits) {
    meters.invalid.increment();
    Throwable cause = request.decoderResult().cause();
    if (cause instanceof TooLongHttpLineException) {
      answers.error(
          request,
          414,
          "request line must be at most " + limits.getMaxInitialLineLength() + " bytes");
    } else if (cause instanceof TooLongHttpHeaderException) {
      answers.error(
          request, 431, "headers must be at most " + limits.getMaxHeaderSize() + " bytes");
    } else {
      answers.error(request, 400, "malformed HTTP request");
    }
    request.connection().close();
  }

  /** Renders the metrics on a worker thread. */
  Future<Buffer> scrape(Supplier<String> metrics) {
    return vertx.executeBlocking(() -> Buffer.buffer(metrics.get()), false);
  }
}
