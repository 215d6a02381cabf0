package io.phial.node.access.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.phial.node.access.ConnectionGuard;
import io.phial.node.access.Denial;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.Problem;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.events.StatusFeed;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.node.sockets.ServerSocketSetup;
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
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import io.vertx.grpc.server.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Serves verdicts through {@code grpc.health.v1.Health} (Check, Watch and List) over HTTP/2. One
 * event loop serves all connections.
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
  // An estimate. A call stays in memory for as long as the client does not take its answer.
  private static final int CALL_BYTES = 4096;

  private static final Denial NO_READ_RIGHT = new Denial(Denial.Kind.FORBIDDEN, "no read right", 0);

  private final Vertx vertx;
  private final GrpcOptions options;
  private final ServerSocketSetup sockets;
  private final StatusFeed feed;
  private final Authenticator authenticator;
  private final ConnectionGuard guard;
  private final RateLimitedLog denials =
      new RateLimitedLog(LoggerFactory.getLogger(GrpcHealthServer.class));
  private final Counter answered;
  private final Counter refused;
  private final Counter malformed;

  // The fields below are confined to the event loop, except for the port.
  private final Map<WatchCall, Watcher> watches = new HashMap<>();
  private final Map<WatchCall, HttpServerRequest> watchesWithToken = new HashMap<>();
  private final LinkedHashSet<WatchCall> unsure = new LinkedHashSet<>();
  private final ConnectionLimit room;
  private final GrpcServer grpc;
  private long pinging;
  private long asking;
  private final LinkedHashSet<BoundedGrpcRequest> reading = new LinkedHashSet<>();
  private @Nullable Context context;
  private final List<HttpServer> servers = new ArrayList<>();
  private volatile int port;
  private volatile int tlsPort;

  /** A watch's connection, and the subject whose share it uses; empty without a read right. */
  private record Watcher(HttpConnection connection, String subject) {}

  /** Creates the server without opening its ports. */
  public GrpcHealthServer(
      Vertx vertx,
      GrpcOptions options,
      ServerSocketSetup sockets,
      Authenticator authenticator,
      StatusFeed feed,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.room = new ConnectionLimit(options.connectionsMax(), OpenFileBudget.of(vertx));
    this.grpc = GrpcServer.server(vertx);
    this.feed = feed;
    this.authenticator = authenticator;
    this.answered = meters.counter("phial_grpc_answered");
    this.refused = meters.counter("phial_grpc_refused");
    this.malformed = meters.counter("phial_grpc_malformed");
    Counter throttled = IngressCounters.throttled(meters, "grpc");
    this.guard =
        new ConnectionGuard(vertx, authenticator, options.connectionsMax(), refused, throttled);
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
    pinging = vertx.setPeriodic(PING_MILLIS, timer -> room.held().forEach(this::ping));
    asking =
        vertx.setPeriodic(
            AGAIN_MILLIS,
            timer -> {
              endWatchesOfRemovedKeys();
              askAgain();
            });
    return Future.all(
            listen(options.port(), false).map(bound -> port = bound),
            listen(options.tlsPort(), true).map(bound -> tlsPort = bound))
        .mapEmpty();
  }

  private Future<Integer> listen(int wanted, boolean isTls) {
    if (wanted == ClientProtocolSettings.OFF) {
      return Future.succeededFuture(0);
    }
    HttpServerOptions http =
        new HttpServerOptions()
            .setMaxHeaderSize(8192)
            .setHttp2ClearTextEnabled(true)
            .setInitialSettings(
                new Http2Settings().setMaxConcurrentStreams(options.watchesMax() + CHECKS_MAX))
            .setReadIdleTimeout(IDLE_SECONDS);
    HttpServer server =
        vertx.createHttpServer(isTls ? sockets.secure(http).setUseAlpn(true) : http);
    servers.add(server);
    server.connectionHandler(this::onConnection).requestHandler(this::onRequest);
    server.exceptionHandler(failure -> malformed.increment());
    return server
        .listen(wanted, options.host())
        .map(
            listening -> {
              guard.limitPort(listening.actualPort(), isTls);
              if (isTls) {
                sockets.follow(renewed -> listening.updateSSLOptions(renewed.setUseAlpn(true)));
              }
              return listening.actualPort();
            });
  }

  /** Returns the TLS port, or 0 if it is not bound. */
  public int tlsPort() {
    return tlsPort;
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
          List.copyOf(watches.keySet()).forEach(watch -> watch.end(GrpcStatus.UNAVAILABLE));
          Future.join(servers.stream().map(one -> one.shutdown(Duration.ofMillis(500))).toList())
              .<Void>mapEmpty()
              .onComplete(stopped);
          servers.clear();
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

  private void countCalls(HttpConnection connection) {
    Channel channel = ((HttpServerConnection) connection).channelHandlerContext().channel();
    Http2ConnectionHandler http2 = channel.pipeline().get(Http2ConnectionHandler.class);
    if (http2 != null) {
      guard.usesMemory(channel, CALL_BYTES * http2.connection().numActiveStreams());
    }
  }

  private void onRequest(HttpServerRequest request) {
    countCalls(request.connection());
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
    if (reading.size() >= READING_MAX) {
      // Drop the oldest, so that requests that never end cannot lock out new ones.
      BoundedGrpcRequest oldest = reading.iterator().next();
      reading.remove(oldest);
      refused.increment();
      oldest.response().reset();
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
    private Rights rights = Rights.NONE;
    // True if the client cancelled the call while its token was checked.
    private boolean isReset;

    HealthCall(BoundedGrpcRequest request, GrpcServerRequest<Buffer, Buffer> call) {
      this.request = request;
      this.call = call;
    }

    void start() {
      reading.add(request);
      request
          .readMessage(call)
          .onComplete(
              read -> {
                reading.remove(request);
                if (read.succeeded()) {
                  request.response().exceptionHandler(failure -> isReset = true);
                  request.response().closeHandler(closed -> isReset = true);
                  authenticate(read.result());
                } else if (read.cause() instanceof StatusException refusal) {
                  malformed.increment();
                  finish(refusal.status(), refusal.message());
                }
              });
    }

    private void authenticate(Buffer message) {
      Channel channel =
          ((HttpServerConnection) request.connection()).channelHandlerContext().channel();
      String token = Authenticator.bearer(request.getHeader("authorization"));
      guard.authenticate(
          channel,
          token,
          checked -> {
            if (checked.failed()) {
              deny(Denial.of(checked.cause()));
              return;
            }
            rights = checked.result();
            if (!rights.read().isEmpty()) {
              guard.trust(channel, rights.subject());
              room.identified(request.connection(), rights.subject());
            }
            if (!isReset) {
              dispatch(message);
            }
          });
    }

    private void deny(Denial denial) {
      refused.increment();
      String host = request.remoteAddress().hostAddress();
      denials.warn(
          host, "refused grpc call from " + host + ": " + denial.text(), System.nanoTime());
      GrpcStatus status =
          switch (denial.kind()) {
            case MISSING, INVALID -> GrpcStatus.UNAUTHENTICATED;
            case FORBIDDEN -> GrpcStatus.PERMISSION_DENIED;
            case BUSY -> GrpcStatus.UNAVAILABLE;
          };
      finish(status, denial.reason());
    }

    private HealthService service() {
      return new HealthService(feed.within(rights.read()));
    }

    private void dispatch(Buffer message) {
      try {
        String name = call.methodName().equals("List") ? null : HealthMessages.serviceOf(message);
        // The empty name, this node's readiness, is public.
        if (rights.read().isEmpty() && !"".equals(name)) {
          deny(rights.equals(Rights.NONE) ? Denial.NO_CREDENTIALS : NO_READ_RIGHT);
        } else if (name == null) {
          list();
        } else if (call.methodName().equals("Check")) {
          check(name);
        } else {
          watch(name);
        }
      } catch (InvalidProtocolBufferException e) {
        malformed.increment();
        finish(GrpcStatus.INVALID_ARGUMENT, "malformed message");
      }
    }

    private void check(String name) {
      onLoop(service().check(name))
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
      onLoop(service().list())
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
      Watcher watcher = new Watcher(connection, rights.read().isEmpty() ? "" : rights.subject());
      if (watches.size() >= options.watchesMax()
          || !(rights.mayReadAll() || hasShareLeft(watcher))
          || !room.hold(connection)) {
        refused.increment();
        finish(GrpcStatus.RESOURCE_EXHAUSTED, "too many watches");
        return;
      }
      WatchCall watch = new WatchCall(vertx, name, service(), feed, call.response(), new Calls());
      watches.put(watch, watcher);
      if (request.getHeader("authorization") != null) {
        watchesWithToken.put(watch, request);
      }
      request.response().exceptionHandler(failure -> watch.close());
      request.response().closeHandler(closed -> watch.close());
      watch.start(rights.expiresAtMillis());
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

  /** One subject may use a quarter of the watches and of the connections. */
  private boolean hasShareLeft(Watcher watcher) {
    List<Watcher> own =
        watches.values().stream().filter(one -> one.subject().equals(watcher.subject())).toList();
    return own.size() < options.watchesMax() / 4
        && (own.contains(watcher) || Set.copyOf(own).size() < options.connectionsMax() / 4);
  }

  private final class Calls implements WatchCall.Calls {
    @Override
    public void again(WatchCall watch) {
      unsure.add(watch);
    }

    @Override
    public void ended(WatchCall watch) {
      unsure.remove(watch);
      watchesWithToken.remove(watch);
      Watcher watcher = watches.remove(watch);
      if (watcher != null) {
        room.release(watcher.connection());
      }
    }
  }

  private void endWatchesOfRemovedKeys() {
    for (var watch : Map.copyOf(watchesWithToken).entrySet()) {
      authenticator
          .authenticate(watch.getValue())
          .onFailure(refusal -> watch.getKey().end(GrpcStatus.UNAUTHENTICATED));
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
