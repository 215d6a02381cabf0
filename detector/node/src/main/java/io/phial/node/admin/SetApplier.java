package io.phial.node.admin;

import io.phial.core.replication.Row;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The one way from a file into the store, for {@code phial apply} and for the settings, and the way
 * back. Thread-safe; no method blocks.
 */
public final class SetApplier {
  private final ReplicatedStore replicatedStore;
  private final AdminWriter writer;
  private final Expectations table;
  private final RecurringMutes mutes;

  /** Creates it for the tables of one node. */
  public SetApplier(ReplicatedStore replicatedStore, Expectations table, RecurringMutes mutes) {
    this.replicatedStore = replicatedStore;
    this.writer = new AdminWriter(replicatedStore);
    this.table = table;
    this.mutes = mutes;
  }

  /**
   * Compares sets with what a majority has stored. Unless that is a dry run or finds a problem, it
   * writes all changes. Fails like {@link Expectations#put}.
   */
  public Future<SetPlan> apply(SetPlan.Request request) {
    return writer.run(
        request.author(),
        ReplicatedStore.Quorum.MAJORITY,
        rows -> {
          SetPlan plan = plan(request);
          if (plan.problems().isEmpty()) {
            admit(plan, request);
            if (!request.isDryRun()) {
              write(plan, request, rows);
            }
          }
          return plan;
        });
  }

  /** Compares sets with this node's copy, and writes nothing. */
  public Future<SetPlan> compare(SetPlan.Request request) {
    return replicatedStore.loop().call(() -> Future.succeededFuture(plan(request)));
  }

  /** Compares sets with this node's copy. On the replicated store's loop. */
  SetPlan plan(SetPlan.Request request) {
    return SetPlan.of(request, table, mutes);
  }

  /** No quota limits the operator's own settings. */
  private void admit(SetPlan plan, SetPlan.Request request) {
    if (request.sets().stream().noneMatch(set -> set.name().equals(DeclaredSet.SETTINGS))) {
      Stream<Row.Text> expectations =
          plan.expectationEdits.stream()
              .flatMap(edit -> Stream.ofNullable(edit.after()))
              .map(one -> Expectations.text(one, request.author()));
      Stream<Row.Text> windows =
          plan.muteEdits.stream()
              .flatMap(edit -> Stream.ofNullable(edit.after()))
              .map(RecurringMutes::text);
      replicatedStore.admitAll(Stream.concat(expectations, windows).toList());
    }
  }

  private void write(SetPlan plan, SetPlan.Request request, List<Row> rows) {
    plan.expectationEdits.forEach(edit -> table.write(edit, request.author(), rows));
    plan.muteEdits.forEach(edit -> mutes.write(edit, request.author(), rows));
    table.onRows(rows);
    mutes.follow();
    // The caller may be repeating a request that got 503, so what is unchanged must be durable too.
    for (DeclaredSet set : plan.changes().isEmpty() ? request.sets() : List.<DeclaredSet>of()) {
      set.expectations()
          .forEach(one ->
              Stream.ofNullable(replicatedStore.present(StorageQuota.EXPECTATION, one.id()))
                  .forEach(rows::add));
      set.mutes()
          .forEach(one ->
              Stream.ofNullable(replicatedStore.present(StorageQuota.MUTE, one.key()))
                  .forEach(rows::add));
    }
  }

  /**
   * Returns what is stored, with its secrets masked, by set. It leaves out what a controller
   * manages. The settings' entries belong to no set here.
   *
   * @param isWanted tests the scope of an entry
   */
  public List<DeclaredSet> export(Predicate<String> isWanted) {
    Map<String, List<DeclaredExpectation>> expectations = new TreeMap<>();
    for (Expectation one : table.all().values()) {
      if (one.management() == null && isWanted.test(one.scope())) {
        expectations
            .computeIfAbsent(exported(one.set()), _ -> new ArrayList<>())
            .add(DeclaredExpectation.masked(one, table.hasDeclaredPing(one.id())));
      }
    }
    var windows =
        mutes.all().values().stream()
            .filter(one -> isWanted.test(Mutes.scopeOf(one.mute().id())))
            .collect(
                Collectors.groupingBy(
                    one -> exported(one.set()),
                    Collectors.mapping(RecurringMutes.Stored::mute, Collectors.toList())));
    return Stream.concat(expectations.keySet().stream(), windows.keySet().stream())
        .distinct()
        .sorted()
        .map(name ->
            new DeclaredSet(
                name,
                expectations.getOrDefault(name, List.of()),
                windows.getOrDefault(name, List.of())))
        .toList();
  }

  private static String exported(String set) {
    return set.equals(DeclaredSet.SETTINGS) ? "" : set;
  }
}
