package io.phial.node.api;

import io.phial.common.DurationText;
import io.phial.node.database.HistoryTable;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.limits.FairQueue;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends at most one response per request and turns failures into short error messages. */
final class HttpResponses {
  private static final Logger LOG = LoggerFactory.getLogger(HttpResponses.class);
  static final String JSON = "application/json";

  private final Vertx vertx;
  private final HttpMeters meters;
  private final Duration timeout;

  HttpResponses(Vertx vertx, HttpMeters meters, Duration timeout) {
    this.vertx = vertx;
    this.meters = meters;
    this.timeout = timeout;
  }

  /** Answers when the future completes, or with 503 when it fails or takes too long. */
  <T> void later(HttpServerRequest request, Future<T> future, Consumer<T> onSuccess) {
    inTime(future)
        .onComplete(done -> {
          if (done.failed()) {
            failed(request, done.cause());
            return;
          }
          try {
            onSuccess.accept(done.result());
          } catch (RuntimeException e) {
            failed(request, e);
          }
        });
  }

  /** Runs work for a request when its turn has come, unless it has been answered or closed. */
  <T> Future<T> inTurn(
      FairQueue queue, HttpServerRequest request, String holder, Supplier<Future<T>> work) {
    Context own = vertx.getOrCreateContext();
    // The next work begins where this one ends, so that must be on this loop.
    return queue.run(
        holder,
        () -> !request.response().closed() && !request.response().ended(),
        () -> Future.fromCompletionStage(work.get().toCompletionStage(), own));
  }

  /** Responds to a health request. A check that times out counts as failed. */
  void health(HttpServerRequest request, Supplier<Future<HealthReport>> check) {
    inTime(check.get())
        .otherwise(cause -> new HealthReport(Map.of("answer", sentence(cause))))
        .onSuccess(health -> report(request, health));
  }

  private void report(HttpServerRequest request, HealthReport health) {
    if (health.isOk()) {
      json(request, 200, health);
      return;
    }
    String failures =
        health.checks().entrySet().stream()
            .filter(check -> !check.getValue().equals(HealthReport.OK))
            .map(check -> check.getKey() + ": " + check.getValue())
            .collect(Collectors.joining("; "));
    JsonObject problem =
        HttpProblem.of(503, failures)
            .put("checks", health.checks())
            .put("problems", health.problems());
    send(request, 503, HttpProblem.CONTENT_TYPE, problem.toBuffer());
  }

  /**
   * Adds the timeout and moves completion to the request's context, so that the response is not
   * built on another thread, such as a shard's event loop.
   */
  private <T> Future<T> inTime(Future<T> future) {
    if (future.succeeded()) {
      // Answer at once, so that the time counts against a caller without credentials.
      return Future.succeededFuture(future.result());
    }
    Context own = vertx.getOrCreateContext();
    Promise<T> promise = Promise.promise();
    future
        .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .onComplete(done -> own.runOnContext(nothing -> promise.handle(done)));
    return promise.future();
  }

  /** Sends a problem document. */
  void error(HttpServerRequest request, int status, String message) {
    send(request, status, HttpProblem.CONTENT_TYPE, HttpProblem.of(status, message).toBuffer());
  }

  /** Sends a 503, unless the request has asked for too much. The cause appears only in the log. */
  void failed(HttpServerRequest request, Throwable cause) {
    if (cause instanceof HistoryTable.TooLargeException) {
      error(request, 400, String.valueOf(cause.getMessage()));
      return;
    }
    if (cause instanceof FairQueue.FullException && !request.response().ended()) {
      request.response().putHeader("retry-after", "1");
    }
    LOG.debug("request failed path={}", request.path(), cause);
    error(request, 503, sentence(cause));
  }

  void json(HttpServerRequest request, int status, Object value) {
    send(request, status, JSON, Buffer.buffer(Json.encode(value)));
  }

  void send(HttpServerRequest request, int status, String contentType, Buffer body) {
    HttpServerResponse response = request.response();
    if (response.ended() || response.closed()) {
      return;
    }
    head(request, status, contentType)
        .end(body)
        .onFailure(
            failure -> LOG.debug("could not send response path={}", request.path(), failure));
  }

  /** Sets the status and the headers of a response whose body follows. */
  HttpServerResponse head(HttpServerRequest request, int status, String contentType) {
    meters.answered(status);
    return request
        .response()
        .setStatusCode(status)
        .putHeader("content-type", contentType)
        .putHeader("cache-control", "no-store")
        .putHeader("x-content-type-options", "nosniff");
  }

  private String sentence(Throwable cause) {
    if (cause instanceof NodeQueries.UndecidedException) {
      return String.valueOf(cause.getMessage());
    } else if (cause instanceof FairQueue.FullException) {
      return cause.getMessage() + "; try again";
    }
    return cause instanceof TimeoutException
        ? "no answer within " + DurationText.exact(timeout) + ", try again"
        : "the node cannot answer now, try again";
  }
}
