package io.phial.node.config;

import io.phial.common.AddressCharacterException;
import io.phial.protocol.ClientIds;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A service that nodes probe because it sends no heartbeats. The syntax is {@code id url
 * [interval=5s] [timeout=1s] [expect=200] [proxy=true]}. The timeout defaults to one second or the
 * interval, whichever is shorter. Immutable.
 *
 * @param id the client id; each successful probe counts as its beat
 * @param kind the probe protocol
 * @param host a name or an address
 * @param port 1 to 65535
 * @param path of an HTTP request, or the service of a gRPC health check without a slash
 * @param expect the HTTP status of a success, 100 to 599
 * @param interval between two probes
 * @param timeout of one probe, at most the interval
 * @param usesProxy whether an HTTP probe goes through {@code outbound.http-proxy}
 */
public record ProbeTarget(
    String id,
    Kind kind,
    String host,
    int port,
    String path,
    int expect,
    Duration interval,
    Duration timeout,
    boolean usesProxy) {
  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(1);
  private static final Duration INTERVAL_MAX = Duration.ofHours(24);

  /** The probe protocol. */
  public enum Kind {
    /** Succeeds if the target accepts a connection and does not close it at once. */
    TCP,
    /** Succeeds if a GET returns the expected status, maybe after redirects on the same host. */
    HTTP,
    /** Succeeds if the health check returns SERVING. */
    GRPC
  }

  /**
   * Parses a target.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static ProbeTarget parse(String text) {
    String[] words = text.strip().split("\\s+", -1);
    if (words.length < 2 || !ClientIds.isValid(words[0])) {
      throw new IllegalArgumentException("target must be an id and a URL, was " + text);
    }
    Url url = Url.parse(words[1]);
    if (url.uri().getFragment() != null) {
      throw new AddressCharacterException(words[1], words[1].indexOf('#'));
    }
    Kind kind =
        Kind.valueOf(String.valueOf(url.uri().getScheme()).toUpperCase(java.util.Locale.ROOT));
    Duration interval = Duration.ofSeconds(5);
    @Nullable Duration timeout = null;
    int expect = 200;
    boolean usesProxy = false;
    for (int i = 2; i < words.length; i++) {
      int equals = words[i].indexOf('=');
      String value = words[i].substring(equals + 1);
      switch (equals < 0 ? "" : words[i].substring(0, equals)) {
        case "interval" -> interval = Durations.parse(value);
        case "timeout" -> timeout = Durations.parse(value);
        case "expect" -> expect = Integer.parseInt(value);
        case "proxy" -> usesProxy = ValueTypes.truth().parse(value);
        default -> throw new IllegalArgumentException("unknown parameter in target: " + words[i]);
      }
    }
    Duration limit = timeout == null ? shorter(interval, TIMEOUT_DEFAULT) : timeout;
    return new ProbeTarget(
        words[0],
        kind,
        url.host(),
        port(url, kind),
        path(url.uri(), kind),
        expect,
        interval,
        limit,
        usesProxy);
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /** Checks the bounds. */
  public ProbeTarget {
    if (interval.compareTo(INTERVAL_MIN) < 0
        || interval.compareTo(INTERVAL_MAX) > 0
        || timeout.isZero()
        || timeout.compareTo(interval) > 0
        || port < 1
        || port > 65_535
        || (usesProxy && kind != Kind.HTTP)
        || expect < 100
        || expect > 599) {
      throw new IllegalArgumentException("target " + id + " is out of bounds");
    }
  }

  /** Leaves out the path, which may hold a secret. */
  @Override
  public String toString() {
    return id;
  }

  private static int port(Url url, Kind kind) {
    return url.port() < 0 && kind == Kind.HTTP ? 80 : url.port();
  }

  private static String path(URI url, Kind kind) {
    String path = url.getRawPath();
    return switch (kind) {
      case TCP -> "";
      case GRPC -> path.startsWith("/") ? path.substring(1) : path;
      case HTTP -> {
        String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
        yield (path.isEmpty() ? "/" : path) + query;
      }
    };
  }
}
