package io.phial.node.probe;

import io.netty.handler.codec.http.cookie.ClientCookieDecoder;
import io.netty.handler.codec.http.cookie.ClientCookieEncoder;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.util.NetUtil;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** The cookies of one call, for its redirects (RFC 6265, section 5). Not thread-safe. */
final class CookieJar {
  private static final int COUNT_MAX = 50;
  private static final int CHARS_MAX = 4_096;

  /** A domain that begins with a dot includes its subdomains. */
  private record Key(String domain, String path, String name) {
    boolean hasHost(String host) {
      return domain.startsWith(".") ? ("." + host).endsWith(domain) : host.equals(domain);
    }

    boolean hasPath(String other) {
      return (other + "/").startsWith(path.endsWith("/") ? path : path + "/");
    }
  }

  private final Map<Key, Cookie> jar = new LinkedHashMap<>();

  /** Takes a {@code Set-Cookie} header. */
  void accept(RequestUrl from, String header) {
    Cookie cookie = header.length() > CHARS_MAX ? null : ClientCookieDecoder.LAX.decode(header);
    if (cookie == null) {
      return;
    }
    String domain = Objects.requireNonNullElse(cookie.domain(), "").replaceFirst("^\\.", "");
    boolean isHostOnly = !domain.contains(".") || NetUtil.isValidIpV4Address(from.host());
    String path = Objects.requireNonNullElse(cookie.path(), "");
    var key =
        new Key(
            isHostOnly ? from.host() : "." + domain.toLowerCase(Locale.ROOT),
            path.startsWith("/") ? path : from.directory(),
            cookie.name());
    if (key.hasHost(from.host())) {
      jar.remove(key);
      boolean hasExpired = cookie.maxAge() <= 0 && cookie.maxAge() != Cookie.UNDEFINED_MAX_AGE;
      if (!hasExpired && jar.size() < COUNT_MAX) {
        jar.put(key, cookie);
      }
    }
  }

  /** Returns the pairs that a request sends. */
  List<String> pairsFor(RequestUrl to) {
    return jar.entrySet().stream()
        .filter(one -> one.getKey().hasHost(to.host()) && one.getKey().hasPath(to.path()))
        .filter(one -> to.server().isTls() || !one.getValue().isSecure())
        .map(one -> ClientCookieEncoder.LAX.encode(one.getValue()))
        .toList();
  }
}
