package io.phial.node.expect;

import io.phial.common.Nanos;
import io.phial.core.memory.Row;
import io.phial.node.memory.Details;
import io.phial.node.memory.Memory;
import io.phial.node.memory.NotKeptException;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs operators' changes: it reads the other nodes, writes facts, and waits for the disks. */
public final class Changes {
  /** The kind of their rows in the history. */
  static final String KIND = "change";

  private static final String MINIMUM_BEFORE = "minBefore";
  private static final int WAITING_MAX = 256;
  private static final int WAITING_PER_RIGHT_MAX = 8;

  /**
   * No change begins later than this, because the API answers 503 after 3 s by default. Its caller
   * may then make a newer change at another node, which the old one must not replace.
   */
  private static final long BEGIN_NANOS_MAX = 2_500 * Nanos.MILLI;

  /** A caller whose right does not cover all ids may fill one of this many shares of a table. */
  private static final int SHARES = 10;

  /**
   * Who makes a change.
   *
   * @param name for the history
   * @param granted the prefixes of its right
   */
  public record Author(String name, List<String> granted) {}

  /** A change that breaks a rule. The message is for the caller. */
  public static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message, null, false, false);
    }
  }

  private final Memory memory;
  private final List<List<String>> waiting = new ArrayList<>();

  Changes(Memory memory) {
    this.memory = memory;
  }

  /** Adds an operator's change to the history. The subject is empty if it concerns the cluster. */
  public static Row record(Memory memory, String subject, String text, String author) {
    String details = JsonObject.of("text", text).encode();
    return memory.append(new Row.Text(KIND, subject, "", details, author));
  }

  /** As above, for a change of an expectation. The availability needs a group's past minimums. */
  static Row record(Memory memory, String subject, String text, String author, int minimumBefore) {
    String details = JsonObject.of("text", text, MINIMUM_BEFORE, minimumBefore).encode();
    return memory.append(new Row.Text(KIND, subject, "", details, author));
  }

  /** Returns the minimum that a change has replaced: 0 for none, and null if it does not say. */
  static @Nullable Integer minimumBefore(Row change) {
    return Details.read(change, details -> details.getInteger(MINIMUM_BEFORE));
  }

  /**
   * Runs a change on the memory's loop. Thread-safe.
   *
   * @param edit adds the rows that must be kept to a list. If the facts are as wanted already, it
   *     adds those, because the caller may be repeating a change that got 503.
   */
  <T> Future<T> run(Author author, Memory.Quorum quorum, Function<List<Row>, T> edit) {
    if (!enter(author.granted)) {
      return Future.failedFuture(new NotKeptException("too many changes are waiting"));
    }
    long endNanos = memory.loop().nowNanos() + BEGIN_NANOS_MAX;
    List<Row> rows = new ArrayList<>();
    return memory
        .read(quorum)
        .compose(current -> memory.loop().call(() -> begin(() -> edit.apply(rows), endNanos)))
        .compose(result -> memory.keep(rows, quorum).map(result))
        .andThen(done -> leave(author.granted));
  }

  private <T> Future<T> begin(Supplier<T> edit, long endNanos) {
    return memory.loop().nowNanos() - endNanos > 0
        ? Future.failedFuture(new NotKeptException("the nodes answered too slowly"))
        : Future.succeededFuture(edit.get());
  }

  /** One tenant cannot take all places. */
  private synchronized boolean enter(List<String> granted) {
    return waiting.size() < WAITING_MAX
        && (granted.contains("*")
            || Collections.frequency(waiting, granted) < WAITING_PER_RIGHT_MAX)
        && waiting.add(granted);
  }

  private synchronized void leave(List<String> granted) {
    waiting.remove(granted);
  }

  /** Throws {@link RefusedException} unless a table has room for another row of a tenant. */
  void checkRoom(String name, long all, long ofTenant, int rowsMax, Author author) {
    if (all >= rowsMax) {
      throw new RefusedException("the cluster stores at most " + rowsMax + " " + name);
    } else if (!author.granted.contains("*") && ofTenant >= rowsMax / SHARES) {
      throw new RefusedException("a tenant may have at most " + rowsMax / SHARES + " " + name);
    }
  }
}
