package io.phial.node.config;

import io.phial.core.wire.AddressCharacterException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL with a host and no credentials. Unlike {@link URI#getHost}, it accepts underscores in host
 * names, which Docker Compose uses. Immutable.
 *
 * @param uri provides the scheme, path and query
 * @param host a name or a numeric address; IPv6 in brackets
 * @param port 1 to 65535, or -1 if absent
 */
public record Url(URI uri, String host, int port) {
  private static final Pattern AUTHORITY = Pattern.compile("(\\[.+]|[^:]+)(?::(\\d{1,5}))?");

  /**
   * Parses a URL without resolving its host.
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
          : new IllegalArgumentException(e);
    }
    String authority = Objects.requireNonNullElse(uri.getRawAuthority(), "");
    AddressCharacterException.checkHost(authority);
    Matcher parts = AUTHORITY.matcher(authority);
    if (!parts.matches()) {
      throw new IllegalArgumentException("URL must have a host, was " + text);
    }
    String port = parts.group(2);
    int checked = ValueTypes.endpoint(port == null ? authority + ":1" : authority, 1).port();
    return new Url(uri, parts.group(1), port == null ? -1 : checked);
  }

  /** Returns whether the scheme is http or https. */
  public boolean isHttp() {
    return "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
  }
}
