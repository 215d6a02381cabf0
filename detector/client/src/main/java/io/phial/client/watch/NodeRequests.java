package io.phial.client.watch;

import io.phial.core.registry.Verdict;
import io.phial.core.wire.Endpoint;
import java.io.BufferedInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes all of a watcher's HTTP requests. Stays with a node while it answers. After a failure it
 * resolves the names again and tries their addresses in random order. Blocking and thread-safe.
 */
final class NodeRequests {
  private static final int CONNECT_MILLIS = 1_000;

  /** A node waits one second for its peers before it answers with a partial list. */
  private static final int READ_MILLIS = 2_500;

  private static final int TRIES_MAX = 8;

  private final List<Endpoint> nodes;
  private volatile String preferred = "";

  /** A request to one address. */
  @FunctionalInterface
  interface Request<T> {
    T send(String node) throws IOException;
  }

  /** An open response. A read fails after {@value #READ_MILLIS} ms of silence. */
  record Response(HttpURLConnection connection, InputStream body, String node)
      implements AutoCloseable {
    @Override
    public void close() {
      connection.disconnect();
    }
  }

  NodeRequests(List<Endpoint> nodes) {
    this.nodes = nodes;
  }

  /** Lists a group. If it is too large, its ALIVE clients take priority. */
  NodeJson.Listing list(String prefix, int clientsMax) throws IOException {
    String path = "/v1/clients?limit=" + clientsMax + "&prefix=" + encoded(prefix);
    return atAnyNode(
        node -> {
          NodeJson.Listing some = page(node, path, clientsMax);
          if (!some.isTruncated()) {
            return some;
          }
          NodeJson.Listing alive = page(node, path + "&verdict=ALIVE", clientsMax);
          Map<String, WatchedClient> merged = new LinkedHashMap<>();
          alive.clients().forEach(client -> merged.put(client.id(), client));
          some.clients().stream()
              .filter(client -> client.verdict() != Verdict.ALIVE)
              .forEach(client -> merged.putIfAbsent(client.id(), client));
          List<WatchedClient> kept = merged.values().stream().limit(clientsMax).toList();
          return new NodeJson.Listing(kept, some.total(), some.partial() || alive.partial(), node);
        });
  }

  private NodeJson.Listing page(String node, String path, int clientsMax) throws IOException {
    try (Response response = get(node, path, "")) {
      return NodeJson.listing(response.body(), clientsMax, node);
    }
  }

  /** Looks up one client. The list is empty if the client is unknown. */
  NodeJson.Listing lookUp(String id) throws IOException {
    return atAnyNode(
        node -> {
          try (Response response = get(node, "/v1/clients/" + encoded(id), "")) {
            return new NodeJson.Listing(List.of(NodeJson.client(response.body())), 1, false, node);
          } catch (FileNotFoundException e) {
            return new NodeJson.Listing(List.of(), 0, false, node);
          }
        });
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  <T> T atAnyNode(Request<T> request) throws IOException {
    IOException failure = new IOException("cannot resolve any of " + nodes);
    String first = preferred;
    if (!first.isEmpty()) {
      try {
        return request.send(first);
      } catch (IOException e) {
        failure = new IOException(first + ": " + e.getMessage(), e);
        preferred = "";
      }
    }
    for (String node : addressesExcept(first)) {
      if (Thread.currentThread().isInterrupted()) {
        break;
      }
      try {
        T answer = request.send(node);
        preferred = node;
        return answer;
      } catch (IOException e) {
        failure = new IOException(node + ": " + e.getMessage(), e);
      }
    }
    throw failure;
  }

  /** Lets the next request choose among all nodes again. */
  void forgetPreferred() {
    preferred = "";
  }

  private List<String> addressesExcept(String failed) {
    List<String> found = new ArrayList<>();
    for (Endpoint node : nodes) {
      try {
        for (InetAddress address : InetAddress.getAllByName(node.host())) {
          found.add(new Endpoint(address.getHostAddress(), node.port()).toString());
        }
      } catch (UnknownHostException e) {
        // The other names may resolve.
      }
    }
    Collections.shuffle(found);
    return found.stream().distinct().filter(node -> !node.equals(failed)).limit(TRIES_MAX).toList();
  }

  Response get(String node, String path, String lastEventId) throws IOException {
    var connection =
        (HttpURLConnection)
            URI.create("http://" + node + path).toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(CONNECT_MILLIS);
    connection.setReadTimeout(READ_MILLIS);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Accept", "*/*");
    if (!lastEventId.isEmpty()) {
      connection.setRequestProperty("Last-Event-ID", lastEventId);
    }
    try {
      // This throws for a status of 400 or more: FileNotFoundException for 404.
      return new Response(connection, new BufferedInputStream(connection.getInputStream()), node);
    } catch (IOException e) {
      connection.disconnect();
      throw e instanceof FileNotFoundException
          ? new FileNotFoundException("answered 404; check that this is a node's http.port")
          : e;
    }
  }
}
