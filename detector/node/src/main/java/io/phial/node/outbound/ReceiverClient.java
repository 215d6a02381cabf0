package io.phial.node.outbound;

import io.netty.handler.codec.DateFormatter;
import io.phial.common.Nanos;
import io.phial.node.config.Url;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The HTTP client of one receiver. It posts to a URL that may hold a secret. Each request has its
 * own connection and follows no redirect. Thread-safe.
 */
public final class ReceiverClient {
  private static final long RETRY_AFTER_MILLIS_MAX = Nanos.HOUR / Nanos.MILLI;

  private final Url url;
  private final long timeoutMillis;
  private final OutboundHttp client;

  /**
   * How a request ended.
   *
   * @param status 0 if there was no answer
   * @param text the status or the failure in words, without the receiver's address
   * @param retryAfterMillis the pause that the receiver asks for, 0 to one hour
   */
  public record Answer(int status, String text, long retryAfterMillis) {
    /** Whether the receiver took the request. */
    public boolean isOk() {
      return status / 100 == 2;
    }
  }

  /**
   * Creates the client without connecting.
   *
   * @param timeout for each request, with its lookup
   */
  public ReceiverClient(Vertx vertx, Url url, Duration timeout) {
    this.url = url;
    this.timeoutMillis = timeout.toMillis();
    this.client =
        new OutboundHttp(vertx, new HttpClientOptions().setConnectTimeout((int) timeoutMillis));
  }

  /** Posts a body and discards that of the answer. The future never fails. */
  public Future<Answer> post(Map<String, String> headers, Buffer body) {
    RequestOptions options = new RequestOptions().setMethod(HttpMethod.POST);
    headers.forEach(options::putHeader);
    return client
        .send(
            url,
            OutboundHttp.Route.BY_SETTINGS,
            options,
            timeoutMillis,
            request -> request.send(body).compose(ReceiverClient::read))
        .otherwise(cause -> new Answer(0, Outbound.describe(cause), 0));
  }

  private static Future<Answer> read(HttpClientResponse response) {
    int status = response.statusCode();
    String retryAfter = Objects.requireNonNullElse(response.getHeader("retry-after"), "");
    long pauseMillis = pauseMillis(retryAfter, System.currentTimeMillis());
    response.handler(discarded -> {}).exceptionHandler(discarded -> {});
    // The status decides. Otherwise a body that never ends would repeat an accepted message.
    Answer answer = new Answer(status, "HTTP status " + status, pauseMillis);
    return response.end().timeout(1, TimeUnit.SECONDS).map(answer).otherwise(answer);
  }

  /** Reads seconds or a date (RFC 9110, section 10.2.3). Anything else asks for no pause. */
  static long pauseMillis(String retryAfter, long nowMillis) {
    long millis =
        retryAfter.matches("[0-9]{1,15}")
            ? 1_000 * Long.parseLong(retryAfter)
            : Optional.ofNullable(DateFormatter.parseHttpDate(retryAfter))
                .map(date -> date.toInstant().toEpochMilli() - nowMillis)
                .orElse(0L);
    return Math.max(0, Math.min(millis, RETRY_AFTER_MILLIS_MAX));
  }

  /** Returns the URL without its secrets. */
  @Override
  public String toString() {
    return url.toString();
  }
}
