package io.phial.node.api;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.phial.node.api.OpenApiDocument.Operation;
import io.phial.node.auth.AdminToken;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.auth.SignIn;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.metrics.Metrics;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.StorageQuota;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.HttpBacklogLimit;
import io.phial.protocol.ClientIds;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.impl.ConnectionBase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves operations of the OpenAPI document, with a connection limit. The API port and the health
 * port both use this class. Confined to one event loop.
 */
final class HttpRoutes {
  private static final Logger LOG = LoggerFactory.getLogger(HttpRoutes.class);

  /**
   * Handles a request whose parameters and rights match the document. The right for an {@code id}
   * parameter is checked too. The action must check any other id that it takes or returns.
   */
  @FunctionalInterface
  interface Action {
    void handle(HttpServerRequest request, Map<String, String> parameters, Rights rights)
        throws InvalidParameterException;
  }

  /** Answers a request whose parameters are invalid. The id is as it was sent, or empty. */
  @FunctionalInterface
  interface Refusal {
    void handle(HttpServerRequest request, String id, String reason);
  }

  private record Handlers(Supplier<Action> onHead, Refusal refusal) {}

  /**
   * A path of the document. Its id may contain slashes, and "." and ".." are ids like any other.
   *
   * @param after what follows the id; null if the path has none
   */
  private record Route(
      String before,
      @Nullable String after,
      Map<HttpMethod, BiConsumer<HttpServerRequest, String>> methods) {
    static Route of(String template) {
      String[] parts = template.split("\\{id}", -1);
      return new Route(parts[0], parts.length > 1 ? parts[1] : null, new HashMap<>());
    }

    /** Returns the id, which is empty if this route has none, or null for another path. */
    @Nullable String match(String path) {
      if (after == null) {
        return path.equals(before) ? "" : null;
      }
      int end = path.length() - after.length();
      return before.length() < end && path.startsWith(before) && path.endsWith(after)
          ? path.substring(before.length(), end)
          : null;
    }
  }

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
  private List<Route> routes = List.of();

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

  /** Gives the node's own user all rights. */
  void accept(AdminToken token) {
    guard.accept(token);
  }

  /** See {@link RequestGuard#demandAdminToken}. */
  void demandAdminToken(HttpServerRequest request) {
    guard.demandAdminToken(request);
  }

  /** Serves {@code /sign-in}, and accepts its cookies. */
  void addSignIn(SignIn signIn) {
    guard.accept(signIn);
    others(signIn::take);
    others(request -> {
      boolean isIn = request.method().equals(HttpMethod.POST);
      if (!"/sign-in".equals(request.path())
          || !(isIn || request.method().equals(HttpMethod.DELETE))) {
        return false;
      }
      Context own = vertx.getOrCreateContext();
      (isIn ? signIn.signIn(request) : signIn.signOut(request))
          .onComplete(done ->
              own.runOnContext(onLoop -> {
                if (done.succeeded()) {
                  answers.json(request, 200, Map.of("signedIn", isIn));
                } else if (done.cause() instanceof NotDurableException
                    || done.cause() instanceof StorageQuota.FullException) {
                  answers.error(request, 503, String.valueOf(done.cause().getMessage()));
                } else {
                  guard.unverified(request, done.cause());
                }
              }));
      return true;
    });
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
        .executeBlocking(this::buildRoutes, false)
        .andThen(built -> routes = built.result());
  }

  /** Serves these routes on a port. */
  Future<HttpServer> listen(HttpServerOptions options, int port, String bind) {
    HttpServer server = vertx.createHttpServer(options);
    servers.add(server);
    HttpBacklogLimit backlog = new HttpBacklogLimit(meters.refused::increment);
    return server
        .requestHandler(this::handle)
        .invalidRequestHandler(request -> malformed(request, options))
        .connectionHandler(connection -> {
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
        route(request);
      }
    } catch (RuntimeException e) {
      answers.failed(request, e);
    }
  }

  private void route(HttpServerRequest request) {
    String path = Objects.requireNonNullElse(request.path(), "");
    for (Route route : routes) {
      String id = route.match(path);
      if (id != null) {
        var handler = route.methods().get(request.method());
        if (handler == null) {
          notAllowed(request, route.methods().keySet().stream().map(HttpMethod::name).toList());
        } else {
          handler.accept(request, id);
        }
        return;
      }
    }
    answers.error(request, 404, "no such path");
  }

