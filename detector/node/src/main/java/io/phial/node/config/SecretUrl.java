package io.phial.node.config;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP URL that may hold a secret in its user, password, path, query or subdomain. Only {@link
 * #toString} may be printed. Immutable.
 *
 * @param url without the user and password
 * @param authorization the header that carries the user and password (RFC 7617), or empty
 */
public record SecretUrl(Url url, String authorization) {
  private static final Pattern USER = Pattern.compile("^(\\w+://)([^/?#:]*):?([^/?#]*)@");

  /**
   * Parses a URL, whose user and password may be percent-encoded.
   *
   * @throws IllegalArgumentException if it is malformed; the message may quote the secret
   */
  public static SecretUrl parse(String text) {
    Matcher user = USER.matcher(text);
    Url url = Url.parse(user.replaceFirst("$1"));
    ValueTypes.require(text.length() <= 2048 && url.isHttp());
    if (!user.reset().find()) {
      return new SecretUrl(url, "");
    }
    String encoded = (user.group(2) + ":" + user.group(3)).replace("+", "%2B");
    byte[] pair =
        URLDecoder.decode(encoded, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8);
    return new SecretUrl(url, "Basic " + Base64.getEncoder().encodeToString(pair));
  }

  /** Returns a numeric host as it is, and of a name only the last two labels. */
  public String maskedHost() {
    return url.host().replaceFirst("^.+(\\.[^.]+\\.[A-Za-z][^.]*\\.?)$", Secret.MASK + "$1");
  }

  /** Returns the URL with a mask for each part that may be secret. */
  @Override
  public String toString() {
    boolean hasPath = url.uri().getRawPath().length() > 1 || url.uri().getRawQuery() != null;
    return url.uri().getScheme()
        + (authorization.isEmpty() ? "://" : "://" + Secret.MASK + "@")
        + maskedHost()
        + (url.port() < 0 ? "" : ":" + url.port())
        + (hasPath ? "/" + Secret.MASK : "");
  }
}
