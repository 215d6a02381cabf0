package io.phial.node.access.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.access.Problem;
import io.phial.node.events.StatusFeed;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.OpenFileBudget;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import io.vertx.grpc.server.StatusException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves verdicts through {@code grpc.health.v1.Health} (Check, Watch and List) over HTTP/2 without
 * TLS. One event loop serves all connections.
 */
public final class GrpcHealthServer {
  private static final Set<String> CONTENT_TYPES =
      Set.of("application/grpc", "application/grpc+proto");
  private static final Set<String> PATHS =
      Set.of(
          HealthMessages.PATH + "Check",
          HealthMessages.PATH + "Watch",
          HealthMessages.PATH + "List");
  // Concurrent calls per connection in addition to watches. The client queues any more.
  private static final int CHECKS_MAX = 100;
  // Limits partially received requests.
  private static final int READING_MAX = 4096;
  private static final long ANSWER_MILLIS = 3000;
  // Not 60: a check that comes once a minute would cross the close.
  private static final int IDLE_SECONDS = 75;
  private static final long PING_MILLIS = 20_000;
  private static final long AGAIN_MILLIS = 1_000;
  // Budget for one round of repeated queries: 256 clients or 4 groups.
  private static final int AGAIN_COST_MAX = 256;
  private static final int PING_BYTES = 8;

  private final Vertx vertx;
  private final String host;
  private final int wantedPort;
  private final int watchesMax;
  private final StatusFeed feed;
  private final HealthService service;
  private final Counter answered;
  private final Counter refused;
  private final Counter malformed;

  // The fields below are confined to the event loop, except for the port.
  private final Map<WatchCall, HttpConnection> watches = new HashMap<>();
  private final LinkedHashSet<WatchCall> unsure = new LinkedHashSet<>();
  private final ConnectionLimit room;
  private final GrpcServer grpc;
  private long pinging;
  private long asking;
  private int reading;
  private @Nullable Context context;
  private @Nullable HttpServer server;
  private volatile int port;

  /**
   * Creates the server without opening the port.
   *
   * @param host address to bind
   * @param port 0 for any free one
   * @param connectionsMax above this limit, the longest-idle connection is closed; three quarters
   *     of the connections may have watches
   * @param watchesMax limit on open Watch calls; further calls get RESOURCE_EXHAUSTED
   */
  public GrpcHealthServer(
      Vertx vertx,
      String host,
      int port,
      int connectionsMax,
      int watchesMax,
      StatusFeed feed,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.host = host;
    this.wantedPort = port;
    this.room = new ConnectionLimit(connectionsMax, OpenFileBudget.of(vertx));
    this.grpc = GrpcServer.server(vertx);
    this.watchesMax = watchesMax;
    this.feed = feed;
    this.service = new HealthService(feed);
    this.answered = meters.counter("phial_grpc_answered");
    this.refused = meters.counter("phial_grpc_refused");
    this.malformed = meters.counter("phial_grpc_malformed");
  }

  /** Opens the port on a dedicated event loop. Call once. */
  public Future<Void> start() {
    Context own = DedicatedEventLoop.of(vertx);
    context = own;
    Promise<Void> started = Promise.promise();
    own.runOnContext(unused -> listen().onComplete(started));
    return started.future();
  }

  private Future<Void> listen() {
    HttpServer created =
        vertx.createHttpServer(
            new HttpServerOptions()
                .setMaxHeaderSize(8192)
                .setHttp2ClearTextEnabled(true)
                .setInitialSettings(
                    new Http2Settings().setMaxConcurrentStreams(watchesMax + CHECKS_MAX))
                .setReadIdleTimeout(IDLE_SECONDS));
    server = created;
    pinging = vertx.setPeriodic(PING_MILLIS, timer -> room.held().forEach(this::ping));
    asking = vertx.setPeriodic(AGAIN_MILLIS, timer -> askAgain());
    created.connectionHandler(this::onConnection).requestHandler(this::onRequest);
    created.exceptionHandler(failure -> malformed.increment());
    return created
        .listen(wantedPort, host)
        .map(
            listening -> {
              port = listening.actualPort();
              return null;
            });
  }

  /** The bound port, 0 before the start. */
  public int port() {
    return port;
  }

  /** Ends the watches and closes the port. */
  public Future<Void> stop() {
    Context own = context;
    if (own == null) {
      return Future.succeededFuture();
    }
    Promise<Void> stopped = Promise.promise();
    own.runOnContext(
        unused -> {
          vertx.cancelTimer(pinging);
          vertx.cancelTimer(asking);
          List.copyOf(watches.keySet()).forEach(WatchCall::end);
          HttpServer listening = server;
          server = null;
          if (listening == null) {
            stopped.complete();
          } else {
            listening.shutdown(Duration.ofMillis(500)).onComplete(stopped);
          }
        });
    return stopped.future();
  }

  private void onConnection(HttpConnection connection) {
    // Without a handler, every malformed frame would be logged as an error.
    connection.exceptionHandler(failure -> malformed.increment());
    connection.closeHandler(closed -> room.closed(connection));
    if (room.opened(connection)) {
      refused.increment();
    }
  }

  // The reply keeps a quiet watch from hitting the idle timeout. A dead peer still times out.
  private void ping(HttpConnection connection) {
    connection.ping(Buffer.buffer(new byte[PING_BYTES])).otherwiseEmpty();
  }

