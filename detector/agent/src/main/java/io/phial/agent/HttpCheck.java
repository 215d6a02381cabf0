package io.phial.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.Endpoint;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpMessage;
import org.apache.hc.core5.http.MalformedChunkCodingException;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.NoHttpResponseException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultContentLengthStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.jspecify.annotations.Nullable;

/**
 * Calls a program as the kubelet's HTTP probe does (Kubernetes, {@code pkg/probe/http}, with Go's
 * {@code net/http}). Each request has a connection of its own, without a proxy, and accepts any
 * certificate. The last answer needs a status of 200 to 399, and its whole body or the first 10 KiB
 * must arrive before the deadline. A redirect to another host is such an answer.
 */
final class HttpCheck {
  private static final int BODY_BYTES_MAX = 10 << 10;
  private static final int REQUESTS_MAX = 10;
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  /** What Go and curl accept in a URL, and {@link URI} does not. */
  private static final Pattern NOT_IN_URI =
      Pattern.compile("[^!-~]|[\"<>\\\\^`{|}]|%(?!\\p{XDigit}{2})");

  // Every check allocates the buffers anew.
  private static final Http1Config LIMITS =
      Http1Config.custom()
          .setBufferSize(1_024)
          .setMaxHeaderCount(2_000)
          .setMaxLineLength(0)
          .build();

  private final HttpRequestExecutor client = new HttpRequestExecutor();
  private final PodProbe probe;
  private final String name;
  private final String target;
  private final URI first;

  /** {@code location} is null unless the answer is a redirect that the check follows. */
  private record Answer(int status, @Nullable URI location, boolean isRelative) {}

  HttpCheck(int port, String path, PodProbe probe) {
    this.probe = probe;
    this.name = "port " + port;
    this.target = path.replaceFirst("#.*", "");
    // This is only the base of redirects, so brackets in the path need not survive.
    this.first =
        URI.create(
            (probe.isTls() ? "https://" : "http://")
                + new Endpoint(probe.calledHost(), port)
                + escaped(target).replace("[", "%5B").replace("]", "%5D"));
  }

  /**
   * Runs the check.
   *
   * @throws ConnectException if nothing listens on the port
   * @throws IOException if the deadline passes, or the connection breaks
   */
  WatchResult run(long deadlineNanos) throws IOException {
    try {
      return follow(get(first, target, true, deadlineNanos), deadlineNanos);
    } catch (HttpException e) {
      return WatchResult.silent(name + " did not send an HTTP response");
    } catch (NoHttpResponseException e) {
      return WatchResult.silent(name + " closes the connection without an answer");
    } catch (ConnectionClosedException | MalformedChunkCodingException e) {
      return WatchResult.silent(name + " does not finish its answer");
    } catch (MessageConstraintException e) {
      return WatchResult.silent(name + " sends too many headers");
    } catch (SSLException e) {
      return WatchResult.silent("TLS fails on " + name);
    } catch (IllegalArgumentException e) {
      return badRedirect();
    }
  }

  private WatchResult follow(Answer firstAnswer, long deadlineNanos)
      throws IOException, HttpException {
    Answer answer = firstAnswer;
    boolean keepsHost = true;
    for (int requests = 1; answer.location() != null; requests++) {
      if (requests == REQUESTS_MAX) {
        return WatchResult.silent(name + " redirects " + REQUESTS_MAX + " times in a row");
      }
      URI to = answer.location();
      if (!String.valueOf(to.getScheme()).matches("(?i)https?")) {
        return badRedirect();
      }
      keepsHost &= answer.isRelative();
      String path = to.getRawPath().isEmpty() ? "/" : to.getRawPath();
      String query = to.getRawQuery() == null ? "" : "?" + to.getRawQuery();
      try {
        answer = get(to, path + query, keepsHost, deadlineNanos);
      } catch (ConnectException | SSLException e) {
        return badRedirect();
      }
    }
    String detail = name + " answers " + answer.status();
    return answer.status() < 400 ? WatchResult.alive(detail, 0) : WatchResult.silent(detail);
  }

  private WatchResult badRedirect() {
    return WatchResult.silent(name + " redirects to an address that does not work");
  }

