package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.phial.common.Secret;
import io.phial.node.config.ProbeTarget;
import io.phial.node.config.Url;
import io.phial.node.outbound.Outbound;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP probe. It loads a page as {@code curl -fL --compressed} does with cookies, each redirect
 * on a connection of its own. Confined to the call's event loop.
 */
final class HttpProbe {
  private static final int REDIRECTS_MAX = 50;

  /** What curl decodes. Netty leaves some of these as they are. */
  private static final Set<String> ENCODINGS =
      Set.of("", "identity", "none", "gzip", "deflate", "br", "zstd");

  private final ProbeTarget target;
  private final Dialer dialer;
  private final Outbound outbound;
  private final LongConsumer onCertificate;
  private final CookieJar cookies = new CookieJar();

  /** One character for each byte, as in the tail. */
  private final String wanted;

  /** The end of the body so far, in which the text could begin. */
  private final StringBuilder tail = new StringBuilder();

  private boolean hasText;
  private RequestUrl location;
  private int redirects;

  HttpProbe(ProbeTarget target, Dialer dialer, Outbound outbound, LongConsumer onCertificate) {
    this.target = target;
    this.dialer = dialer;
    this.outbound = outbound;
    this.onCertificate = onCertificate;
    this.wanted = new String(target.text().getBytes(UTF_8), ISO_8859_1);
    this.hasText = wanted.isEmpty();
    this.location = RequestUrl.of(target.url());
  }

  /** Succeeds if the last answer is as required. */
  Future<Void> load() {
    Url server = location.server();
    Url proxy = target.usesProxy() ? outbound.proxyFor(server) : null;
    var exchange =
        new HttpExchange(request(server.isTls() ? null : proxy), this::isWanted, this::search);
    if (!server.isTls()) {
      return connect(proxy).compose(exchange::overHttp1).compose(this::onAnswer);
    }
    return dialer
        .onLoop(outbound.trustManager())
        .map(trust -> new TlsHandshake(trust, server.bareHost(), onCertificate))
        .compose(tls -> connect(proxy).compose(channel -> overTls(channel, tls, exchange)))
        .compose(this::onAnswer);
  }

  private static Future<HttpResponse> overTls(
      Channel channel, TlsHandshake tls, HttpExchange exchange) {
    return tls.run(channel)
        .compose(isHttp2 -> isHttp2 ? exchange.overHttp2(channel) : exchange.overHttp1(channel));
  }

  /** Returns the words that a cause needs if another host is at fault. */
  String whereabouts() {
    return location.host().equalsIgnoreCase(target.url().host())
        ? ""
        : " (redirected to " + location.host() + ")";
  }

  private Future<Channel> connect(@Nullable Url proxy) {
    Url server = location.server();
    return proxy == null
        ? dialer.connect(server)
        : dialer
            .connectToProxy(proxy, server, target.timeout().toMillis())
            .compose(channel ->
                server.isTls() ? tunnel(channel, proxy) : Future.succeededFuture(channel));
  }

  private Future<Channel> tunnel(Channel channel, Url proxy) {
    String address = location.host() + ":" + location.server().usedPort();
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.CONNECT, address);
    authorize(request.headers().set("host", address), "proxy-authorization", proxy.authorization());
    return new HttpExchange(request, head -> false, body -> {})
        .overHttp1(channel)
        .map(answer -> {
          if (answer.status().code() / 100 != 2) {
            throw ProbeFailure.noAnswer("the proxy answered " + answer.status().code());
          }
          HttpExchange.removeFrom(channel);
          return channel;
        });
  }

  /** Proxies allow tunnels only to port 443. A plain request names its whole URL instead. */
  private FullHttpRequest request(@Nullable Url plainProxy) {
    String start = plainProxy == null ? "" : "http://" + location.authority();
    var request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.GET, start + location.path() + location.query());
    HttpHeaders headers =
        request
            .headers()
            .set("Host", location.authority())
            .set("User-Agent", "phial-probe")
            .set("Accept", "*/*")
            .set("Accept-Encoding", "deflate, gzip");
    authorize(headers, "Authorization", location.server().authorization());
    if (location.server().origin().equals(target.url().origin())) {
      target.secrets().headers().forEach((name, value) -> headers.set(name, value.text()));
    }
    if (plainProxy != null) {
      authorize(headers, "Proxy-Authorization", plainProxy.authorization());
    }
    List<String> pairs = new ArrayList<>(headers.getAll("Cookie"));
    pairs.addAll(cookies.pairsFor(location));
    if (!pairs.isEmpty()) {
      headers.set("Cookie", String.join("; ", pairs));
    }
    return request;
  }

  private static void authorize(HttpHeaders headers, String name, Secret value) {
    if (!value.isEmpty()) {
      headers.set(name, value.text());
    }
  }

  private boolean isWanted(HttpResponse answer) {
    return target.accepts(answer.status().code());
  }

  private void search(ByteBuf chunk) {
    hasText = hasText || tail.append(chunk.toString(ISO_8859_1)).indexOf(wanted) >= 0;
    tail.delete(0, Math.max(0, tail.length() - wanted.length()));
    tail.trimToSize();
  }

  private Future<Void> onAnswer(HttpResponse answer) {
    int status = answer.status().code();
    String next = answer.headers().get("location", "");
    if (isWanted(answer)) {
      String encodings = answer.headers().get("content-encoding", "").toLowerCase(Locale.ROOT);
      if (!ENCODINGS.containsAll(Arrays.asList(encodings.split("[, ]", -1)))) {
        return ProbeFailure.failWithBadAnswer("the answer has an unknown encoding");
      }
      return hasText
          ? Future.succeededFuture()
          : ProbeFailure.failWithBadAnswer("the answer lacks the required text");
    } else if (status / 100 != 3 || next.isEmpty()) {
      return ProbeFailure.failWithBadAnswer(
          "answered " + status + (target.status() == 0 ? "" : " instead of " + target.status()));
    } else if (++redirects > REDIRECTS_MAX) {
      return ProbeFailure.failWithBadAnswer("more than " + REDIRECTS_MAX + " redirects");
    }
    answer.headers().getAll("set-cookie").forEach(header -> cookies.accept(location, header));
    try {
      location = location.resolve(next);
    } catch (IllegalArgumentException e) {
      return ProbeFailure.failWithBadAnswer("redirected to an address that is not http or https");
    }
    return load();
  }
}
