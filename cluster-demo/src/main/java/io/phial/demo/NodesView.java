package io.phial.demo;

import java.util.List;
import java.util.Optional;

/**
 * The answer of {@code GET /v1/nodes}.
 *
 * @param usable whether its view store works
 * @param nodes every node that it knows
 */
public record NodesView(boolean usable, List<Node> nodes) {
  /**
   * One node as the answering one sees it.
   *
   * @param id its name
   * @param state ALIVE, SUSPECT, UNREACHABLE, DEAD or LEFT
   * @param incarnation grows with every start and refutation
   */
  public record Node(String id, String state, long incarnation) {}

  /** Returns the entry of a node. */
  public Optional<Node> row(String id) {
    return nodes.stream().filter(r -> r.id().equals(id)).findFirst();
  }

  /** Counts the nodes in this state. */
  public long count(String state) {
    return nodes.stream().filter(r -> r.state().equals(state)).count();
  }
}
