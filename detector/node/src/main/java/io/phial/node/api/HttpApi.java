package io.phial.node.api;

import io.phial.Verdict;
import io.phial.core.kubernetes.EjectionLimiter;
import io.phial.core.kubernetes.EjectionTable;
import io.phial.node.admin.Mutes;
import io.phial.node.admin.PrefixPurge;
import io.phial.node.admin.Revocations;
import io.phial.node.admin.SetApplier;
import io.phial.node.auth.AdminToken;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.auth.SignIn;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.StartException;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.events.EventJournal;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.node.limits.FairQueue;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.ConnectionLimit;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP API of a node. It handles the operations of {@code openapi.yaml}. Runs on one event
 * loop.
 *
 * <p>Request and response sizes, connections, event readers and response times are bounded. An
 * invalid request gets a problem document with status 400, 404 or 405. If the node cannot answer,
 * the status is 503. Responses never contain stack traces.
 */
public final class HttpApi {
  private static final int LINE_BYTES_MAX = 4096;

  /** Larger results are encoded on a worker thread, to keep the event loop free. */
  private static final int ROWS_ON_LOOP_MAX = 128;

  private final Vertx vertx;
  private final String bind;
  private final NodeConfig.Http http;
  private final NodeQueries queries;
  private final EventStreams events;
  private final HttpResponses answers;
  private final HttpRoutes routes;
  private final boolean isOpen;
  private ServerSocketSetup sockets = ServerSocketSetup.plain();

  /** Each list scans the shards. */
  private final FairQueue lists = new FairQueue("lists", 16, 512);

  /** The database answers one question at a time, so more would only wait there, unfairly. */
  private final FairQueue questions = new FairQueue("questions about the past", 2, 512);

  private Function<Rights, Future<ExpectationsResponse>> expected =
      rights -> Future.succeededFuture(new ExpectationsResponse(false, List.of()));
  private Function<ClientJson, Future<ClientJson>> withPast = Future::succeededFuture;
  private UnaryOperator<ClientJson> withEjection = UnaryOperator.identity();
  private @Nullable FormerClients former;
  private @Nullable SignIn signIn;
  private final List<WebUiHandler> pages;
  private volatile int tlsPort;
  private @Nullable Context context;
  private @Nullable Future<Buffer> document;

  /**
   * Creates the API without opening its ports.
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
      Authenticator authenticator,
      Metrics metrics) {
    this.vertx = vertx;
    this.bind = bind;
    this.http = http;
    this.queries = queries;
    this.isOpen = authenticator.isOpen();
    HttpMeters meters = new HttpMeters(metrics.registry(), "phial.http");
    ConnectionLimit room = new ConnectionLimit(http.connectionsMax(), OpenFileBudget.of(vertx));
    this.events = new EventStreams(vertx, http, journal, room, metrics.registry());
    this.answers = new HttpResponses(vertx, meters, http.queryTimeout());
    OriginPolicy origins = new OriginPolicy(bind, http.corsOrigins(), this::pageOrigins);
    this.routes = new HttpRoutes(vertx, meters, answers, room, authenticator, false, origins);
    CorsPolicy corsPolicy = new CorsPolicy(http.corsOrigins(), origins);
    WebUiHandler page = new WebUiHandler(queries::nodeUrls, null);
    WebUiHandler securePage = new WebUiHandler(this::secureNodeUrls, null);
    pages = List.of(page, securePage);
    routes.others(corsPolicy::take);
    routes.others(request -> (request.isSSL() ? securePage : page).take(request));
    routes.add(
        "whoAmI",
        (request, none, rights) ->
            answers.json(
                request,
                200,
                WhoamiResponse.of(
                    authenticator.isOpen(), rights, signIn != null && signIn.isUsedBy(request))));
    routes.add("listNodes", (request, none, rights) -> nodes(request));
    routes.add("getView", (request, none, rights) -> answers.json(request, 200, queries.view()));
    routes.add("listClients", this::clients);
    routes.add("listGroups", this::groups);
    routes.add("getClient", (request, parameters, rights) -> client(request, parameters));
    routes.add("getSummary", (request, none, rights) -> summary(request, rights));
    routes.add("getTrace", (request, parameters, rights) -> trace(request, parameters));
    routes.add("streamEvents", events::open);
    routes.add("getOpenApi", (request, none, rights) -> document(request));
    routes.addMonitoring(
        queries, () -> routes.scrape(metrics::scrape), queries::live, http.queryTimeout());
  }

  /** Accepts beats and goodbyes too. Call before starting. */
  public void beats(HttpIngress ingress) {
    for (String operation : List.of("putBeat", "postBeat", "sayGoodbye")) {
      routes.add(
          operation,
          () -> {
            long sinceNanos = ingress.inputSinceNanos();
            return (request, parameters, rights) ->
                ingress.take(request, parameters, rights, sinceNanos);
          },
          ingress::refuseInvalid);
    }
    routes.add(
        "putChecks",
        () -> (request, parameters, rights) -> ingress.takeChecks(request, parameters),
        ingress::refuseInvalid);
  }

