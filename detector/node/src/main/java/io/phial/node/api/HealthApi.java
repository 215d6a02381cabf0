package io.phial.node.api;

import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.DedicatedEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Health and metrics on a port of their own, for a supervisor and a scraper that shall not reach
 * the API: {@code /livez}, {@code /readyz} and {@code /metrics}, nothing else. On an event loop of
 * its own choice, so that a busy API does not make the node look ill.
 *
 * <p>{@code /livez} answers while the loops that judge clients turn, however slowly: it waits for
 * them for as long as {@link #LIVE_TIMEOUT}, so that only a node that is stuck fails it.
 */
public final class HealthApi {
  /** How long {@code /livez} waits for the loops to turn. */
  static final Duration LIVE_TIMEOUT = Duration.ofSeconds(20);

  /** How long the other answers may take. */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  private static final int LINE_BYTES_MAX = 1024;
  private static final int HEADER_BYTES_MAX = 4096;
  private static final int CONNECTIONS_MAX = 64;
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

  private final Vertx vertx;
  private final String bind;
  private final int port;
  private final HttpRoutes routes;
  private @Nullable Context context;

  /**
   * Creates it; starts nothing.
   *
   * @param bind numeric address to listen on
   * @param port 0: it is not opened, and {@link #start} does nothing
   */
  public HealthApi(Vertx vertx, String bind, int port, NodeQueries queries, Metrics metrics) {
    this.vertx = vertx;
    this.bind = bind;
    this.port = port;
    HttpMeters meters = new HttpMeters(metrics.registry(), "phial.health");
    HttpResponses answers = new HttpResponses(vertx, meters, ANSWER_TIMEOUT);
    this.routes = new HttpRoutes(vertx, meters, answers, new ConnectionLimit(CONNECTIONS_MAX));
    routes.addMonitoring(queries, metrics, LIVE_TIMEOUT);
  }

  /** Listens. Call once. */
  public Future<Void> start() {
    if (port == 0) {
      return Future.succeededFuture();
    }
    HttpServerOptions options = HttpRoutes.options(LINE_BYTES_MAX, HEADER_BYTES_MAX, IDLE_TIMEOUT);
    context = vertx.getOrCreateContext();
    return DedicatedEventLoop.call(
        context, () -> routes.server(options).listen(port, bind).mapEmpty());
  }

  /** Closes the port. */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, () -> routes.shutdown(Duration.ofMillis(200)));
  }
}
