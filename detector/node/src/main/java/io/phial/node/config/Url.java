package io.phial.node.config;

import io.phial.common.AddressCharacterException;
import io.phial.common.Secret;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL with a host. {@link #toString} masks its user, path, query and subdomain, because any of
 * them may be a secret. Unlike {@link URI#getHost}, it accepts underscores in host names, which
 * Docker Compose uses. Immutable.
 *
 * @param uri provides the scheme, path and query; never print it
 * @param host a name or a numeric address; IPv6 in brackets
 * @param port 1 to 65535, or -1 if absent
 * @param authorization the header that carries the user and password (RFC 7617), or empty
 */
public record Url(URI uri, String host, int port, Secret authorization) {
  static final String ALERTMANAGER_PATH = "/api/v2/alerts";

  private static final Pattern AUTHORITY = Pattern.compile("(\\[.+]|[^:]+)(?::(\\d{1,5}))?");
  private static final Pattern USER = Pattern.compile("^(\\w+://)([^/?#:]*):?([^/?#]*)@");

  /**
   * Parses a URL that has no user, without resolving its host.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static Url parse(String text) {
    URI uri;
    try {
      uri = new URI(text);
    } catch (URISyntaxException e) {
      // For a wrong character in the host, some JDKs report where the host begins.
      AddressCharacterException.checkHost(
          text.replaceFirst("^[^/]*//", "").replaceFirst("[/?#].*", ""));
      throw e.getIndex() >= 0 && e.getIndex() < text.length()
          ? new AddressCharacterException(text, e.getIndex())
          : new IllegalArgumentException(e.getReason());
    }
    String authority = Objects.requireNonNullElse(uri.getRawAuthority(), "");
    AddressCharacterException.checkHost(authority);
    Matcher parts = AUTHORITY.matcher(authority);
    if (!parts.matches()) {
      throw new IllegalArgumentException("URL must have a host");
    }
    String port = parts.group(2);
    int checked = ValueTypes.endpoint(port == null ? authority + ":1" : authority, 1).port();
    return new Url(uri, parts.group(1), port == null ? -1 : checked, Secret.of(""));
  }

  /** Parses an HTTP URL, which may have a percent-encoded user and password. */
  public static Url parseWithUser(String text) {
    Matcher user = USER.matcher(text);
    Url url = parse(user.replaceFirst("$1"));
    ValueTypes.require(text.length() <= 2048 && url.isHttp());
    if (!user.reset().find()) {
      return url;
    }
    String encoded = (user.group(2) + ":" + user.group(3)).replace("+", "%2B");
    return url.withUser(URLDecoder.decode(encoded, StandardCharsets.UTF_8));
  }

  /** Says which character an address must not have, but nothing else about it. May be empty. */
  static String hintWithoutSecret(IllegalArgumentException refusal) {
    return AddressCharacterException.hint(refusal)
        .replaceFirst("(?s)( at position |, was |: \").*", "");
  }

  Url withUser(String userAndPassword) {
    return new Url(uri, host, port, basic(userAndPassword));
  }

  static Secret basic(String userAndPassword) {
    byte[] pair = userAndPassword.getBytes(StandardCharsets.UTF_8);
    return Secret.of("Basic " + Base64.getEncoder().encodeToString(pair));
  }

  /** Returns the scheme, the host and the port. Two URLs of one server have the same (RFC 6454). */
  public String origin() {
    return uri.getScheme() + "://" + host.toLowerCase(Locale.ROOT) + ":" + usedPort();
  }

  /** Returns whether the scheme is http or https. */
  public boolean isHttp() {
    return "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
  }

  /** Returns whether the scheme is https or grpcs. */
  public boolean isTls() {
    return "https".equals(uri.getScheme()) || "grpcs".equals(uri.getScheme());
  }

  /** Returns the host without the brackets of IPv6. */
  public String bareHost() {
    return host.replaceAll("[\\[\\]]", "");
  }

  /** Returns the port of an HTTP URL, also if it is the default. */
  public int usedPort() {
    return port > 0 ? port : isTls() ? 443 : 80;
  }

  /** Returns the path and the query, as a request names them. */
  public String target() {
    return (uri.getRawPath().isEmpty() ? "/" : uri.getRawPath())
        + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
  }

  /** Returns the decoded parameters of the query. Of two with one name, the first counts. */
  public Map<String, String> parameters() {
    Map<String, String> all = new HashMap<>();
    for (String pair : Objects.requireNonNullElse(uri.getRawQuery(), "").split("&", -1)) {
      String[] parts = pair.split("=", 2);
      all.putIfAbsent(
          parts[0], parts.length < 2 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
    }
    return all;
  }

  /** Returns a numeric host as it is, and of a name only the last two labels. */
  public String maskedHost() {
    return host.replaceFirst("^.+(\\.[^.]+\\.[A-Za-z][^.]*\\.?)$", Secret.MASK + "$1");
  }

  @Override
  public String toString() {
    boolean isPublic =
        uri.getRawQuery() == null && uri.getRawPath().matches("/?|" + ALERTMANAGER_PATH);
    return uri.getScheme()
        + (authorization.isEmpty() ? "://" : "://" + authorization + "@")
        + maskedHost()
        + (port < 0 ? "" : ":" + port)
        + (isPublic ? "" : "/" + Secret.MASK);
  }
}