  private Answer get(URI url, String pathAndQuery, boolean keepsHost, long deadlineNanos)
      throws IOException, HttpException {
    boolean isTls = url.getScheme().equalsIgnoreCase("https");
    int port = url.getPort() >= 0 ? url.getPort() : isTls ? 443 : 80;
    // Closing the library's connection or body instead would read an endless body to its end.
    try (Socket plain = CheckSocket.open(hostOf(url), port, deadlineNanos);
        Socket socket = isTls ? TrustAllManager.secure(plain, hostOf(url)) : plain) {
      var connection =
          new DefaultBHttpClientConnection(
              LIMITS, null, UTF_8.newEncoder(), HttpCheck::length, null, null, null);
      connection.bind(socket);
      ClassicHttpResponse response =
          client.execute(request(url, pathAndQuery, keepsHost), connection, new HttpCoreContext());
      Answer answer = answer(url, response);
      if (answer.location() == null && answer.status() < 400 && response.getEntity() != null) {
        response.getEntity().getContent().readNBytes(BODY_BYTES_MAX);
      }
      return answer;
    }
  }

  /** Go and curl accept a length that is repeated, as by a program and its proxy. */
  private static long length(HttpMessage message) throws HttpException {
    List<Header> lengths = List.of(message.getHeaders("Content-Length"));
    if (lengths.size() > 1 && lengths.stream().map(Header::getValue).distinct().count() == 1) {
      message.removeHeaders("Content-Length");
      message.addHeader(lengths.getFirst());
    }
    return DefaultContentLengthStrategy.INSTANCE.determineLength(message);
  }

  /** The probe's own Host header outlasts only relative redirects. */
  private ClassicHttpRequest request(URI url, String pathAndQuery, boolean keepsHost) {
    var request = new BasicClassicHttpRequest("GET", null, null, pathAndQuery);
    request.addHeader("Host", url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort()));
    for (String line : probe.headers()) {
      String[] parts = line.split(":", 2);
      String value = parts.length == 2 ? parts[1].strip() : "";
      switch (parts[0].toLowerCase(Locale.ROOT)) {
        case "host" -> {
          if (keepsHost && !value.isEmpty()) {
            request.setHeader("Host", value);
          }
        }
        case "", "content-length", "transfer-encoding" -> {}
        default -> request.addHeader(parts[0], value);
      }
    }
    addUsual(request, "User-Agent", probe.host().isEmpty() ? "phial-agent" : "kube-probe/phial");
    addUsual(request, "Accept", "*/*");
    addUsual(request, "Connection", "close");
    return request;
  }

  /** A probe removes a usual header by giving it an empty value. */
  private static void addUsual(ClassicHttpRequest request, String header, String value) {
    Header given = request.getFirstHeader(header);
    if (given == null) {
      request.addHeader(header, value);
    } else if (given.getValue().isEmpty()) {
      request.removeHeaders(header);
    }
  }

  private Answer answer(URI from, ClassicHttpResponse response) {
    int status = response.getCode();
    Header header = response.getFirstHeader("Location");
    if (!REDIRECTS.contains(status) || header == null || header.getValue().isEmpty()) {
      return new Answer(status, null, false);
    }
    // URI.resolve would drop the last segment before a lone query.
    String start = header.getValue().startsWith("?") ? from.getRawPath() : "";
    URI given = URI.create(start + escaped(header.getValue().replaceFirst("#.*", "")));
    URI to = from.resolve(given);
    boolean isSameHost =
        probe.host().isEmpty() ? LOOPBACK.contains(hostOf(to)) : hostOf(first).equals(hostOf(to));
    return new Answer(status, isSameHost ? to : null, !given.isAbsolute());
  }

  private static String hostOf(URI url) {
    return Objects.requireNonNullElse(url.getHost(), "").toLowerCase(Locale.ROOT);
  }

  /** A header has one character for each byte. */
  private static String escaped(String url) {
    return NOT_IN_URI
        .matcher(url)
        .replaceAll(found ->
            "%" + HexFormat.of().withUpperCase().toHexDigits((byte) found.group().charAt(0)));
  }
}
