package io.phial.node.api;

import io.phial.core.registry.Verdict;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.EventJournal;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP API of a node. It answers questions and hands other requests on; one event loop serves
 * all of it.
 *
 * <p>Sizes of lines, headers, pages and answers, the number of connections and of event readers,
 * and the time for an answer are bounded. Whatever is wrong with a request is told as <code>
 * {"error":…}</code> with 400, 404 or 405; when the node cannot answer, with 503. No answer holds a
 * stack trace.
 */
public final class HttpApi {
  private static final int LINE_BYTES_MAX = 4096;
  private static final int HEADER_BYTES_MAX = 8192;

  /** Above this many rows the JSON is made on a worker, so that the event loop stays free. */
  private static final int ROWS_ON_LOOP_MAX = 128;

  private static final Set<String> CLIENTS_PARAMETERS =
      new LinkedHashSet<>(List.of("verdict", "limit", "after", "local", "prefix"));

  private final Vertx vertx;
  private final String bind;
  private final NodeConfig.Http http;
  private final NodeQueries queries;
  private final HttpMeters meters;
  private final EventStreams events;
  private final HttpResponses answers;
  private final HttpRoutes routes;
  private ServerSocketSetup sockets = ServerSocketSetup.plain();
  private final ConnectionLimit room;
  private volatile int tlsPort;
  private @Nullable Context context;

  /**
   * Creates the API; starts nothing.
   *
   * @param bind numeric address to listen on
   * @param journal the cluster's log of events
   */
  public HttpApi(
      Vertx vertx,
      String bind,
      NodeConfig.Http http,
      NodeQueries queries,
      EventJournal journal,
      Metrics metrics) {
    this.vertx = vertx;
    this.bind = bind;
    this.http = http;
    this.queries = queries;
    this.meters = new HttpMeters(metrics.registry(), "phial.http");
    this.room = new ConnectionLimit(http.connectionsMax());
    this.events = new EventStreams(vertx, http, journal, metrics.registry());
    this.answers = new HttpResponses(vertx, meters, http.queryTimeout());
    this.routes = new HttpRoutes(vertx, meters, answers, room);
    routes.get("/v1/nodes", this::nodes);
    routes.get("/v1/view", this::view);
    routes.get("/v1/clients", this::clients);
    routes.get("/v1/clients/{}", this::client);
    routes.get("/v1/events", this::events);
    routes.addMonitoring(queries, metrics, http.queryTimeout());
  }

  /**
   * Lets somebody else answer requests that are not questions; call before the start.
   *
   * @param taker true when it takes the request, and then answers it; called on the API's loop
   */
  public void others(Predicate<HttpServerRequest> taker) {
    routes.others(taker);
  }

  /** Sets how connections are listened for; call before the start. Needed for TLS. */
  public void sockets(ServerSocketSetup value) {
    sockets = value;
  }

  /** The bound port inside TLS, 0 when there is none. */
  public int tlsPort() {
    return tlsPort;
  }

  /** Listens; completes with the plain port. Call once. */
  public Future<Integer> start() {
    context = vertx.getOrCreateContext();
    return DedicatedEventLoop.call(context, this::open);
  }

  private Future<Integer> open() {
    return listen(options(), http.port())
        .onSuccess(plain -> events.start())
        .compose(plain -> secure().map(plain.actualPort()));
  }

  private Future<HttpServer> listen(HttpServerOptions options, int wanted) {
    return routes.server(options).invalidRequestHandler(this::handleInvalid).listen(wanted, bind);
  }

  private Future<Void> secure() {
    if (http.tlsPort() == ClientProtocolSettings.OFF) {
      return Future.succeededFuture();
    }
    return listen(sockets.secure(options()), http.tlsPort())
        .map(
            listening -> {
              tlsPort = listening.actualPort();
              sockets.follow(listening::updateSSLOptions);
              return null;
            });
  }

  /** Ends the event streams, lets answers under way finish for a moment, and closes. */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, this::close);
  }

  private Future<Void> close() {
    events.stop();
    return routes.shutdown(Duration.ofSeconds(1));
  }

  private HttpServerOptions options() {
    return HttpRoutes.options(LINE_BYTES_MAX, HEADER_BYTES_MAX, http.idleTimeout());
  }

  private void handleInvalid(HttpServerRequest request) {
    meters.broken();
    HttpServerRequest.DEFAULT_INVALID_REQUEST_HANDLER.handle(request);
  }

  private void nodes(HttpServerRequest request) {
    RequestUriParser.parameters(request.query(), Set.of());
    answers.later(request, queries.nodes(), found -> answers.json(request, 200, found));
  }

  private void view(HttpServerRequest request) {
    RequestUriParser.parameters(request.query(), Set.of());
    answers.json(request, 200, queries.view());
  }

  private void clients(HttpServerRequest request) {
    Map<String, String> parameters =
        RequestUriParser.parameters(request.query(), CLIENTS_PARAMETERS);
    ClientsQuery query =
        new ClientsQuery(
            verdict(parameters.get("verdict")),
            RequestUriParser.integer(
                "limit",
                parameters.get("limit"),
                ClientsQuery.LIMIT_MIN,
                ClientsQuery.LIMIT_MAX,
                ClientsQuery.LIMIT_DEFAULT),
            id("after", parameters.get("after")),
            RequestUriParser.truth("local", parameters.get("local")),
            id("prefix", parameters.get("prefix")));
    answers.later(
        request,
        queries.clients(query).compose(this::clientsJson),
        json -> answers.send(request, 200, HttpResponses.JSON, json));
  }

  private Future<Buffer> clientsJson(ClientsAnswer answer) {
    if (answer.clients().size() <= ROWS_ON_LOOP_MAX) {
      return Future.succeededFuture(encoded(answer));
    }
    return vertx.executeBlocking(() -> encoded(answer), false);
  }

  private static Buffer encoded(ClientsAnswer answer) {
    List<ClientRow> rows = answer.clients().stream().map(ClientRow::inList).toList();
    return Buffer.buffer(Json.encode(new ClientsAnswer(answer.total(), answer.partial(), rows)));
  }

  private void client(HttpServerRequest request) {
    String segment = request.path().substring(request.path().lastIndexOf('/') + 1);
    Map<String, String> parameters = RequestUriParser.parameters(request.query(), Set.of("local"));
    String id = RequestUriParser.clientId(segment);
    boolean isLocal = RequestUriParser.truth("local", parameters.get("local"));
    answers.later(
        request,
        queries.client(id, isLocal),
        found ->
            found.ifPresentOrElse(
                row -> answers.json(request, 200, row),
                () -> answers.error(request, 404, "no client " + id)));
  }

  private void events(HttpServerRequest request) {
    events.open(vertx.getOrCreateContext(), request);
    if (!request.response().ended()) {
      // A stream for which this is false is only the first to go when there are too many.
      room.hold(request.connection());
    }
  }

  private static @Nullable Verdict verdict(@Nullable String text) {
    if (text == null) {
      return null;
    }
    for (Verdict verdict : Verdict.values()) {
      if (verdict.name().equals(text.toUpperCase(Locale.ROOT))) {
        return verdict;
      }
    }
    String words =
        Arrays.stream(Verdict.values()).map(Enum::name).collect(Collectors.joining(", "));
    throw RequestException.bad("verdict", "one of " + words, text);
  }

  private static String id(String parameter, @Nullable String text) {
    return text == null || text.isEmpty() ? "" : RequestUriParser.checkId(parameter, text);
  }
}
