package io.phial.node.api;

import io.phial.node.auth.Rights;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * The queries behind the API. They run on the API's event loop and must not block. A future may
 * complete on any thread. If it fails or exceeds {@code http.query-timeout}, the API returns 503.
 */
public interface NodeQueries {
  /** No node has the client registered, but it may exist. The API shows the message. */
  final class UndecidedException extends Exception {
    private static final long serialVersionUID = 1;

    /** Creates the exception for this client. */
    public UndecidedException(String id) {
      super(
          "cannot tell whether "
              + id
              + " exists while a node or the store is loading or away, try again");
    }
  }

  /** The nodes as this one sees them. */
  Future<NodesResponse> nodes();

  /** Returns this node's current view. */
  ViewResponse view();

  /**
   * A page of clients of the whole cluster, or of this node alone when {@link
   * ClientsQuery#local()}. Nodes that do not answer make the answer partial, not failed.
   */
  Future<ClientsResponse> clients(ClientsQuery query);

  /**
   * Looks up a client anywhere in the cluster. The result is empty only if all slots are known to
   * lack it, and otherwise fails with an {@link UndecidedException}.
   *
   * @param local true to query only this node
   */
  Future<Optional<ClientJson>> client(String id, boolean local);

  /**
   * Summarizes the nodes and the clients that the caller may read. Nodes that do not answer make
   * the answer partial, not failed.
   */
  Future<SummaryResponse> summary(Rights rights);

  /**
   * Counts the readable clients under a prefix, and lists at most {@code limit} groups of the next
   * level. Nodes that do not answer make the answer partial, not failed.
   */
  Future<GroupsResponse> groups(String prefix, int limit, Rights rights);

  /** Returns a client's recent beats and phi. The result is empty for an unknown client. */
  Future<Optional<TraceResponse>> trace(String id);

  /** Returns the API of each member, dead ones too, as a URL with TLS only if it must be. */
  List<String> nodeUrls();

  /** Returns the URL with TLS of the member that has this URL, or the same one if there is none. */
  String secureUrl(String url);

  /** Checks liveness. The check fails only when a restart would help. */
  Future<HealthReport> live();

  /** Checks whether this node is ready to accept clients. */
  Future<HealthReport> ready();
}