  /** Serves the endpoints for administrators too. Call before starting. */
  public void admin(AdminApi admin, AdminToken token) {
    routes.accept(token);
    admin.addTo(routes, answers);
  }

  /** Lets the page sign in. Call before starting. */
  public void signIn(SignIn cookies) {
    signIn = cookies;
    routes.addSignIn(cookies);
    pages.forEach(page -> page.offerProvider(cookies.providerUrl()));
  }

  /** Serves backups too. Call before starting. */
  public void backups(BackupApi backups) {
    backups.addTo(routes, answers);
  }

  /** Serves mutes too. Call before starting. */
  public void mutes(Mutes mutes, SetApplier sets) {
    new MutesApi(mutes, sets).addTo(routes, answers);
  }

  /** Applies and exports files too. Call before starting. */
  public void sets(SetsApi sets) {
    sets.addTo(routes, answers);
  }

  /** Lets an administrator purge a prefix too. Call before starting. */
  public void purge(PrefixPurge purge) {
    routes.add(
        "forgetAll",
        (request, parameters, rights) -> {
          String prefix = Objects.requireNonNull(parameters.get("id"));
          if (prefix.equals("*")) {
            throw new InvalidParameterException("give a prefix such as shop/, not *");
          }
          ExpectationsApi.answer(
              answers,
              request,
              purge
                  .clear(prefix, AdminApi.author(request, rights))
                  .onSuccess(done -> AdminApi.audit(request, rights, "forgets all of " + prefix))
                  .map(count -> new ExpectationsApi.Outcome(200, Map.of("removed", count))));
        });
  }

  /** Decides whether a pod may leave its Service. */
  @FunctionalInterface
  public interface EjectionDecider {
    /** Returns the answer of {@link EjectionLimiter#ask}, or fails if there is none. */
    Future<EjectionLimiter.Decision> ask(EjectionLimiter.Request request);
  }

  /** Lets unhealthy pods ask to leave their Services too. Call before starting. */
  public void ejections(
      EjectionDecider decider, Function<String, EjectionTable.@Nullable Status> statuses) {
    withEjection = client -> client.withEjection(statuses.apply(client.id()));
    var queue = new FairQueue("requests for ejection", 16, 512);
    routes.add(
        "askEjection",
        (request, parameters, rights) -> {
          String id = Objects.requireNonNull(parameters.get("id"));
          if (EjectionLimiter.groupOf(id).isEmpty()) {
            throw new InvalidParameterException("id", "GROUP/NAME", id);
          }
          String word = parameters.get("state");
          if (word == null) {
            throw new InvalidParameterException("state is required");
          }
          var state = EjectionLimiter.State.valueOf(word.toUpperCase(Locale.ROOT));
          boolean isEjected = Boolean.parseBoolean(parameters.get("ejected"));
          boolean isUnready = Boolean.parseBoolean(parameters.get("unready"));
          var asked =
              new EjectionLimiter.Request(
                  id,
                  state,
                  isEjected,
                  isUnready,
                  Long.parseLong(parameters.getOrDefault("available-ms", "0")),
                  Long.parseLong(parameters.getOrDefault("failing-ms", "0")));
          json(
              queue,
              request,
              rights,
              () -> decider.ask(asked).map(Json::encode).map(Buffer::buffer));
        });
  }

