package io.phial.client.access;

import io.phial.Endpoint;
import io.phial.common.Bounds;
import io.phial.common.Secret;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The configured nodes. All or none use TLS, so a failover never drops the encryption.
 *
 * @param endpoints their hosts and ports
 * @param tls whether the ports speak TLS
 * @param path what comes before each path of an API behind a reverse proxy; empty or with a slash
 *     first
 */
public record NodeList(List<Endpoint> endpoints, boolean tls, String path) {
  /** No nodes. */
  public static final NodeList EMPTY = new NodeList(List.of(), false);

  private static final Pattern API = Pattern.compile("(?:(https?)://)?([^/]*)((?:/[\\w.~%-]+)*)/*");

  /** Creates a list without a path. */
  public NodeList(List<Endpoint> endpoints, boolean tls) {
    this(endpoints, tls, "");
  }

  /** Copies the list. */
  public NodeList {
    endpoints = List.copyOf(endpoints);
  }

  /** Reads ports for beats, given as {@code host:port} or {@code tls://host:port}. */
  public static NodeList ofBeatPorts(List<String> nodes) {
    return parse(nodes, "tls://");
  }

  /** Returns whether an address names an HTTP API by its URL. */
  public static boolean isUrl(String node) {
    return node.startsWith("http://") || node.startsWith("https://");
  }

  /** Reads HTTP APIs, given as {@code host:port} or as URLs that all have the same path. */
  public static NodeList ofApis(List<String> nodes) {
    List<String> addresses = new ArrayList<>();
    Set<String> paths = new HashSet<>();
    for (String node : nodes) {
      Matcher parts = API.matcher(node);
      if (!parts.matches()) {
        throw new IllegalArgumentException(
            "nodes must be host:port or a URL such as https://host/phial, was "
                + Secret.quote(node));
      }
      boolean isTls = "https".equals(parts.group(1));
      boolean hasPort = parts.group(1) == null || parts.group(2).matches(".*:[^\\]]*");
      addresses.add(
          (isTls ? "https://" : "") + parts.group(2) + (hasPort ? "" : isTls ? ":443" : ":80"));
      paths.add(parts.group(3));
    }
    Bounds.check(paths.size() <= 1, "nodes", "URLs with the same path", paths.size() + " paths");
    NodeList bare = parse(addresses, "https://");
    return new NodeList(bare.endpoints, bare.tls, String.join("", paths));
  }

  /** Returns a list of one of these nodes. */
  public NodeList only(int index) {
    return new NodeList(List.of(endpoints.get(index)), tls, path);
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
