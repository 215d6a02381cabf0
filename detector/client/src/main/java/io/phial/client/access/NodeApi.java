package io.phial.client.access;

import io.phial.Endpoint;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The HTTP API at one address of a configured node. Blocking and thread-safe. */
public final class NodeApi {
  private static final int CONNECT_MILLIS = 1_000;

  private final Endpoint name;
  private final InetAddress address;
  private final NodeList nodes;
  private final Credentials credentials;
  private @Nullable FixedAddressSockets sockets;

  private NodeApi(Endpoint name, InetAddress address, NodeList nodes, Credentials credentials) {
    this.name = name;
    this.address = address;
    this.nodes = nodes;
    this.credentials = credentials;
  }

  /** Returns all addresses of the names that resolve, in random order. */
  public static List<NodeApi> resolve(NodeList nodes, Credentials credentials) {
    Map<String, NodeApi> found = new HashMap<>();
    for (Endpoint node : nodes.endpoints()) {
      try {
        for (InetAddress address : InetAddress.getAllByName(node.host())) {
          NodeApi api = new NodeApi(node, address, nodes, credentials);
          found.putIfAbsent(api.address(), api);
        }
      } catch (UnknownHostException e) {
        // The other names may resolve.
      }
    }
    List<NodeApi> shuffled = new ArrayList<>(found.values());
    Collections.shuffle(shuffled);
    return shuffled;
  }

  /** Returns the IP address and port. */
  public String address() {
    return new Endpoint(address.getHostAddress(), name.port()).toString();
  }

  /** Prepares a request with the current token. It uses no proxy and follows no redirect. */
  public HttpURLConnection request(String path, int readMillis) throws IOException {
    URI uri =
        URI.create((nodes.tls() ? "https://" + name : "http://" + address()) + nodes.path() + path);
    var request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    request.setConnectTimeout(CONNECT_MILLIS);
    request.setReadTimeout(readMillis);
    request.setInstanceFollowRedirects(false);
    request.setRequestProperty("Accept", "*/*");
    if (credentials.hasToken()) {
      request.setRequestProperty("Authorization", "Bearer " + credentials.token());
    }
    if (nodes.tls()) {
      sockets(credentials.tlsContext()).serve(request);
    } else {
      credentials.warnIfExposed(address);
    }
    return request;
  }

  // The JDK reuses a connection only with the same factory.
  private synchronized FixedAddressSockets sockets(SSLContext context) {
    if (sockets == null || !sockets.uses(context)) {
      sockets = new FixedAddressSockets(context, new InetSocketAddress(address, name.port()));
    }
    return sockets;
  }

  /** Percent-encodes a segment of a path, or a value of a query. */
  public static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