  /** Serves revocations too. Call before starting. */
  public void revocations(Revocations table) {
    routes.add(
        "listRevocations",
        (request, none, rights) -> answers.json(request, 200, Map.of("revocations", table.all())));
    routes.add(
        "revoke",
        (request, parameters, rights) -> {
          String id = Objects.requireNonNull(parameters.get("id"));
          Future<ExpectationsApi.Outcome> outcome =
              isOpen
                  ? Future.succeededFuture(
                      new ExpectationsApi.Outcome(409, "this node checks no tokens"))
                  : table
                      .add(id, AdminApi.author(request, rights))
                      .onSuccess(
                          revocation -> AdminApi.audit(request, rights, "revokes the token " + id))
                      .map(revocation -> new ExpectationsApi.Outcome(200, revocation));
          ExpectationsApi.answer(answers, request, outcome);
        });
  }

  /** Serves expectations and their ping URLs too. Call before starting. */
  public void expectations(ExpectationsApi api, HttpIngress pings) {
    api.addTo(routes, answers, pings, lists, queries);
    expected = api::readableBy;
  }

  /** Lists the alerts too. Call before starting. */
  public void alerts(Function<Rights, AlertsResponse> alerts) {
    routes.add(
        "listAlerts", (request, none, rights) -> answers.json(request, 200, alerts.apply(rights)));
  }

  /** Answers questions about the past too. Call before starting. */
  public void history(HistoryApi past, FormerClients formerClients) {
    former = formerClients;
    routes.add(
        "listHistory",
        (request, parameters, rights) ->
            json(questions, request, rights, past.list(parameters, rights)));
    routes.add(
        "getAvailability",
        (request, parameters, rights) ->
            json(questions, request, rights, past.availability(parameters, rights)));
    withPast = past::withLastVerdicts;
  }

  /** Registers datagram clients too. Call before starting. */
  public void sessions(UdpIngress udp) {
    routes.add("openSession", new UdpSessionEndpoint(udp, answers)::take);
  }

  /** Sets the socket configuration, which TLS requires. Call before starting. */
  public void sockets(ServerSocketSetup value) {
    sockets = value;
  }

  /** Opens the ports and completes with the plain port, or 0 if that is off. Call once. */
  public Future<Integer> start() {
    context = vertx.getOrCreateContext();
    return DedicatedEventLoop.call(context, this::open);
  }

  /** Returns the TLS port, or 0 if it is not bound. Thread-safe. */
  public int tlsPort() {
    return tlsPort;
  }

  private Future<Integer> open() {
    return routes
        .load()
        .onSuccess(loaded -> events.start())
        .compose(loaded -> StartException.naming("http.tls-port", http.tlsPort(), secure()))
        .compose(secure -> StartException.naming("http.port", http.port(), plain()));
  }

  private Future<Integer> plain() {
    return http.port() == ClientProtocolSettings.OFF
        ? Future.succeededFuture(0)
        : routes.listen(options(), http.port(), bind).map(HttpServer::actualPort);
  }

  private Future<Void> secure() {
    if (http.tlsPort() == ClientProtocolSettings.OFF) {
      return Future.succeededFuture();
    }
    return routes
        .listen(sockets.secure(options()), http.tlsPort(), bind)
        .map(listening -> {
          tlsPort = listening.actualPort();
          sockets.follow(listening::updateSSLOptions);
          return null;
        });
  }

