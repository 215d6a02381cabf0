package io.phial.client.access;

import io.phial.Endpoint;
import io.phial.common.Secret;
import java.util.List;

/**
 * The configured nodes. All or none use TLS, so a failover never drops the encryption.
 *
 * @param endpoints their hosts and ports
 * @param tls whether the ports speak TLS
 */
public record NodeList(List<Endpoint> endpoints, boolean tls) {
  /** No nodes. */
  public static final NodeList EMPTY = new NodeList(List.of(), false);

  /** Copies the list. */
  public NodeList {
    endpoints = List.copyOf(endpoints);
  }

  /** Reads ports for beats, given as {@code host:port} or {@code tls://host:port}. */
  public static NodeList ofBeatPorts(List<String> nodes) {
    return parse(nodes, "tls://");
  }

  /** Reads HTTP APIs, given as {@code host:port} with an optional http or https scheme. */
  public static NodeList ofApis(List<String> nodes) {
    return parse(
        nodes.stream()
            .map(node -> node.replaceAll("^http://|/$", ""))
            .map(node -> node.matches("https://[^:/]+") ? node + ":443" : node)
            .toList(),
        "https://");
  }

  private static NodeList parse(List<String> nodes, String scheme) {
    boolean tls = nodes.stream().anyMatch(node -> node.startsWith(scheme));
    return new NodeList(nodes.stream().map(node -> endpoint(node, scheme, tls)).toList(), tls);
  }

  private static Endpoint endpoint(String node, String scheme, boolean tls) {
    if (tls && !node.startsWith(scheme)) {
      throw new IllegalArgumentException(
          "nodes must all start with " + scheme + " if one does, was " + Secret.quote(node));
    }
    String address = tls ? node.substring(scheme.length()) : node;
    if (address.contains("/")) {
      throw new IllegalArgumentException(
          "nodes must be host:port or " + scheme + "host:port, was " + Secret.quote(node));
    }
    return Endpoint.parse(address);
  }
}
