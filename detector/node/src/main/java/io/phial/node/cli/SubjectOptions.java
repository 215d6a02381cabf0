package io.phial.node.cli;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that name a client or a node. */
final class SubjectOptions {
  private static final String ADVICE =
      "; 'phial clients' and 'phial members' list the ids that you may read";

  @Parameters(paramLabel = "ID", description = "The id of a client or a node.")
  private String id = "";

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description = "Look only for a client or only for a node (default: a node, then a client).")
  private Subject.@Nullable Kind kind;

  String id() {
    return id;
  }

  boolean hasKind() {
    return kind != null;
  }

  Optional<Subject> find(ApiOptions api) throws IOException {
    // This also proves that a later 404 comes from Phial and not from some other server.
    Fields cluster = api.list("/v1/nodes", "nodes");
    for (Fields node : cluster.objects("nodes")) {
      if (kind != Subject.Kind.client && node.text("id").equals(id)) {
        return Optional.of(new Subject(Subject.Kind.node, node, cluster));
      }
    }
    if (kind == Subject.Kind.node || id.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new Subject(Subject.Kind.client, api.client(id), cluster));
    } catch (ApiOptions.NotFoundException e) {
      return Optional.empty();
    }
  }

  /** Takes the place of {@link Subject#summary} when nothing was found. */
  Fields missing() {
    return Fields.empty()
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
