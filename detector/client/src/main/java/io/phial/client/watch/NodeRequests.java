package io.phial.client.watch;

import static io.phial.client.access.NodeApi.encoded;

import io.phial.Verdict;
import io.phial.client.access.AccessErrorText;
import io.phial.client.access.Credentials;
import io.phial.client.access.NodeApi;
import io.phial.client.access.NodeList;
import java.io.BufferedInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes all of a watcher's HTTP requests. Stays with a node while it answers. After a failure it
 * resolves the names again and tries their addresses in random order. Blocking and thread-safe.
 */
final class NodeRequests {
  /** A node waits one second for its peers before it answers with a partial list. */
  private static final int READ_MILLIS = 2_500;

  private static final int TRIES_MAX = 8;

  private final Nodes nodes;
  private final Credentials credentials;
  private volatile @Nullable NodeApi preferred;

  /** Finds the APIs of the nodes. It may block. */
  @FunctionalInterface
  interface Nodes {
    NodeList find() throws IOException;
  }

  /** A request to one address. */
  @FunctionalInterface
  interface Request<T> {
    T send(NodeApi node) throws IOException;
  }

  /** An open response. A read fails after {@value #READ_MILLIS} ms of silence. */
  record Response(HttpURLConnection connection, InputStream body, String node)
      implements AutoCloseable {
    @Override
    public void close() {
      connection.disconnect();
    }
  }

  NodeRequests(Nodes nodes, Credentials credentials) {
    this.nodes = nodes;
    this.credentials = credentials;
  }

  /** Lists a group. If it is too large, its ALIVE clients take priority. */
  ResponseParser.Listing list(String prefix, int clientsMax) throws IOException {
    String path = "/v1/clients?limit=" + clientsMax + "&prefix=" + encoded(prefix);
    return atAnyNode(node -> {
      ResponseParser.Listing some = page(node, path, clientsMax);
      if (!some.isTruncated()) {
        return some;
      }
      ResponseParser.Listing alive = page(node, path + "&verdict=ALIVE", clientsMax);
      Map<String, WatchedClient> merged = new LinkedHashMap<>();
      alive.clients().forEach(client -> merged.put(client.id(), client));
      some.clients().stream()
          .filter(client -> client.verdict() != Verdict.ALIVE)
          .forEach(client -> merged.putIfAbsent(client.id(), client));
      List<WatchedClient> kept = merged.values().stream().limit(clientsMax).toList();
      return new ResponseParser.Listing(
          kept, some.total(), some.partial() || alive.partial(), node.address());
    });
  }

  private ResponseParser.Listing page(NodeApi node, String path, int clientsMax)
      throws IOException {
    try (Response response = get(node, path, "")) {
      return ResponseParser.listing(response.body(), clientsMax, node.address());
    }
  }

  /** Looks up one client. The list is empty if the client is unknown. */
  ResponseParser.Listing lookUp(String id) throws IOException {
    return atAnyNode(node -> {
      try (Response response = get(node, "/v1/clients/" + encoded(id), "")) {
        return new ResponseParser.Listing(
            List.of(ResponseParser.client(response.body())), 1, false, node.address());
      } catch (FileNotFoundException e) {
        return new ResponseParser.Listing(List.of(), 0, false, node.address());
      }
    });
  }

  <T> T atAnyNode(Request<T> request) throws IOException {
    IOException failure = null;
    NodeApi first = preferred;
    if (first != null) {
      try {
        return request.send(first);
      } catch (IOException e) {
        failure = failure(first, e);
        preferred = null;
      }
    }
    NodeList apis = nodes.find();
    if (failure == null) {
      failure = new IOException("cannot resolve any of " + apis.endpoints());
    }
    for (NodeApi node : addressesExcept(apis, first)) {
      if (Thread.currentThread().isInterrupted()) {
        break;
      }
      try {
        T answer = request.send(node);
        preferred = node;
        return answer;
      } catch (IOException e) {
        // A refused token explains more than a node that is down.
        failure =
            AccessErrorText.isRefusal(String.valueOf(failure.getMessage()))
                ? failure
                : failure(node, e);
      }
    }
    throw failure;
  }

  String token() throws IOException {
    return credentials.token();
  }

  /** Lets the next request choose among all nodes again. */
  void forgetPreferred() {
    preferred = null;
  }

  private static IOException failure(NodeApi node, IOException cause) {
    String text = node.address() + ": " + AccessErrorText.describe(cause);
    return cause instanceof ForbiddenException
        ? new ForbiddenException(text)
        : new IOException(text, cause);
  }

  private List<NodeApi> addressesExcept(NodeList apis, @Nullable NodeApi failed) {
    return NodeApi.resolve(apis, credentials).stream()
        .filter(node -> failed == null || !node.address().equals(failed.address()))
        .limit(TRIES_MAX)
        .toList();
  }

  Response get(NodeApi node, String path, String lastEventId) throws IOException {
    HttpURLConnection connection = node.request(path, READ_MILLIS);
    if (!lastEventId.isEmpty()) {
      connection.setRequestProperty("Last-Event-ID", lastEventId);
    }
    try {
      int status = connection.getResponseCode();
      if (status == 404) {
        throw new FileNotFoundException("answered 404; check that this is a node's http.port");
      }
      if (status == 403) {
        throw new ForbiddenException(AccessErrorText.describe(connection));
      }
      if (status >= 300) {
        throw new IOException(AccessErrorText.describe(connection));
      }
      return new Response(
          connection, new BufferedInputStream(connection.getInputStream()), node.address());
    } catch (IOException e) {
      connection.disconnect();
      throw e;
    }
  }
}
