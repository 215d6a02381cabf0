package io.phial.node.sockets;

import io.vertx.core.Future;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends an HTTP request on a connection of its own. Vert.x's pool does not look a name up again
 * while requests keep coming, even without keep-alive, so it would miss a host that moves.
 */
public final class UnpooledRequest {
  private UnpooledRequest() {}

  /**
   * Connects, runs the exchange and closes the connection.
   *
   * @param timeoutMillis for the exchange; the client limits the time to connect
   */
  public static <T> Future<T> send(
      HttpClientAgent client,
      RequestOptions options,
      long timeoutMillis,
      Function<HttpClientRequest, Future<T>> exchange) {
    return client
        .connect(options.setConnectTimeout(timeoutMillis))
        .compose(
            connection -> {
              // The exchange reports failures. Without a handler, Vert.x would log them too.
              connection.exceptionHandler(reported -> {});
              return connection
                  .request(options)
                  .compose(exchange)
                  .timeout(timeoutMillis, TimeUnit.MILLISECONDS)
                  .andThen(done -> connection.close().otherwiseEmpty());
            });
  }
}
