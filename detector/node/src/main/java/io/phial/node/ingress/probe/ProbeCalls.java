package io.phial.node.ingress.probe;

import io.phial.common.DurationText;
import io.phial.node.config.ProbeTarget;
import io.phial.node.config.Url;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.OutboundHttp;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** Calls targets, each time on a new connection, to see that they still accept one. */
public final class ProbeCalls {
  private static final long STAY_OPEN_MILLIS_MAX = 250;
  private static final int REDIRECTS_MAX = 10;
  private static final int SEARCHED_BYTES_MAX = 1 << 20;

  private final Vertx vertx;
  private final boolean allowsLinkLocal;
  private final OutboundHttp http;
  private final NetClient tcp;
  private final HealthClient grpc;

  public ProbeCalls(Vertx vertx, boolean allowsLinkLocal) {
    this(vertx, 8192, allowsLinkLocal);
  }

  public Future<io.phial.core.report.ProbeResult> call(ProbeTarget t, LongConsumer c) {
    return call0(t, c)
        .map(io.phial.core.report.ProbeResult.PASSED)
        .otherwise(
            e ->
                new io.phial.core.report.ProbeResult(
                    io.phial.membership.net.ConnectFailures.isRefused(e)
                        ? io.phial.core.report.ProbeResult.Outcome.PORT_CLOSED
                        : cause(t, e).contains("nreachable")
                            ? io.phial.core.report.ProbeResult.Outcome.NOT_MADE
                            : Outbound.isTimeout(e)
                                ? io.phial.core.report.ProbeResult.Outcome.NO_ANSWER
                                : io.phial.core.report.ProbeResult.Outcome.BAD_ANSWER,
                    cause(t, e)));
  }

  /** Creates clients that give up connecting after this time. */
  ProbeCalls(Vertx vertx, int connectMillis, boolean allowsLinkLocal) {
    this.vertx = vertx;
    this.allowsLinkLocal = allowsLinkLocal;
    http =
        new OutboundHttp(
            vertx,
            new HttpClientOptions().setKeepAlive(false).setConnectTimeout(connectMillis),
            allowsLinkLocal);
    tcp = vertx.createNetClient(new NetClientOptions());
    grpc = new HealthClient(vertx, connectMillis, allowsLinkLocal);
  }

  /**
   * Probes a target once. {@link #cause} words the failure.
   *
   * @param onCertificate gets the end of each certificate that it meets, in Unix milliseconds
   */
  Future<Void> call0(ProbeTarget target, LongConsumer onCertificate) {
    long millis = target.timeout().toMillis();
    Url url = target.url();
    Future<Void> answer =
        switch (target.kind()) {
          case TCP ->
              connect(url, millis).compose(socket -> staysOpen(socket, stayOpenMillis(target)));
          case HTTP -> get(target, url, REDIRECTS_MAX, onCertificate);
          case GRPC ->
              grpc.isServing(
                      url.host(), url.port(), url.uri().getRawPath().replaceFirst("^/", ""), millis)
                  .compose(serving -> require(serving, "not SERVING"));
        };
    return answer.timeout(millis + stayOpenMillis(target), TimeUnit.MILLISECONDS);
  }

  static String cause(ProbeTarget target, Throwable failure) {
    return Outbound.isTimeout(failure)
        ? "timed out after " + DurationText.exact(target.timeout())
        : Outbound.describe(failure);
  }

  private Future<NetSocket> connect(Url url, long millis) {
    var options = new ConnectOptions().setPort(url.port()).setTimeout((int) millis);
    return Outbound.of(vertx)
        .connect(
            url.bareHost(),
            millis,
            allowsLinkLocal,
            address -> tcp.connect(options.setHost(address.getHostAddress())));
  }

  // A tenth of the interval keeps healthy targets well below the concurrency limit.
  private static long stayOpenMillis(ProbeTarget target) {
    return target.kind() == ProbeTarget.Kind.TCP
        ? Math.min(STAY_OPEN_MILLIS_MAX, target.interval().toMillis() / 10)
        : 0;
  }

