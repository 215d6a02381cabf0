package io.phial.node.cli;

/**
 * A client or a node that a user asked about.
 *
 * @param row what the API reports about it
 * @param cluster the answer to {@code /v1/nodes}
 */
record ClientOrNode(Kind kind, JsonFields row, JsonFields cluster) {
  /** In lower case, as users type them and shells complete them. */
  enum Kind {
    client,
    node
  }

  String verdict() {
    return row.text(kind == Kind.node ? "state" : "verdict");
  }

  /** The fields that clients and nodes share, and the health of a client. */
  JsonFields summary() {
    JsonFields shared =
        JsonFields.empty()
            .with("kind", kind.name())
            .with("id", row.text("id"))
            .with("verdict", verdict())
            .with("reason", row.text("reason"))
            .with("partial", row.is("partial"));
    return kind == Kind.node ? shared : shared.with("health", row.text("health"));
  }

  String headline(Terminal terminal) {
    return (kind == Kind.node ? "Node " : "Client ")
        + terminal.bold(row.text("id"))
        + " is "
        + terminal.verdict(verdict())
        + switch (row.text("health")) {
          case "RESTARTING" -> " but keeps restarting";
          case "KEEPS_FAILING" -> " but keeps failing";
          default -> "";
        };
  }
}
