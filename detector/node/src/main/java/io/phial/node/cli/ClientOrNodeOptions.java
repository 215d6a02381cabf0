package io.phial.node.cli;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that name a client or a node. */
final class ClientOrNodeOptions {
  private static final String ADVICE =
      "; 'phial clients' and 'phial members' list the ids that you may read";

  @Parameters(paramLabel = "ID", description = "The id of a client or a node.")
  private String id = "";

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description = "Look only for a client or only for a node (default: a node, then a client).")
  private ClientOrNode.@Nullable Kind kind;

  String id() {
    return id;
  }

  boolean hasKind() {
    return kind != null;
  }

  Optional<ClientOrNode> find(ApiOptions api) throws IOException {
    // This also proves that a later 404 comes from Phial and not from some other server.
    JsonFields cluster = api.list("/v1/nodes", "nodes");
    for (JsonFields node : cluster.objects("nodes")) {
      if (kind != ClientOrNode.Kind.client && node.text("id").equals(id)) {
        return Optional.of(new ClientOrNode(ClientOrNode.Kind.node, node, cluster));
      }
    }
    if (kind == ClientOrNode.Kind.node || id.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new ClientOrNode(ClientOrNode.Kind.client, api.client(id), cluster));
    } catch (ApiOptions.NotFoundException e) {
      return Optional.empty();
    }
  }

  /** Takes the place of {@link ClientOrNode#summary} when nothing was found. */
  JsonFields missing() {
    return JsonFields.empty()
        .with("id", id)
        .with("verdict", "UNKNOWN")
        .with(
            "reason",
            "no "
                + (kind == null ? "client or node" : kind.name())
                + " "
                + Terminal.escape(id)
                + ADVICE);
  }
}