  private List<Route> buildRoutes() {
    Map<String, Route> byPath = new HashMap<>();
    for (Operation operation : OpenApiDocument.operations().values()) {
      Handlers handlers = operations.get(operation.id());
      if (handlers != null) {
        var methods = byPath.computeIfAbsent(operation.path(), Route::of).methods();
        methods.put(operation.method(), handler(operation, handlers));
        methods.computeIfAbsent(HttpMethod.HEAD, head -> methods.get(HttpMethod.GET));
      }
    }
    // Try /{id}/beat before /{id}.
    return byPath.values().stream()
        .sorted(
            Comparator.comparingInt(route -> route.after() == null ? 0 : -route.after().length()))
        .toList();
  }

  private BiConsumer<HttpServerRequest, String> handler(Operation operation, Handlers handlers) {
    var validator = new ParameterValidator(operation);
    String label = operation.path().replace("{id}", "{}");
    RequiredRight required = RequiredRight.of(operation);
    return (request, id) -> {
      Action action = handlers.onHead().get();
      // Beats have their own counters.
      if (operation.method().equals(HttpMethod.GET)) {
        meters.asked(label);
      }
      guard.admit(
          request,
          required,
          rights -> {
            // Callers without credentials get one of these two.
            if (!rights.equals(Rights.ALL) && !rights.equals(Rights.NONE)) {
              trust(request, rights.holder());
            }
            try {
              act(request, validator.validate(id, request.query()), rights, required, action);
            } catch (InvalidParameterException e) {
              handlers.refusal().handle(request, id, String.valueOf(e.getMessage()));
            }
          });
    };
  }

  /**
   * Lifts the limits for unauthenticated callers from a request's connection, and applies those of
   * a subject.
   */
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
      throws InvalidParameterException {
    String id = parameters.get("id");
    String prefixes = parameters.get("prefix");
    if (id != null && required == RequiredRight.BEAT && !rights.mayBeat(id)) {
      guard.refuse(
          request, rights, 403, "this request needs the beat right for " + id + rights.beatHint());
    } else if (id != null && required == RequiredRight.READ && !rights.mayRead(id)) {
      answers.error(request, 404, "no client " + id);
    } else if (required == RequiredRight.READ
        && prefixes != null
        && Stream.of(prefixes.split("\n", -1)).noneMatch(rights::mayReadSome)) {
      // An empty answer would look like a group without members.
      answers.error(
          request, 403, "this request needs the read right for " + prefixes.replace("\n", " or "));
    } else {
      if (required == RequiredRight.EXPECT || required == RequiredRight.EXPECT_OR_ADMIN) {
        request.response().headersEndHandler(head -> logIfForbidden(request, rights, id));
      }
      action.handle(request, parameters, rights);
    }
  }

  /** The action itself checks an expect right, because only it knows what an id covers. */
  private void logIfForbidden(HttpServerRequest request, Rights rights, @Nullable String id) {
    if (request.response().getStatusCode() == 403) {
      guard.logRefusal(
          request, rights, "no expect right for " + ClientIds.printable(String.valueOf(id)));
    }
  }

  void notAllowed(HttpServerRequest request, List<String> methods) {
    String allowed = String.join(", ", methods.stream().sorted().toList());
    request.response().putHeader("allow", allowed);
    // Skip any request body.
    ConnectionCloser.afterAnswer(request);
    answers.error(request, 405, "method must be one of " + allowed + ", was " + request.method());
  }

  /** Refuses a request's method with a page for people. */
  void pageInstead(HttpServerRequest request, String allowed, String html) {
    request
        .response()
        .putHeader("allow", allowed)
        .putHeader("content-security-policy", "default-src 'none'");
    answers.send(request, 405, "text/html; charset=utf-8", Buffer.buffer(html));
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
    return vertx
        .executeBlocking(() -> Buffer.buffer(metrics.get()), false)
        .onFailure(cause -> LOG.warn("could not render the metrics", cause));
  }
}
