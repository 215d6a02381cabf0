package io.phial.node.ingress.probe;

import com.google.protobuf.InvalidProtocolBufferException;
import io.phial.node.config.Url;
import io.phial.node.outbound.OutboundHttp;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;

/**
 * Checks other programs' health with gRPC over HTTP/2 without TLS. Each check opens a new
 * connection, because a pooled one could point to a dead host long after another host took its
 * address. Thread-safe.
 */
final class HealthClient {
  private static final int ANSWER_BYTES_MAX = 1024;
  // Closes connections to servers that accept but never respond.
  private static final int IDLE_SECONDS_MAX = 120;

  private final OutboundHttp client;

  /** Creates a client that abandons connection attempts after this time. */
  HealthClient(Vertx vertx, int connectMillis, boolean allowsLinkLocal) {
    client =
        new OutboundHttp(
            vertx,
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setIdleTimeout(IDLE_SECONDS_MAX)
                .setConnectTimeout(connectMillis)
                .setHttp2ClearTextUpgrade(false),
            allowsLinkLocal);
  }

  /**
   * Succeeds with true when the service is SERVING; fails when there is no answer in time.
   *
   * @param service empty for the whole server
   */
  Future<Boolean> isServing(String host, int port, String service, long timeoutMillis) {
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .putHeader("content-type", "application/grpc+proto")
            .putHeader("te", "trailers");
    Buffer question = HealthMessages.framed(HealthMessages.request(service));
    return client.send(
        Url.parse("http://" + host + ":" + port + HealthMessages.CHECK_PATH),
        OutboundHttp.Route.DIRECT,
        options,
        timeoutMillis,
        request -> request.send(question).compose(HealthClient::isServing));
  }

  private static Future<Boolean> isServing(HttpClientResponse response) {
    Buffer body = Buffer.buffer();
    response.handler(
        chunk -> {
          if (body.length() <= ANSWER_BYTES_MAX) {
            body.appendBuffer(chunk);
          }
        });
    return response.end().map(end -> response.statusCode() == 200 && isServing(response, body));
  }

  private static boolean isServing(HttpClientResponse response, Buffer body) {
    boolean whole =
        "0".equals(response.getTrailer("grpc-status"))
            && body.length() >= HealthMessages.PREFIX_BYTES
            && body.length() <= ANSWER_BYTES_MAX
            && body.getByte(0) == 0;
    try {
      return whole
          && HealthMessages.isServing(body.getBuffer(HealthMessages.PREFIX_BYTES, body.length()));
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }
}
