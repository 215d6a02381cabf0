package io.phial.node.admin;

import io.phial.common.Nanos;
import io.phial.core.owner.Owner;
import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Purges everything under a prefix, for an operator. One node removes its facts, and writes one
 * more that tells every owner to drop its clients. Thread-safe; no method blocks.
 */
public final class PrefixPurge {
  /** The alerts get this long to see that the clients have left. */
  private static final long DROP_MILLIS = 5_000;

  /** A node that hears of it later was away, and had no clients then. */
  private static final long FRESH_MILLIS = 10_000;

  private static final long PAUSE_MILLIS = 10;

  /**
   * One owner.
   *
   * @param later runs a task on the owner's thread after some milliseconds, with the time
   */
  public record Turn(Owner owner, BiConsumer<Long, LongConsumer> later) {}

  private final ReplicatedStore replicatedStore;
  private final Expectations expectations;
  private final AdminWriter writer;
  private final Consumer<Consumer<Turn>> onOwners;

  /**
   * Creates it. Do so before the replicated store loads.
   *
   * @param onOwners runs a task on each owner of this node
   */
  public PrefixPurge(
      ReplicatedStore replicatedStore,
      Expectations expectations,
      Consumer<Consumer<Turn>> onOwners) {
    this.replicatedStore = replicatedStore;
    this.expectations = expectations;
    this.writer = new AdminWriter(replicatedStore);
    this.onOwners = onOwners;
    replicatedStore.listen(rows -> rows.stream().filter(this::isFreshOrder).forEach(this::follow));
  }

  private boolean isFreshOrder(Row row) {
    return row.text().kind().equals(JobStore.PURGE)
        && (replicatedStore.isOwn(row) || replicatedStore.millisBeforeStart(row) < 0)
        && replicatedStore.runningMillis() - row.bornMillis() < FRESH_MILLIS;
  }

  private void follow(Row order) {
    String prefix = order.text().subject();
    Predicate<String> isChosen = id -> isChosen(id, prefix);
    if (replicatedStore.isOwn(order)) {
      replicatedStore.loop().later(DROP_MILLIS, replicatedStore::dropRemovals);
    }
    // A node that was cut off hears of the order late, perhaps after the next job's first run.
    long ageMillis = replicatedStore.runningMillis() - order.bornMillis();
    long orderNanos = replicatedStore.loop().nowNanos() - ageMillis * Nanos.MILLI;
    Predicate<String> isOld = isChosen.and(id -> !JobStore.hasRunSince(replicatedStore, id, order));
    onOwners.accept(turn -> {
      Step retire = (bound, now) -> turn.owner.retireSome(bound, prefix, isOld, orderNanos, now);
      Step drop = (bound, now) -> turn.owner.dropSomeRetired(bound, isChosen, now);
      Runnable dropAll = () -> walk(turn, DROP_MILLIS, drop, Integer.MAX_VALUE, () -> {});
      walk(turn, 1, retire, Integer.MAX_VALUE, dropAll);
    });
  }

  private interface Step {
    int run(int bound, long nowNanos);
  }

  /** Goes through an owner's rows, and leaves the loop and the disk time for other tenants. */
  private void walk(Turn turn, long delayMillis, Step step, int bound, Runnable onEnd) {
    turn.later.accept(
        delayMillis,
        nowNanos -> {
          int next = step.run(bound, nowNanos);
          if (next > 0) {
            walk(turn, PAUSE_MILLIS + replicatedStore.backlogMillis() / 4, step, next, onEnd);
          } else {
            onEnd.run();
          }
        });
  }

  /** What the settings expect stays expected. Forgotten, it would be DEAD or lose its failure. */
  private boolean isChosen(String id, String prefix) {
    return ClientIds.hasPrefix(id, prefix) && !expectations.isFromSettings(id);
  }

  /**
   * Removes the expectations, jobs, mutes and sign-ins with a prefix, and returns how many there
   * were. Its services are LEFT until they beat again. Fails like {@link Expectations#put}.
   */
  public Future<Integer> clear(String prefix, Author author) {
    return writer.run(
        author,
        ReplicatedStore.Quorum.MAJORITY,
        rows -> {
          int count = expectations.removeAll(prefix, author);
          for (String kind : List.of(JobStore.JOB, StorageQuota.MUTE, StorageQuota.SESSION)) {
            count += removeAll(kind, prefix);
          }
          List.of(JobStore.FAILURE, JobStore.RESULT, JobStore.UNALERTED)
              .forEach(kind -> removeAll(kind, prefix));
          rows.add(
              replicatedStore.declare(
                  new Row.Text(JobStore.PURGE, prefix, "", "{}", author.name())));
          rows.add(
              AdminWriter.record(
                  replicatedStore, prefix, "forgets all of " + prefix, author.name()));
          return count;
        });
  }

  private int removeAll(String kind, String prefix) {
    boolean isSession = kind.equals(StorageQuota.SESSION);
    boolean isOfJob = !isSession && !kind.equals(StorageQuota.MUTE);
    List<Row.Text> facts =
        replicatedStore.facts(kind).stream()
            .filter(fact -> !fact.isRemoval())
            .map(Row::text)
            .filter(it -> !isOfJob || isChosen(it.subject(), prefix))
            .filter(it ->
                ClientIds.hasPrefix(
                    isSession ? it.author() : Mutes.scopeOf(it.subject().split("\n", 2)[0]),
                    prefix))
            .toList();
    facts.forEach(
        fact -> replicatedStore.remove(kind, fact.subject(), isSession ? fact.author() : ""));
    return facts.size();
  }
}