  private void onRequest(HttpServerRequest request) {
    room.asked(request.connection());
    String type = request.getHeader("content-type");
    if (request.version() != HttpVersion.HTTP_2
        || !request.method().equals(HttpMethod.POST)
        || type == null
        || !CONTENT_TYPES.contains(type)) {
      malformed.increment();
      request
          .response()
          .setStatusCode(415)
          .putHeader("content-type", Problem.CONTENT_TYPE)
          .end(Problem.of(415, "this port serves only gRPC over HTTP/2").toBuffer())
          .onFailure(failure -> malformed.increment());
      return;
    }
    if (reading >= READING_MAX) {
      refused.increment();
      request.response().reset();
      return;
    }
    HttpServerResponse response = request.response();
    if (!PATHS.contains(String.valueOf(request.path()))) {
      // The library would echo the path, or match it with a recursive pattern.
      response
          .putHeader("content-type", type)
          .putHeader("grpc-status", GrpcStatus.UNIMPLEMENTED.toString())
          .putHeader("grpc-message", "no such method")
          .end()
          .onFailure(failure -> malformed.increment());
      return;
    }
    // The library offers gzip, which this port refuses.
    response.headersEndHandler(end -> response.headers().remove("grpc-accept-encoding"));
    BoundedGrpcRequest bounded = new BoundedGrpcRequest(request);
    // A call does not expose its HTTP request, so each gets its own handler. It runs at once.
    grpc.callHandler(call -> new HealthCall(bounded, call).start()).handle(bounded);
  }

  /** One call of Check, Watch or List. */
  private final class HealthCall {
    private final BoundedGrpcRequest request;
    private final GrpcServerRequest<Buffer, Buffer> call;

    HealthCall(BoundedGrpcRequest request, GrpcServerRequest<Buffer, Buffer> call) {
      this.request = request;
      this.call = call;
    }

    void start() {
      reading++;
      request
          .readMessage(call)
          .onComplete(
              read -> {
                reading--;
                if (read.succeeded()) {
                  dispatch(read.result());
                } else if (read.cause() instanceof StatusException refusal) {
                  malformed.increment();
                  finish(refusal.status(), refusal.message());
                }
              });
    }

    private void dispatch(Buffer message) {
      try {
        switch (call.methodName()) {
          case "Check" -> check(HealthMessages.serviceOf(message));
          case "Watch" -> watch(HealthMessages.serviceOf(message));
          default -> list();
        }
      } catch (InvalidProtocolBufferException e) {
        malformed.increment();
        finish(GrpcStatus.INVALID_ARGUMENT, "malformed message");
      }
    }

    private void check(String name) {
      onLoop(service.check(name))
          .onFailure(e -> finish(GrpcStatus.UNAVAILABLE, "the node cannot answer now"))
          .onSuccess(
              known -> {
                if (known.serving() == ServingStatus.SERVICE_UNKNOWN) {
                  finish(GrpcStatus.NOT_FOUND, "unknown service");
                } else {
                  answer(HealthMessages.response(known.serving()));
                }
              });
    }

    private void list() {
      onLoop(service.list())
          .onFailure(e -> finish(GrpcStatus.UNAVAILABLE, "the node cannot answer now"))
          .onSuccess(
              all -> {
                if (all.size() > HealthService.LIST_MAX) {
                  refused.increment();
                  finish(GrpcStatus.RESOURCE_EXHAUSTED, "too many services to list");
                } else {
                  answer(HealthMessages.list(all));
                }
              });
    }

    private void watch(String name) {
      HttpConnection connection = request.connection();
      if (watches.size() >= watchesMax || !room.hold(connection)) {
        refused.increment();
        finish(GrpcStatus.RESOURCE_EXHAUSTED, "too many watches");
        return;
      }
      WatchCall watch = new WatchCall(vertx, name, service, feed, call.response(), new Calls());
      watches.put(watch, connection);
      request.response().exceptionHandler(failure -> watch.close());
      request.response().closeHandler(closed -> watch.close());
      watch.start();
    }

    private void answer(Buffer message) {
      if (!request.response().closed()) {
        answered.increment();
        call.response().end(message).onFailure(failure -> malformed.increment());
      }
    }

    private void finish(GrpcStatus status, String message) {
      if (!request.response().closed()) {
        call.response()
            .status(status)
            .statusMessage(message)
            .end()
            .onFailure(failure -> malformed.increment());
      }
    }
  }

  private final class Calls implements WatchCall.Calls {
    @Override
    public void again(WatchCall watch) {
      unsure.add(watch);
    }

    @Override
    public void ended(WatchCall watch) {
      unsure.remove(watch);
      HttpConnection connection = watches.remove(watch);
      if (connection != null) {
        room.release(connection);
      }
    }
  }

  // Repeats queries in order and within a budget, because all watches reconnect together after a
  // restart.
  private void askAgain() {
    int cost = 0;
    for (WatchCall watch : List.copyOf(unsure)) {
      cost += watch.cost();
      if (cost > AGAIN_COST_MAX) {
        return;
      }
      unsure.remove(watch);
      watch.ask();
    }
  }

  private <T> Future<T> onLoop(Future<T> future) {
    Context own = vertx.getOrCreateContext();
    Promise<T> promise = Promise.promise();
    future
        .timeout(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
        .onComplete(done -> own.runOnContext(nothing -> promise.handle(done)));
    return promise.future();
  }
}
