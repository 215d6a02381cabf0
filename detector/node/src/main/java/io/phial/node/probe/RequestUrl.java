package io.phial.node.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.node.config.Url;
import java.net.IDN;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a probe's request. {@link java.net.URI} refuses much that servers put into a redirect,
 * and resolves a lone query wrongly, so this follows RFC 3986, section 5.2, itself.
 *
 * @param server provides the scheme, the host, the port and a user
 * @param query with its question mark, or empty. It may hold a secret.
 */
record RequestUrl(Url server, String path, String query) {
  private static final Pattern REFERENCE =
      Pattern.compile("(?s)(?:([A-Za-z][\\w+.-]*):)?(?://([^/?#]*))?([^?#]*)(\\?[^#]*)?.*");
  private static final Pattern UNPRINTABLE = Pattern.compile("[^!-~]");

  static RequestUrl of(Url url) {
    String[] parts = encoded(new String(url.target().getBytes(UTF_8), ISO_8859_1)).split("\\?", 2);
    return new RequestUrl(url, withoutDots(parts[0]), parts.length == 1 ? "" : "?" + parts[1]);
  }

  /**
   * Returns where a redirect leads.
   *
   * @param header with one character for each byte
   * @throws IllegalArgumentException unless that is an http or https URL
   */
  RequestUrl resolve(String header) {
    Matcher parts = REFERENCE.matcher(header);
    if (!parts.matches() || (parts.group(1) != null && parts.group(2) == null)) {
      throw new IllegalArgumentException("no host");
    }
    String to = encoded(parts.group(3));
    String newQuery = encoded(Objects.requireNonNullElse(parts.group(4), ""));
    if (parts.group(2) != null) {
      String scheme = Objects.requireNonNullElse(parts.group(1), server.uri().getScheme());
      String authority = IDN.toASCII(new String(parts.group(2).getBytes(ISO_8859_1), UTF_8));
      Url other =
          Url.parseWithUser(
              scheme.toLowerCase(Locale.ROOT) + "://" + authority.replaceFirst(":$", ""));
      return new RequestUrl(other, withoutDots(to.isEmpty() ? "/" : to), newQuery);
    } else if (to.isEmpty()) {
      return new RequestUrl(server, path, newQuery.isEmpty() ? query : newQuery);
    }
    return new RequestUrl(
        server, withoutDots(to.startsWith("/") ? to : directory() + to), newQuery);
  }

  /** Returns the path up to its last slash. */
  String directory() {
    return path.substring(0, path.lastIndexOf('/') + 1);
  }

  /** Returns the host in lower case. */
  String host() {
    return server.host().toLowerCase(Locale.ROOT);
  }

  /** Returns the host, and the port unless it is the default. */
  String authority() {
    return server.host()
        + (server.usedPort() == (server.isTls() ? 443 : 80) ? "" : ":" + server.port());
  }

  private static String encoded(String text) {
    return UNPRINTABLE
        .matcher(text)
        .replaceAll(
            one -> "%" + HexFormat.of().withUpperCase().toHexDigits((byte) one.group().charAt(0)));
  }

  private static String withoutDots(String path) {
    Deque<String> kept = new ArrayDeque<>();
    for (String segment : path.replaceFirst("/\\.\\.?$", "$0/").substring(1).split("/", -1)) {
      if (segment.equals("..")) {
        kept.pollLast();
      } else if (!segment.equals(".")) {
        kept.add(segment);
      }
    }
    return "/" + String.join("/", kept);
  }

  @Override
  public String toString() {
    return server.toString();
  }
}
