package io.phial.node.admin;

import io.phial.core.replication.Row;
import io.phial.node.replication.QuorumMembers;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Lets an operator declare that a node will not return. That needs no majority, because its purpose
 * is to regain one. Thread-safe.
 *
 * @param isAnswering whether an id is that of this node, or of one that gossip hears
 * @param retireAlerts ends the alerts about a node, and says whether there were any
 */
public record NodeRemoval(
    ReplicatedStore replicatedStore,
    Predicate<String> isAnswering,
    Function<String, Future<Boolean>> retireAlerts) {
  /** Returns whether an id is that of a silent node that still counts. */
  public boolean canDeclare(String id) {
    return !isAnswering.test(id) && replicatedStore.nodes().ids().contains(id);
  }

  /** Returns whether an id is that of a node that counts and answers. */
  public boolean isLive(String id) {
    return isAnswering.test(id) && replicatedStore.nodes().ids().contains(id);
  }

  /**
   * Declares such a node gone, waits until that is durable, and returns whether it had an alert.
   */
  public Future<Boolean> declare(String id, String author) {
    List<Row> rows = new ArrayList<>(replicatedStore.remove(QuorumMembers.KIND, id, author));
    rows.add(AdminWriter.record(replicatedStore, id, "forgets node " + id, author));
    return replicatedStore
        .awaitDurable(rows, ReplicatedStore.Quorum.TWO_OR_ONE)
        .compose(durable -> retireAlerts.apply(id).otherwise(false));
  }
}
