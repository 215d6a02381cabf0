package io.phial.agent;

import io.phial.Endpoint;
import io.phial.common.AddressCharacterException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and ports of a node, or of all nodes behind a DNS name.
 *
 * @param host a name or a numeric address
 * @param tcpPort the port for beats
 * @param httpPort the HTTP API
 * @param tls whether both ports speak TLS
 */
record NodeAddress(String host, int tcpPort, int httpPort, boolean tls) {
  static final int TCP_PORT_DEFAULT = 7070;
  static final int HTTP_PORT_DEFAULT = 8080;
  private static final String TLS = "tls://";
  private static final int NODES_MAX = 64;
  private static final Pattern FORM =
      Pattern.compile("(\\[[0-9A-Fa-f:.]+]|[A-Za-z0-9._-]{1,253})(?::(\\d{1,5})(?::(\\d{1,5}))?)?");

  String api() {
    return (tls ? "https://" : "") + new Endpoint(host, httpPort);
  }

  String beats() {
    return (tls ? TLS : "") + new Endpoint(host, tcpPort);
  }

  /**
   * Parses a comma-separated list.
   *
   * @throws IllegalArgumentException if the list is malformed
   */
  static List<NodeAddress> parse(String text) {
    List<NodeAddress> found = new ArrayList<>();
    boolean tls = text.contains(TLS);
    for (String part : text.split(",", -1)) {
      String address = part.strip().replaceFirst("^" + TLS, "");
      AddressCharacterException.checkHost(address);
      Matcher form = FORM.matcher(address);
      // TLS ports have no defaults, and a failover must not drop the encryption.
      if (!form.matches() || (tls && (form.group(3) == null || !part.contains(TLS)))) {
        throw new IllegalArgumentException("malformed node address");
      }
      String host = form.group(1);
      found.add(
          new NodeAddress(
              host.startsWith("[") ? host.substring(1, host.length() - 1) : host,
              port(form.group(2), TCP_PORT_DEFAULT),
              port(form.group(3), HTTP_PORT_DEFAULT),
              tls));
    }
    if (found.size() > NODES_MAX) {
      throw new IllegalArgumentException("too many nodes");
    }
    return List.copyOf(found);
  }

  private static int port(@org.jspecify.annotations.Nullable String text, int whenAbsent) {
    int port = text == null ? whenAbsent : Integer.parseInt(text);
    if (port < 1 || port > 65535) {
      throw new IllegalArgumentException("port out of bounds");
    }
    return port;
  }
}