  /** Ends the event streams and closes the ports after a short wait for pending responses. */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, this::close);
  }

  private Future<Void> close() {
    events.stop();
    return routes.shutdown(Duration.ofSeconds(1));
  }

  private HttpServerOptions options() {
    return HttpRoutes.options(LINE_BYTES_MAX, Authenticator.HEADER_BYTES_MAX, http.idleTimeout());
  }

  private void document(HttpServerRequest request) {
    if (document == null) {
      document = vertx.executeBlocking(() -> Buffer.buffer(OpenApiDocument.json()), false);
    }
    answers.later(request, document, json -> answers.send(request, 200, HttpResponses.JSON, json));
  }

  private void nodes(HttpServerRequest request) {
    answers.later(request, queries.nodes(), found -> answers.json(request, 200, found));
  }

  private void clients(HttpServerRequest request, Map<String, String> parameters, Rights rights) {
    String verdict = parameters.get("verdict");
    ClientsQuery query =
        new ClientsQuery(
                verdict == null ? null : Verdict.valueOf(verdict),
                Integer.parseInt(parameters.get("limit")),
                parameters.getOrDefault("after", ""),
                Boolean.parseBoolean(parameters.get("local")),
                parameters.getOrDefault("prefix", ""))
            .withSearch(parameters.getOrDefault("search", ""))
            .within(rights);
    json(
        lists,
        request,
        rights,
        () ->
            (former == null ? queries.clients(query) : former.list(query))
                .compose(this::clientsJson));
  }

  private void groups(HttpServerRequest request, Map<String, String> parameters, Rights rights) {
    String prefix = parameters.getOrDefault("prefix", "");
    int limit = Integer.parseInt(parameters.get("limit"));
    json(
        lists,
        request,
        rights,
        () -> queries.groups(prefix, limit, rights).map(Json::encode).map(Buffer::buffer));
  }

  private void json(
      FairQueue queue, HttpServerRequest request, Rights rights, Supplier<Future<Buffer>> work) {
    answers.later(
        request,
        answers.inTurn(queue, request, rights.tenant(), work),
        json -> answers.send(request, 200, HttpResponses.JSON, json));
  }

  private Future<Buffer> clientsJson(ClientsResponse answer) {
    if (answer.clients().size() <= ROWS_ON_LOOP_MAX) {
      return Future.succeededFuture(encoded(answer));
    }
    return vertx.executeBlocking(() -> encoded(answer), false);
  }

  private Buffer encoded(ClientsResponse answer) {
    List<ClientJson> rows =
        answer.clients().stream().map(ClientJson::inList).map(withEjection).toList();
    return Buffer.buffer(Json.encode(new ClientsResponse(answer.total(), answer.partial(), rows)));
  }

  private void client(HttpServerRequest request, Map<String, String> parameters) {
    String id = Objects.requireNonNull(parameters.get("id"));
    boolean isLocal = Boolean.parseBoolean(parameters.get("local"));
    ofClient(
        request,
        id,
        queries
            .client(id, isLocal)
            .compose(found ->
                found.isEmpty() && !isLocal && former != null
                    ? former.find(id)
                    : Future.succeededFuture(found))
            .compose(found ->
                found.isEmpty()
                    ? Future.succeededFuture(found)
                    : withPast.apply(found.get()).map(withEjection).map(Optional::of)));
  }

  private void summary(HttpServerRequest request, Rights rights) {
    answers.later(
        request,
        answers.inTurn(
            lists,
            request,
            rights.tenant(),
            () -> {
              Future<ExpectationsResponse> expectations = expected.apply(rights);
              return queries.summary(rights).compose(summary -> expectations.map(summary::with));
            }),
        found ->
            answers.json(
                request, 200, request.isSSL() ? found.withUrls(queries::secureUrl) : found));
  }

  private void trace(HttpServerRequest request, Map<String, String> parameters) {
    ofClient(
        request,
        Objects.requireNonNull(parameters.get("id")),
        queries.trace(Objects.requireNonNull(parameters.get("id"))));
  }

  private <T> void ofClient(HttpServerRequest request, String id, Future<Optional<T>> answer) {
    answers.later(
        request,
        answer,
        found ->
            found.ifPresentOrElse(
                value -> answers.json(request, 200, value),
                () -> answers.error(request, 404, "no client " + id)));
  }

  private List<String> pageOrigins() {
    return Stream.concat(queries.nodeUrls().stream(), secureNodeUrls().stream()).toList();
  }

  private List<String> secureNodeUrls() {
    return queries.nodeUrls().stream().map(queries::secureUrl).toList();
  }
}
