package io.phial.node.admin;

import io.phial.node.admin.SetPlan.Extent;
import io.phial.node.auth.Rights;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps the store in step with this node's settings, as one more set. Thread-safe; no method
 * blocks.
 *
 * <p>Each node has its own file, and they differ during a rollout. So a node adds its new entries
 * at once, but changes and prunes only while all nodes have the same settings. Two nodes then never
 * undo each other's changes, and one with an old file removes nothing.
 */
public final class SettingsApplier {
  private static final long TICK_MILLIS = 1_000;

  private final ReplicatedStore replicatedStore;
  private final SetApplier applier;
  private final Expectations table;
  private final RecurringMutes mutes;
  private final AdminWriter.Author author;
  private volatile DeclaredSet declared;
  private volatile int hash;
  private volatile List<String> problems = List.of();

  // Only the replicated store's loop uses these.
  private Future<?> turn = Future.succeededFuture();
  private List<Object> inStepWith = List.of();

  /** Creates it without writing anything. */
  public SettingsApplier(
      ReplicatedStore replicatedStore,
      SetApplier applier,
      Expectations table,
      RecurringMutes mutes,
      String node,
      DeclaredSet first) {
    this.replicatedStore = replicatedStore;
    this.applier = applier;
    this.table = table;
    this.mutes = mutes;
    this.author = new AdminWriter.Author("the settings of node " + node, DeclaredSet.SETTINGS);
    this.declared = first;
    this.hash = hashOf(first);
    table.awaitsSettings(!first.expectations().isEmpty());
  }

  /**
   * Begins to apply the settings, and completes after the first attempt. Never fails.
   *
   * @param doNodesAgree asks whether all live nodes have this {@link #hash}
   */
  public Future<?> start(Supplier<Future<Boolean>> doNodesAgree) {
    replicatedStore.loop().every(TICK_MILLIS, () -> tick(doNodesAgree));
    return replicatedStore.loop().call(() -> tick(doNodesAgree).mapEmpty());
  }

  /** Takes new settings. */
  public void reload(DeclaredSet next) {
    hash = hashOf(next);
    declared = next;
  }

  /** Returns a hash of the declared entries, which is the same on nodes that agree. */
  public int hash() {
    return hash;
  }

  private static int hashOf(DeclaredSet set) {
    return Stream.concat(
            set.expectations().stream().map(SettingsApplier::fingerprint),
            set.mutes().stream().map(Object::toString))
        .sorted()
        .toList()
        .hashCode();
  }

  private static String fingerprint(DeclaredExpectation one) {
    boolean hasPing = one.expectation().schedule() != null && !one.secret().isEmpty();
    return one.id()
        + one.toStore(null).effectiveOptions()
        + (hasPing ? Expectation.hashOf(one.secret().text()) : "");
  }

  /** Returns what is wrong, one sentence each. */
  public List<String> problems() {
    return problems;
  }

  private Future<?> tick(Supplier<Future<Boolean>> doNodesAgree) {
    List<Object> state = List.of(hash, table.version(), mutes.all());
    if (!turn.isComplete() || state.equals(inStepWith)) {
      return turn;
    }
    turn =
        applier
            .compare(request(Extent.PRUNE))
            .compose(local -> {
              if (local.changes().isEmpty() && local.problems().isEmpty()) {
                inStepWith = state;
                return Future.succeededFuture(local);
              }
              return doNodesAgree
                  .get()
                  .compose(agree -> applier.apply(request(agree ? Extent.PRUNE : Extent.ADD)));
            })
            .map(this::onPlan)
            // Without a majority or a disk, other problems say so. The next tick tries again.
            .otherwiseEmpty();
    return turn;
  }

  private SetPlan.Request request(Extent extent) {
    return new SetPlan.Request(List.of(declared), extent, true, false, Rights.ALL, author);
  }

  private SetPlan onPlan(SetPlan plan) {
    problems =
        plan.problems().stream()
            .limit(1)
            .map(it ->
                "the expectations of the settings are not in effect, because of "
                    + it.id()
                    + ": "
                    + it.detail())
            .toList();
    if (problems.isEmpty()) {
      table.awaitsSettings(false);
    }
    return plan;
  }
}
