package io.phial.node.expect;

import io.phial.core.memory.Row;
import io.phial.node.memory.Memory;
import io.phial.node.memory.RememberedNodes;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Lets an operator declare that a node will not return. That needs no majority, because its purpose
 * is to regain one. Thread-safe.
 *
 * @param isAnswering whether gossip hears a node, which may be this one
 */
public record GoneNodes(Memory memory, Predicate<String> isAnswering) {
  /** Returns whether an id is that of a silent node that still counts. */
  public boolean canDeclare(String id) {
    return !isAnswering.test(id) && memory.nodes().ids().contains(id);
  }

  /** Declares such a node gone, and completes when the disks have that. */
  public Future<Void> declare(String id, String author) {
    List<Row> rows = new ArrayList<>(memory.remove(RememberedNodes.KIND, id, author));
    rows.add(Changes.record(memory, "", "declares node " + id + " gone", author));
    return memory.keep(rows, Memory.Quorum.TWO_OR_ONE);
  }
}
