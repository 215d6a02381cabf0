package io.phial.node.outbound;

import io.netty.handler.proxy.ProxyConnectException;
import io.phial.node.config.Url;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ProxyOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests, each on a connection of its own. A pooled connection could still point to a
 * dead host long after its name has moved. Thread-safe.
 */
public final class OutboundHttp {
  /** The route that a request takes. */
  public enum Route {
    DIRECT,
    /** Through the proxy that the settings name for the URL, if there is one. */
    BY_SETTINGS
  }

  /** A request did not get past the proxy. The message says why, and holds no secret. */
  private static final class ProxyException extends IOException {
    private static final long serialVersionUID = 1;

    ProxyException(Throwable cause) {
      super(describe(cause));
    }

    private static String describe(Throwable cause) {
      Matcher status =
          Pattern.compile("status: (\\d{3})").matcher(String.valueOf(cause.getMessage()));
      return cause instanceof ProxyConnectException
          ? "the proxy " + (status.find() ? "answered " + status.group(1) : "did not connect")
          : "cannot reach the proxy: " + Outbound.describe(cause);
    }
  }

  private final Outbound outbound;
  private final HttpClientAgent client;

  /**
   * Creates a client without connecting.
   *
   * @param options with the longest time to connect that any request needs
   */
  public OutboundHttp(Vertx vertx, HttpClientOptions options) {
    this.outbound = Outbound.of(vertx);
    this.client = vertx.createHttpClient(options);
  }

  /**
   * Connects, runs the exchange and closes the connection. Follows no redirect. {@link
   * Outbound#describe} words its failures.
   *
   * @param request the method, the headers, and maybe other certificates to trust
   * @param timeoutMillis for all of it
   */
  public <T> Future<T> send(
      Url url,
      Route route,
      RequestOptions request,
      long timeoutMillis,
      Function<HttpClientRequest, Future<T>> exchange) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    Url proxy = route == Route.DIRECT ? null : outbound.proxyFor(url);
    request.setHost(url.host()).setPort(url.usedPort()).setSsl(url.isTls()).setURI(url.target());
    if (!url.authorization().isEmpty() && !hasHeader(request, "authorization")) {
      request.putHeader("authorization", url.authorization().text());
    }
    if (url.isTls() && request.getSslOptions() == null) {
      request.setSslOptions(verifying(outbound.trust()));
    }
    Future<HttpClientConnection> connected =
        proxy == null
            ? connect(url, request, timeoutMillis)
            : connectThrough(proxy, url, request, timeoutMillis);
    return connected
        .compose(connection -> {
          // The exchange reports failures. Without a handler, Vert.x would log them too.
          connection.exceptionHandler(reported -> {});
          long leftNanos = endNanos - System.nanoTime();
          // The caller has been told of the failure, and may have sent the request again.
          Future<T> answer =
              leftNanos <= 0
                  ? Future.failedFuture(new TimeoutException())
                  : connection
                      .request(request)
                      .compose(exchange)
                      .timeout(leftNanos, TimeUnit.NANOSECONDS);
          return answer.andThen(done -> connection.close().otherwiseEmpty());
        })
        .timeout(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  private static boolean hasHeader(RequestOptions request, String name) {
    return request.getHeaders() != null && request.getHeaders().contains(name);
  }

  /** Returns options that check the host's name. Without certificates, they trust Java's own. */
  public static ClientSSLOptions verifying(@Nullable TrustOptions trust) {
    return new ClientSSLOptions().setHostnameVerificationAlgorithm("HTTPS").setTrustOptions(trust);
  }

  private Future<HttpClientConnection> connect(
      Url next, RequestOptions request, long timeoutMillis) {
    return outbound.connect(
        next.bareHost(),
        timeoutMillis,
        address -> {
          var server = SocketAddress.inetSocketAddress(next.usedPort(), address.getHostAddress());
          return client.connect(new RequestOptions(request).setServer(server));
        });
  }

  private Future<HttpClientConnection> connectThrough(
      Url proxy, Url url, RequestOptions request, long timeoutMillis) {
    Future<HttpClientConnection> connected;
    if (url.isTls()) {
      connected =
          outbound.connect(
              proxy.bareHost(),
              timeoutMillis,
              address ->
                  client.connect(
                      new RequestOptions(request)
                          .setProxyOptions(tunnel(proxy, address.getHostAddress()))));
    } else {
      // Proxies allow tunnels only to port 443. A plain request names its whole URL instead.
      request.setURI("http://" + url.uri().getRawAuthority() + url.target());
      if (!proxy.authorization().isEmpty()) {
        request.putHeader("proxy-authorization", proxy.authorization().text());
      }
      connected = connect(proxy, request, timeoutMillis);
    }
    return connected.recover(
        e -> Future.failedFuture(isOfTarget(e) ? e : new ProxyException(unwrap(e))));
  }

  private static boolean isOfTarget(Throwable failure) {
    return unwrap(failure) instanceof SSLException;
  }

  private static Throwable unwrap(Throwable failure) {
    return failure.getCause() instanceof ProxyConnectException cause ? cause : failure;
  }

  static ProxyOptions tunnel(Url proxy, String host) {
    var options = new ProxyOptions().setHost(host).setPort(proxy.usedPort());
    if (!proxy.authorization().isEmpty()) {
      byte[] pair = Base64.getDecoder().decode(proxy.authorization().text().replace("Basic ", ""));
      String[] parts = new String(pair, StandardCharsets.UTF_8).split(":", 2);
      options.setUsername(parts[0]).setPassword(parts[1]);
    }
    return options;
  }
}
