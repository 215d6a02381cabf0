package io.phial;

import static io.phial.common.Bounds.check;

import io.phial.common.AddressCharacterException;

/**
 * A host and a port. Immutable; never resolved, so creating one cannot block.
 *
 * @param host a name, or an IPv4 or IPv6 literal; nodes exchange only literals
 * @param port 1 to 65535
 */
public record Endpoint(String host, int port) {
  /** Checks the port and that the host is given. */
  public Endpoint {
    if (host.isEmpty()) {
      throw new IllegalArgumentException("host must not be empty");
    }
    check(port >= 1 && port <= 65535, "port", "1 to 65535", port);
  }

  /**
   * Reads {@code host:port} or {@code [v6]:port}.
   *
   * @throws IllegalArgumentException when the text has another form
   */
  public static Endpoint parse(String text) {
    AddressCharacterException.checkHost(text);
    int colon = text.lastIndexOf(':');
    check(colon >= 1, "endpoint", "host:port", text);
    String host = text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    try {
      return new Endpoint(host, Integer.parseInt(text.substring(colon + 1)));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("port must be a number, was " + text, e);
    }
  }

  @Override
  public String toString() {
    return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
  }
}
