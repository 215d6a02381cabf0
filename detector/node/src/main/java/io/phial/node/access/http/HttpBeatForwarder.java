package io.phial.node.access.http;

import io.phial.core.wire.Endpoint;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a beat to the node that owns the client, without using the store or the bus.
 * Connections, pending requests and time are bounded. Excess requests fail immediately.
 */
final class HttpBeatForwarder {
  /** Marks a request that was already forwarded. Its value is the client's address. */
  static final String HEADER = "x-phial-hop";

  private static final int CONNECTIONS_PER_NODE_MAX = 8;
  private static final int CONNECT_MILLIS = 500;
  private static final long TIMEOUT_MILLIS = 1000;

  private final int waitingMax;
  private final HttpClient client;
  private final AtomicInteger pending = new AtomicInteger();

  /**
   * The owner's response.
   *
   * @param status the HTTP status code
   * @param retryAfter the Retry-After header in seconds, or null
   * @param body JSON
   */
  record Answer(int status, @Nullable String retryAfter, Buffer body) {}

  /**
   * Creates a forwarder without connecting.
   *
   * @param waitingMax limit on pending beats; further beats fail immediately
   */
  HttpBeatForwarder(Vertx vertx, int waitingMax) {
    this.waitingMax = waitingMax;
    HttpClientOptions options =
        new HttpClientOptions().setConnectTimeout(CONNECT_MILLIS).setIdleTimeout(30);
    this.client =
        vertx.createHttpClient(
            options,
            new PoolOptions()
                .setHttp1MaxSize(CONNECTIONS_PER_NODE_MAX)
                .setMaxWaitQueueSize(waitingMax));
  }

  Future<Answer> pass(Endpoint to, HttpMethod method, String uri, Buffer body, String from) {
    if (pending.incrementAndGet() > waitingMax) {
      pending.decrementAndGet();
      return Future.failedFuture("too many forwarded beats are pending");
    }
    RequestOptions options =
        new RequestOptions()
            .setMethod(method)
            .setHost(to.host())
            .setPort(to.port())
            .setURI(uri)
            .setTimeout(TIMEOUT_MILLIS)
            .putHeader(HEADER, from);
    return client
        .request(options)
        .compose(request -> request.send(body))
        .compose(HttpBeatForwarder::answer)
        .timeout(2 * TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .onComplete(done -> pending.decrementAndGet());
  }

  private static Future<Answer> answer(HttpClientResponse response) {
    String retryAfter = response.getHeader(HttpHeaders.RETRY_AFTER);
    return response.body().map(body -> new Answer(response.statusCode(), retryAfter, body));
  }
}
