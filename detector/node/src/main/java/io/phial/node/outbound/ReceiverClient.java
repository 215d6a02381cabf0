package io.phial.node.outbound;

import io.netty.handler.codec.DateFormatter;
import io.phial.common.Nanos;
import io.phial.common.Secret;
import io.phial.node.config.Url;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The HTTP client of one receiver. It posts to a URL that may hold a secret. Each request has its
 * own connection and follows no redirect. Thread-safe.
 */
public final class ReceiverClient {
  private static final long RETRY_AFTER_MILLIS_MAX = Nanos.HOUR / Nanos.MILLI;

  private static final int BODY_BYTES_MAX = 4_096;

  /** These say that the address, the credentials or the moment is wrong, and not the content. */
  private static final Set<Integer> NOT_ABOUT_THE_CONTENT =
      Set.of(401, 404, 405, 407, 408, 410, 429);

  /** Discord and Telegram give the seconds of a pause in their JSON. */
  private static final Pattern RETRY_AFTER =
      Pattern.compile("\"retry_after\"\\s*:\\s*(\\d{1,9}(?:\\.\\d+)?)");

  private final Url url;
  private final AnswerExcerpt excerpt;
  private final long timeoutMillis;
  private final OutboundHttp client;

  /**
   * How a request ended.
   *
   * @param status 0 if there was no answer
   * @param text the status or the failure in words, without the receiver's address. Unless the
   *     status is 2xx, the body follows it.
   * @param retryAfterMillis the pause that the receiver asks for, 0 to one hour
   * @param body the start of the answer's body, as one printable line without secrets
   */
  public record Answer(int status, String text, long retryAfterMillis, String body) {
    /** Creates an answer without a body. */
    public Answer(int status, String text, long retryAfterMillis) {
      this(status, text, retryAfterMillis, "");
    }

    /** Whether the same request would fail again, while one with other content might not. */
    public boolean isRefusal() {
      return status / 100 == 4 && !NOT_ABOUT_THE_CONTENT.contains(status);
    }

    /** Whether the receiver took the request. */
    public boolean isOk() {
      return status / 100 == 2;
    }
  }

  /**
   * Creates the client without connecting.
   *
   * @param timeout for each request, with its lookup
   * @param secrets what no answer may show, besides the secrets of the URL
   */
  public ReceiverClient(Vertx vertx, Url url, Duration timeout, List<Secret> secrets) {
    this.excerpt = new AnswerExcerpt(url, secrets);
    this.url = url;
    this.timeoutMillis = timeout.toMillis();
    this.client =
        new OutboundHttp(vertx, new HttpClientOptions().setConnectTimeout((int) timeoutMillis));
  }

  /** Posts a body. The future never fails. */
  public Future<Answer> post(Map<String, String> headers, Buffer body) {
    RequestOptions options = new RequestOptions().setMethod(HttpMethod.POST);
    headers.forEach(options::putHeader);
    return client
        .send(
            url,
            OutboundHttp.Route.BY_SETTINGS,
            options,
            timeoutMillis,
            request -> request.send(body).compose(this::read))
        .otherwise(cause -> new Answer(0, Outbound.describe(cause), 0));
  }

  private Future<Answer> read(HttpClientResponse response) {
    Buffer start = Buffer.buffer();
    response
        .handler(part ->
            start.appendBuffer(part, 0, Math.min(part.length(), BODY_BYTES_MAX - start.length())))
        .exceptionHandler(discarded -> {});
    // The status decides. Otherwise a body that never ends would repeat an accepted message.
    return response
        .end()
        .timeout(1, TimeUnit.SECONDS)
        .transform(end ->
            Future.succeededFuture(
                answer(
                    response, start.toString(), end.failed() || start.length() == BODY_BYTES_MAX)));
  }

  private Answer answer(HttpClientResponse response, String body, boolean isCut) {
    int status = response.statusCode();
    String retryAfter = Objects.requireNonNullElse(response.getHeader("retry-after"), "");
    Matcher inBody = RETRY_AFTER.matcher(body);
    if (retryAfter.isEmpty() && inBody.find()) {
      retryAfter = Long.toString((long) Math.ceil(Double.parseDouble(inBody.group(1))));
    }
    String shown = excerpt.of(body, isCut);
    String text =
        "HTTP status " + status + (status / 100 == 2 || shown.isEmpty() ? "" : ": " + shown);
    return new Answer(status, text, pauseMillis(retryAfter, System.currentTimeMillis()), shown);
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
