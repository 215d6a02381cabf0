package io.phial.node.api;

import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.config.NodeConfig;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.OpenFileBudget;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves only {@code /livez}, {@code /readyz} and {@code /metrics} on a separate port, for
 * supervisors and scrapers that must not reach the API. Runs on its own event loop.
 *
 * <p>{@code /livez} waits up to {@link #LIVE_TIMEOUT} for the event loops of the API and the
 * shards, so it fails for a stuck node but not for a slow one.
 */
public final class HealthApi {
  /** How long {@code /livez} waits for the event loops to respond. */
  static final Duration LIVE_TIMEOUT = Duration.ofSeconds(20);

  /** The timeout for the other endpoints. */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  private static final int LINE_BYTES_MAX = 1024;
  private static final int CONNECTIONS_MAX = 64;
  private static final long SCRAPE_PAUSE_MILLIS = 100;

  private final Vertx vertx;
  private final String bind;
  private final int port;
  private final HttpRoutes routes;
  private @Nullable Context context;
  private @Nullable Context apiLoop;
  private Future<Buffer> scrape = Future.succeededFuture();
  private boolean isScrapePlanned;

  /**
   * Creates the server without opening the port.
   *
   * @param bind numeric address to listen on
   * @param port the port, or 0 to disable the server
   * @param authenticator only decides whether floods are limited and names are hidden; this port
   *     needs no credentials
   */
  public HealthApi(
      Vertx vertx,
      String bind,
      int port,
      NodeQueries queries,
      Authenticator authenticator,
      Metrics metrics) {
    this.vertx = vertx;
    this.bind = bind;
    this.port = port;
    HttpMeters meters = new HttpMeters(metrics.registry(), "phial.health");
    HttpResponses answers = new HttpResponses(vertx, meters, ANSWER_TIMEOUT);
    this.routes =
        new HttpRoutes(
            vertx,
            meters,
            answers,
            new ConnectionLimit(CONNECTIONS_MAX, OpenFileBudget.of(vertx)),
            authenticator,
            true,
            new OriginPolicy(bind, List.of(), List::of));
    routes.addMonitoring(
        queries,
        () -> authenticator.isOpen() ? routes.scrape(metrics::scrape) : sharedScrape(metrics),
        () -> live(queries),
        LIVE_TIMEOUT);
  }

  /** Callers share the next scrape, so that a flood cannot occupy the worker threads. */
  private Future<Buffer> sharedScrape(Metrics metrics) {
    if (!isScrapePlanned) {
      isScrapePlanned = true;
      scrape =
          scrape
              .transform(previous -> vertx.timer(SCRAPE_PAUSE_MILLIS))
              .compose(paused -> {
                isScrapePlanned = false;
                return routes.scrape(metrics::scrapeWithoutNames);
              });
    }
    return scrape;
  }

  private Future<HealthReport> live(NodeQueries queries) {
    return DedicatedEventLoop.callIfStarted(apiLoop, Future::succeededFuture)
        .compose(responded -> queries.live());
  }

  /** Opens the port. Call once, on the API's context. */
  public Future<Void> start() {
    if (port == 0) {
      return Future.succeededFuture();
    }
    HttpServerOptions options =
        HttpRoutes.options(
            LINE_BYTES_MAX, Authenticator.HEADER_BYTES_MAX, NodeConfig.Http.IDLE_TIMEOUT);
    apiLoop = vertx.getOrCreateContext();
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(
        context,
        () -> routes.load().compose(loaded -> routes.listen(options, port, bind)).mapEmpty());
  }

  /** Closes the port. */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, () -> routes.shutdown(Duration.ofMillis(200)));
  }
}
