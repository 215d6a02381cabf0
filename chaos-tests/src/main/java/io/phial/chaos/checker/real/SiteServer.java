package io.phial.chaos.checker.real;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.Site;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Answers the probes of real nodes as each {@link Site} says. */
final class SiteServer implements Backend.Sites, AutoCloseable {
  private static final int ANY_NODE = -1;

  /** The clients' event loop can be busy for longer than a probe waits. */
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  private final NodeProcesses nodes;
  private final Backend backend;
  private final History history;
  private final String url;

  /** Starts to listen. Blocks. */
  SiteServer(String host, NodeProcesses nodes, Backend backend, History history) {
    this.nodes = nodes;
    this.backend = backend;
    this.history = history;
    var server = vertx.createHttpServer().requestHandler(this::answer).listen(0, host).await();
    url = "http://" + host + ":" + server.actualPort();
    // The first request loads classes, which no probe should have to wait for.
    var client = vertx.createHttpClient();
    client
        .request(HttpMethod.GET, server.actualPort(), host, "/")
        .compose(HttpClientRequest::send)
        .eventually(client::close)
        .await();
  }

  private void answer(HttpServerRequest request) {
    Site site = history.site(request.path().substring(1));
    Outcome outcome =
        site == null ? Outcome.BAD_ANSWER : site.call(ANY_NODE, backend.nowMillis(), history);
    if (outcome.isAnswer()) {
      request.response().setStatusCode(outcome == Outcome.PASSED ? 200 : 503).end();
    }
  }

  /** It cannot change the routes of a node. */
  @Override
  public boolean canPlay(Site site) {
    return site.phases().stream().allMatch(Site.Phase::isOwnFault);
  }

  @Override
  public void probe(int node, Site site, Consumer<Boolean> onAnswer) {
    String query =
        site.options(url).entrySet().stream()
            .map(Object::toString)
            .collect(Collectors.joining("&"));
    var _ =
        nodes
            .send(nodes.all().get(node), "PUT", "/v1/expectations/" + site.id() + "?" + query)
            .handle((response, failure) -> failure == null && response.statusCode() == 200)
            .thenAccept(isDone -> backend.later(0, () -> onAnswer.accept(isDone)));
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
