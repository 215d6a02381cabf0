package io.phial.node.api;

import io.phial.node.auth.AdminToken;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.LogLevel;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.VerdictEvent;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.BudgetedTransport;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the API on a free loopback port. */
public final class ApiFixture implements AutoCloseable {
  static final NodeConfig.Http SETTINGS =
      new NodeConfig.Http(
          0,
          -1,
          64,
          Duration.ofSeconds(90),
          Duration.ofSeconds(20),
          2,
          Duration.ofMillis(100),
          List.of());

  final FakeQueries queries = new FakeQueries();
  static final int EVENTS = 128;
  final EventJournal journal = new EventJournal(EVENTS);
  private long appended;
  final Metrics metrics = new Metrics("test", "n1");
  final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(10))
          .build();
  volatile Future<?> testAlert = Future.succeededFuture(List.of());
  final AdminApi admin =
      new AdminApi(LogLevel.INFO, level -> Future.succeededFuture(), rights -> testAlert);
  final AdminToken adminToken = new AdminToken();
  final int port;
  private final Vertx vertx = BudgetedTransport.open(new VertxOptions().setEventLoopPoolSize(2));
  private final HttpApi api;

  ApiFixture() {
    this(SETTINGS);
  }

  ApiFixture(NodeConfig.Http settings) {
    this(settings, true);
  }

  /** If {@code isLoaded} is false, the test decides when the journal finishes loading. */
  ApiFixture(NodeConfig.Http settings, boolean isLoaded) {
    this(settings, isLoaded, Authenticator.OPEN);
  }

  ApiFixture(NodeConfig.Http settings, boolean isLoaded, Authenticator authenticator) {
    if (isLoaded) {
      journal.load(List.of(), 0);
    }
    api = new HttpApi(vertx, "127.0.0.1", settings, queries, journal, authenticator, metrics);
    api.admin(admin, adminToken);
    port = await(api.start());
  }

  /** Starts an API that takes beats, and returns its port. It stops with Vert.x. */
  public static int serve(Vertx vertx, HttpIngress beats, Metrics metrics) {
    return serve(vertx, beats, Authenticator.OPEN, metrics);
  }

  /** The same with access control. */
  public static int serve(
      Vertx vertx, HttpIngress beats, Authenticator authenticator, Metrics metrics) {
    HttpApi api = create(vertx, authenticator, metrics);
    api.beats(beats);
    return await(api.start());
  }

  /** Starts an API that takes no beats, and returns its port. */
  public static int serveReads(Vertx vertx, Authenticator authenticator, Metrics metrics) {
    return await(create(vertx, authenticator, metrics).start());
  }

  private static HttpApi create(Vertx vertx, Authenticator authenticator, Metrics metrics) {
    return new HttpApi(
        vertx,
        "127.0.0.1",
        SETTINGS,
        new FakeQueries(),
        new EventJournal(EVENTS),
        authenticator,
        metrics);
  }

  /** Adds an event that is newer than all before it. */
  void append(VerdictEvent event) {
    appended++;
    journal.add(List.of(new Stamped(event, appended)), appended);
  }

  public static <T> T await(Future<T> future) {
    return future.toCompletionStage().toCompletableFuture().orTimeout(20, TimeUnit.SECONDS).join();
  }

  HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
        .timeout(Duration.ofSeconds(20));
  }

  HttpResponse<String> get(String path) throws Exception {
    return client.send(request(path).GET().build(), HttpResponse.BodyHandlers.ofString());
  }

  double counter(String name) {
    return metrics.registry().get(name).counter().count();
  }

  double gauge(String name) {
    return metrics.registry().get(name).gauge().value();
  }

  void stop() {
    await(api.stop());
  }

  @Override
  public void close() {
    stop();
    await(vertx.close());
    metrics.close();
  }
}