  /** A proxy without a backend accepts a connection, then closes it without sending anything. */
  private Future<Void> staysOpen(NetSocket socket, long millis) {
    Promise<Void> open = Promise.promise();
    long wait = vertx.setTimer(millis, id -> open.tryComplete());
    socket.handler(greeting -> open.tryComplete());
    socket.exceptionHandler(open::tryFail);
    socket.endHandler(end -> open.tryFail("connection accepted but closed at once"));
    return open.future()
        .andThen(
            done -> {
              vertx.cancelTimer(wait);
              socket.close().otherwiseEmpty();
            });
  }

  private static Future<Void> require(boolean holds, String otherwise) {
    return holds ? Future.succeededFuture() : Future.failedFuture(otherwise);
  }

  private Future<Void> get(
      ProbeTarget target, Url url, int requestsLeft, LongConsumer onCertificate) {
    var options =
        new RequestOptions()
            .putHeader("user-agent", "phial-probe")
            .putHeader("connection", "close");
    var route = target.usesProxy() ? OutboundHttp.Route.BY_SETTINGS : OutboundHttp.Route.DIRECT;
    return http.send(
            url,
            route,
            options,
            target.timeout().toMillis(),
            request ->
                checkCertificate(request.connection(), onCertificate)
                    .compose(
                        valid -> request.send().compose(response -> read(target, url, response))))
        .compose(
            next -> {
              if (next.isEmpty()) {
                return Future.succeededFuture();
              }
              return requestsLeft == 1
                  ? Future.failedFuture(REDIRECTS_MAX + " redirects in a row")
                  : get(target, next.get(), requestsLeft - 1, onCertificate);
            });
  }

  /** Java does not check the dates of a certificate that is itself trusted. */
  private static Future<Void> checkCertificate(
      HttpConnection connection, LongConsumer onCertificate) {
    if (!connection.isSsl()) {
      return Future.succeededFuture();
    }
    try {
      var own = (X509Certificate) connection.sslSession().getPeerCertificates()[0];
      long endMillis = own.getNotAfter().toInstant().toEpochMilli();
      onCertificate.accept(endMillis);
      return require(System.currentTimeMillis() <= endMillis, "the certificate has expired");
    } catch (SSLPeerUnverifiedException e) {
      return Future.failedFuture(e);
    }
  }

  /**
   * Returns where to go next, or nothing after a success. As the kubelet does, this follows a
   * redirect only on the same host: the login page of another one would answer 200 for ever.
   */
  private static Future<Optional<Url>> read(
      ProbeTarget target, Url url, HttpClientResponse response) {
    response.exceptionHandler(bodyCutOff -> {});
    if (response.statusCode() == target.status()) {
      return (target.text().isEmpty() ? Future.succeededFuture() : find(target.text(), response))
          .map(Optional.empty());
    }
    Url next = redirect(url, response);
    if (next != null && next.host().equalsIgnoreCase(url.host())) {
      return Future.succeededFuture(Optional.of(next));
    }
    return Future.failedFuture(
        "status "
            + response.statusCode()
            + " instead of "
            + target.status()
            + (next == null ? "" : ", a redirect to " + next.host()));
  }

  private static @Nullable Url redirect(Url from, HttpClientResponse response) {
    String location = response.getHeader("location");
    if (response.statusCode() / 100 != 3 || location == null) {
      return null;
    }
    try {
      Url to =
          Url.parse(
              Url.parse(
                      from.uri().getScheme() + "://" + from.uri().getRawAuthority() + from.target())
                  .uri()
                  .resolve(location)
                  .toString());
      return to.isHttp() ? to : null;
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Searches the bytes as they come, and keeps only those in which the text could begin. */
  private static Future<Void> find(String text, HttpClientResponse response) {
    String wanted = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    Promise<Void> found = Promise.promise();
    StringBuilder tail = new StringBuilder();
    AtomicLong bytes = new AtomicLong();
    response.exceptionHandler(found::tryFail);
    response.endHandler(end -> found.tryFail("the answer lacks the required text"));
    response.handler(
        chunk -> {
          if (tail.append(chunk.toString(StandardCharsets.ISO_8859_1)).indexOf(wanted) >= 0) {
            found.tryComplete();
          } else if (bytes.addAndGet(chunk.length()) > SEARCHED_BYTES_MAX) {
            found.tryFail("the first MiB of the answer lacks the required text");
          }
          tail.delete(0, Math.max(0, tail.length() - wanted.length()));
        });
    return found.future();
  }
}
