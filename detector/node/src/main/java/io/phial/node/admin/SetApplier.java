package io.phial.node.admin;

import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.eventloop.Loop;
import io.phial.node.limits.FairQueue;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStore.Quorum;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The one way from a file into the store, for {@code phial apply} and for the settings, and the way
 * back. Thread-safe; no method blocks.
 */
public final class SetApplier {
  /** So many entries take one turn of the loop, which the runs of jobs need too, and one write. */
  private static final int SLICE = 200;

  private final FairQueue turns = new FairQueue("sets", 1, 32);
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
   * writes all changes, with the removals last. Fails like {@link Expectations#put}, and may then
   * have written some.
   */
  public Future<SetPlan> apply(SetPlan.Request request) {
    return turns.run(
        request.author().tenant(),
        () ->
            replicatedStore
                .read(Quorum.MAJORITY)
                .compose(_ -> compare(request))
                .compose(plan ->
                    plan.problems().isEmpty()
                        ? carryOut(plan, request).map(plan)
                        : Future.succeededFuture(plan)));
  }

  /** Compares sets with this node's copy, and writes nothing. */
  public Future<SetPlan> compare(SetPlan.Request request) {
    Loop loop = replicatedStore.loop();
    SetPlan plan = new SetPlan(request, table, mutes);
    return inSlices(
            plan.steps(),
            steps ->
                loop.call(() -> {
                  steps.forEach(Runnable::run);
                  return Future.succeededFuture();
                }))
        .map(plan);
  }

  private static <T> Future<?> inSlices(List<T> all, Function<List<T>, Future<?>> work) {
    Future<?> done = Future.succeededFuture();
    for (List<T> slice : all.stream().gather(Gatherers.windowFixed(SLICE)).toList()) {
      done = done.compose(_ -> work.apply(slice));
    }
    return done;
  }

  private Future<?> carryOut(SetPlan plan, SetPlan.Request request) {
    // No quota limits the operator's own settings.
    if (request.sets().stream().noneMatch(set -> set.name().equals(DeclaredSet.SETTINGS))) {
      replicatedStore.admitAll(plan.facts);
    }
    if (request.isDryRun()) {
      return Future.succeededFuture();
    }
    Author author = request.author();
    return replicatedStore
        .awaitDurable(latestFacts(request), Quorum.MAJORITY)
        .compose(_ ->
            inSlices(
                plan.muteEdits, edits -> write(author, rows -> writeMutes(edits, author, rows))))
        .compose(_ ->
            inSlices(
                plan.expectationEdits,
                edits -> write(author, rows -> writeExpectations(edits, author, rows))));
  }

  /**
   * The caller may be repeating a request that got 503. Its last slice is then stored, but not
   * durable.
   */
  private List<Row> latestFacts(SetPlan.Request request) {
    return request.sets().stream()
        .flatMap(set ->
            Stream.concat(
                set.expectations().stream()
                    .map(one -> replicatedStore.present(StorageQuota.EXPECTATION, one.id())),
                set.mutes().stream()
                    .map(one -> replicatedStore.present(StorageQuota.MUTE, one.key()))))
        .filter(Objects::nonNull)
        .sorted(Comparator.comparingLong(Row::atMillis).reversed())
        .limit(SLICE)
        .toList();
  }

  private Future<?> write(Author author, Consumer<List<Row>> edit) {
    return writer.run(
        author,
        Quorum.MAJORITY,
        rows -> {
          edit.accept(rows);
          return true;
        });
  }

  private void writeMutes(List<SetPlan.MuteEdit> edits, Author author, List<Row> rows) {
    edits.forEach(edit -> mutes.write(edit, author, rows));
    mutes.follow();
  }

  private void writeExpectations(
      List<SetPlan.ExpectationEdit> edits, Author author, List<Row> rows) {
    for (SetPlan.ExpectationEdit edit : edits) {
      // The plan has checked the rights and the owner of what was there before.
      if (!Objects.equals(edit.before(), table.all().get(edit.id()))) {
        throw new AdminWriter.RefusedException(
            "somebody changed "
                + edit.id()
                + " meanwhile, so only a part is applied; apply it again");
      }
    }
    edits.forEach(edit -> table.write(edit, author, rows));
    table.onRows(rows);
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
