package io.phial.node.admin;

import io.phial.common.Nanos;
import io.phial.core.replication.Row;
import io.phial.node.database.HistoryReader;
import io.phial.node.limits.FairQueue;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes operators' changes. It catches up with the other nodes, writes facts, and waits until they
 * are durable.
 */
public final class AdminWriter {
  /** The kind of their rows in the history. */
  static final String KIND = HistoryReader.CHANGE;

  private static final String MINIMUM_BEFORE = "minBefore";

  /**
   * No change begins later than this, because the API may answer 503 after 3 s. Its caller may then
   * make a newer change at another node, which the old one must not replace.
   */
  private static final long BEGIN_NANOS_MAX = 2_500 * Nanos.MILLI;

  /**
   * Who makes a change.
   *
   * @param name for the history
   * @param tenant its share of the queue
   */
  public record Author(String name, String tenant) {
    /** Returns whether the name in the history is this caller's, whatever its token and port. */
    boolean isSameAs(String other) {
      String details = " \\(token .*|:\\d+$";
      return name.replaceFirst(details, "").equals(other.replaceFirst(details, ""));
    }
  }

  /** A change that breaks a rule. The message is for the caller. */
  public static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message, null, false, false);
    }
  }

  private final ReplicatedStore replicatedStore;
  private final FairQueue queue = new FairQueue("changes", 32, 256);

  AdminWriter(ReplicatedStore replicatedStore) {
    this.replicatedStore = replicatedStore;
  }

  /** Adds an operator's change to the history. The subject is empty if it concerns the cluster. */
  public static Row record(
      ReplicatedStore replicatedStore, String subject, String text, String author) {
    String details = JsonObject.of("text", text).encode();
    return replicatedStore.append(new Row.Text(KIND, subject, "", details, author));
  }

  /** As above, for a change of an expectation. The availability needs a group's past minimums. */
  static Row record(
      ReplicatedStore replicatedStore,
      String subject,
      String text,
      String author,
      int minimumBefore) {
    String details = JsonObject.of("text", text, MINIMUM_BEFORE, minimumBefore).encode();
    return replicatedStore.append(new Row.Text(KIND, subject, "", details, author));
  }

  /** Returns the minimum that a change has replaced: 0 for none, and null if it does not say. */
  static @Nullable Integer minimumBefore(Row change) {
    return RowJsonParser.read(change, details -> details.getInteger(MINIMUM_BEFORE));
  }

  /**
   * Runs a change on the replicated store's loop. Thread-safe.
   *
   * @param edit adds the rows that must become durable to a list. If the facts are as wanted
   *     already, it adds those, because the caller may be repeating a change that got 503.
   */
  <T> Future<T> run(Author author, ReplicatedStore.Quorum quorum, Function<List<Row>, T> edit) {
    long endNanos = replicatedStore.loop().nowNanos() + BEGIN_NANOS_MAX;
    List<Row> rows = new ArrayList<>();
    return queue.run(
        author.tenant,
        () -> replicatedStore.loop().nowNanos() - endNanos < 0,
        () ->
            replicatedStore
                .read(quorum)
                .compose(current ->
                    replicatedStore.loop().call(() -> begin(() -> edit.apply(rows), endNanos)))
                .compose(result -> replicatedStore.awaitDurable(rows, quorum).map(result)));
  }

  private <T> Future<T> begin(Supplier<T> edit, long endNanos) {
    return replicatedStore.loop().nowNanos() - endNanos > 0
        ? Future.failedFuture(new NotDurableException("the nodes answered too slowly"))
        : Future.succeededFuture(edit.get());
  }
}
