package io.phial.node.auth;

import io.netty.util.NetUtil;
import io.phial.protocol.ClientIds;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Keeps foreign web pages from using a visitor's network access or client certificate. Browsers
 * name the page in {@code Origin}. After DNS rebinding, only {@code Host} shows it. Thread-safe.
 */
public final class OriginPolicy {
  private static final int REMEMBERED_MAX = 64;
  private static final List<String> PROXY_HEADERS =
      List.of("forwarded", "via", "x-forwarded-for", "x-forwarded-proto", "x-real-ip");
  private static final Pattern SCHEME_OR_PORT = Pattern.compile("^https?://|:[0-9]*$");
  private static final Pattern LOOPBACK =
      Pattern.compile("//(127\\.0\\.0\\.1|\\[::1]|\\[0:0:0:0:0:0:0:1]):");

  private final boolean isOnLoopback;
  private final List<String> origins;
  private final List<String> hosts;
  private final Supplier<List<String>> nodeUrls;

  /** The last Host header that named loopback, so that each beat need not parse it. */
  private volatile String loopbackHeader = "localhost";

  /** Members whose page has read from here. A page may stay open after gossip forgets its node. */
  private final ArrayDeque<String> remembered = new ArrayDeque<>();

  /**
   * Creates the policy of one server.
   *
   * @param bind the numeric address that it listens on
   * @param origins the value of {@code http.cors-origins}
   * @param nodeUrls the origins of the cluster's own pages; must not block
   */
  public OriginPolicy(String bind, List<String> origins, Supplier<List<String>> nodeUrls) {
    this.isOnLoopback = isLoopback(bind);
    this.origins = origins;
    this.hosts = origins.stream().map(OriginPolicy::hostOf).toList();
    this.nodeUrls = nodeUrls;
  }

  /** True for {@code localhost} and numeric loopback addresses. Resolves no name. */
  public static boolean isLoopback(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address == null ? host.equals("localhost") : address.isLoopbackAddress();
  }

  /** True if a request comes from this machine, with no sign of a proxy. Hosts are numeric. */
  public static boolean isLocal(
      String peer, String own, Function<String, @Nullable String> headers) {
    return (isLoopback(peer) || peer.equals(own))
        && PROXY_HEADERS.stream().allMatch(name -> headers.apply(name) == null);
  }

  /**
   * Returns why the request must be answered with 403, or null if it may go on.
   *
   * @param isHarmless true if a foreign page gains nothing from the visitor: the request is a read
   *     without a client certificate, or carries a token that the node will check
   */
  public @Nullable String refusal(HttpServerRequest request, boolean isHarmless) {
    return refusal(request::getHeader, request.sslSession(), isHarmless);
  }

  /** The same check for a request that Vert.x did not parse. The session is null without TLS. */
  public @Nullable String refusal(
      Function<String, @Nullable String> headers, @Nullable SSLSession tls, boolean isHarmless) {
    String host = headers.apply("host");
    // With TLS, the browser has checked the name against the node's certificate.
    if (isOnLoopback && tls == null && host != null && !isOwn(host)) {
      return "Host must be localhost, a loopback address or a host in http.cors-origins, was "
          + ClientIds.printable(host);
    }
    String origin = headers.apply("origin");
    if (origin == null) {
      return null;
    }
    boolean usesCertificate = !isHarmless && hasCertificate(tls);
    boolean isAllowed =
        (isHarmless && !isOnLoopback)
            || origin.equalsIgnoreCase((tls != null ? "https://" : "http://") + host)
            // A proxy may have changed the scheme or the host. Pages cannot set this header.
            || "same-origin".equals(headers.apply("sec-fetch-site"))
            || origins.contains(origin)
            // Anybody on the network can forge a member's unencrypted page.
            || (isNamed(origin) && (!usesCertificate || origin.startsWith("https:")))
            || (origins.contains("*") && !usesCertificate);
    return isAllowed
        ? null
        : "Origin must be listed in http.cors-origins, was " + ClientIds.printable(origin);
  }

  /** True if the origin is listed by name or belongs to a member of the cluster. */
  public synchronized boolean isNamed(String origin) {
    if (origins.contains(origin) || remembered.contains(origin)) {
      return true;
    }
    // Browsers omit the default port.
    List<String> spellings =
        List.of(origin, origin + (origin.startsWith("https:") ? ":443" : ":80"));
    for (String url : nodeUrls.get()) {
      if (spellings.contains(url)
          || spellings.contains(LOOPBACK.matcher(url).replaceFirst("//localhost:"))) {
        if (remembered.size() == REMEMBERED_MAX) {
          remembered.remove();
        }
        remembered.add(origin);
        return true;
      }
    }
    return false;
  }

  private boolean isOwn(String header) {
    if (header.equals(loopbackHeader)) {
      return true;
    }
    String host = hostOf(header);
    if (isLoopback(host)) {
      loopbackHeader = header;
      return true;
    }
    // Other nodes forward beats to the advertised address.
    return hosts.contains(host)
        || nodeUrls.get().stream().map(OriginPolicy::hostOf).anyMatch(host::equals);
  }

  private static String hostOf(String address) {
    return SCHEME_OR_PORT.matcher(address.toLowerCase(Locale.ROOT)).replaceAll("");
  }

  /** True if the peer presented a client certificate. */
  public static boolean hasCertificate(@Nullable SSLSession tls) {
    try {
      return tls != null && tls.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }
}
