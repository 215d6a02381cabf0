package io.phial.node.admin;

import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The tokens and certificates that no node accepts any more. Each is a fact that is never removed.
 * Thread-safe; no method blocks.
 */
public final class Revocations {
  private static final String KIND = StorageQuota.REVOCATION;

  /**
   * See the schema {@code Revocation}.
   *
   * @param at in Unix milliseconds
   */
  public record Revocation(String id, long at, String author) {}

  private final ReplicatedStore replicatedStore;
  private final AdminWriter writer;
  private final Consumer<String> refuse;

  /**
   * Creates the table. Do so before the replicated store loads.
   *
   * @param refuse gets each revoked id, maybe more than once
   */
  public Revocations(ReplicatedStore replicatedStore, Consumer<String> refuse) {
    this.replicatedStore = replicatedStore;
    this.writer = new AdminWriter(replicatedStore);
    this.refuse = refuse;
    replicatedStore.listen(rows ->
        rows.stream()
            .filter(row -> row.text().kind().equals(KIND))
            .forEach(row -> refuse.accept(row.text().subject())));
  }

  /** Returns all revocations, the newest first. */
  public List<Revocation> all() {
    return replicatedStore.facts(KIND).stream()
        .map(Revocations::read)
        .sorted(Comparator.comparingLong(Revocation::at).reversed())
        .toList();
  }

  private static Revocation read(Row fact) {
    return new Revocation(fact.text().subject(), fact.atMillis(), fact.text().author());
  }

  /** Revokes an id. Fails like {@link Mutes#put}: a leak cannot wait for a majority. */
  public Future<Revocation> add(String id, Author author) {
    return writer.run(
        author,
        ReplicatedStore.Quorum.TWO_OR_ONE,
        rows -> {
          Row fact = replicatedStore.present(KIND, id);
          if (fact == null) {
            fact =
                replicatedStore.declare(
                    replicatedStore.admitted(new Row.Text(KIND, id, "", "{}", author.name())));
            rows.add(
                AdminWriter.record(replicatedStore, "", "revokes the token " + id, author.name()));
          }
          rows.add(fact);
          refuse.accept(id);
          return read(fact);
        });
  }
}
