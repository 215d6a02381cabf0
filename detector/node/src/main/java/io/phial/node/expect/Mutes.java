package io.phial.node.expect;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.memory.Row;
import io.phial.node.expect.Changes.Author;
import io.phial.node.memory.Details;
import io.phial.node.memory.Memory;
import io.phial.node.memory.Memory.Quorum;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which alerts nobody wants to hear about now. A mute changes no verdict and closes no alert.
 * Thread-safe; no method blocks.
 */
public final class Mutes {

  /** The most mutes at a time. Each alert is compared with all of them. */
  public static final int COUNT_MAX = 400;

  /**
   * One mute; see the schema {@code Mute}.
   *
   * @param id a prefix as in {@link ClientIds#hasPrefix}
   * @param until when it ends, in Unix milliseconds
   */
  public record Mute(String id, long until, String reason, String author) {}

  private static final String KIND = "mute";

  private final Memory memory;
  private final Changes changes;
  private volatile List<Mute> all = List.of();
  private volatile Set<String> mutedKeys = Set.of();

  /** Creates the table. Do so before the memory loads. */
  public Mutes(Memory memory) {
    this.memory = memory;
    this.changes = new Changes(memory);
    memory.listen(
        rows -> {
          if (rows.stream().anyMatch(row -> row.text().kind().equals(KIND))) {
            follow();
          }
        });
  }

  private void follow() {
    all =
        memory.facts(KIND).stream()
            .filter(fact -> !fact.isRemoval())
            .flatMap(fact -> Stream.ofNullable(read(fact)))
            .sorted(Comparator.comparing(Mute::id))
            .toList();
  }

  private static @Nullable Mute read(Row fact) {
    return Details.read(
        fact,
        it ->
            new Mute(
                fact.text().subject(),
                it.getLong("until"),
                it.getString("reason"),
                fact.text().author()));
  }

  /** Returns a text that only a right for all ids with this prefix covers. */
  public static String scopeOf(String prefix) {
    // No id contains this character, so it stands for any text.
    return prefix.replaceFirst("\\*$", "\0");
  }

  /** Reads the time of day by which mutes end, in Unix milliseconds. */
  public long epochMillis() {
    return memory.epochMillis();
  }

  /** Returns the mutes that have not ended, by id. */
  public List<Mute> active() {
    long nowMillis = epochMillis();
    return all.stream().filter(mute -> mute.until > nowMillis).toList();
  }

  /** Returns whether this node has not compared its facts with a majority since it started. */
  public boolean mayBeOutdated() {
    return !memory.nodes().isCaughtUp();
  }

  /** Adds or replaces a mute. Fails like {@link Expectations#put}, but needs no majority. */
  public Future<Mute> put(Mute mute, Author author) {
    return changes.run(
        author,
        Quorum.TWO_OR_ONE,
        rows -> {
          removeEnded();
          String tenant = ClientIds.tenant(scopeOf(mute.id));
          List<Mute> others = all.stream().filter(other -> !other.id.equals(mute.id)).toList();
          long ofTenant =
              others.stream().filter(it -> ClientIds.tenant(scopeOf(it.id)).equals(tenant)).count();
          changes.checkRoom("mutes", others.size(), ofTenant, COUNT_MAX, author);
          String details = JsonObject.of("until", mute.until, "reason", mute.reason).encode();
          rows.add(memory.declare(new Row.Text(KIND, mute.id, "", details, author.name())));
          String text =
              "mutes "
                  + mute.id
                  + " until "
                  + Instant.ofEpochMilli(mute.until)
                  + (mute.reason.isEmpty() ? "" : " (" + mute.reason + ")");
          rows.add(Changes.record(memory, subjectOf(mute.id), text, author.name()));
          follow();
          return mute;
        });
  }

  /**
   * A step of the wall clock must delete nothing, so the nodes must also have run for that long.
   */
  private void removeEnded() {
    for (Mute mute : all) {
      Row fact = memory.present(KIND, mute.id);
      if (fact != null
          && mute.until <= memory.epochMillis()
          && memory.runningMillis() - fact.bornMillis() >= mute.until - fact.atMillis()) {
        memory.remove(KIND, mute.id, "");
      }
    }
    follow();
  }

  /** A mute of all that begins with a text may cover several tenants. */
  private static String subjectOf(String prefix) {
    return prefix.endsWith("*") ? prefix.substring(0, prefix.lastIndexOf('/') + 1) : prefix;
  }

  /** Ends the mute with exactly this prefix, and returns whether there was one. */
  public Future<Boolean> end(String id, Author author) {
    return changes.run(
        author,
        Quorum.TWO_OR_ONE,
        rows -> {
          boolean wasActive = active().stream().anyMatch(mute -> mute.id.equals(id));
          if (memory.present(KIND, id) == null) {
            rows.addAll(memory.remove(KIND, id, author.name()));
          } else {
            // A new generation also ends an earlier mute that this node has not heard of yet.
            rows.add(memory.declare(new Row.Text(KIND, id, Row.REMOVED, "{}", author.name())));
          }
          if (wasActive) {
            rows.add(
                Changes.record(memory, subjectOf(id), "ends the mute of " + id, author.name()));
          }
          follow();
          return wasActive;
        });
  }

  /**
   * Returns until when an alert is muted, or 0. A fold is muted only while all of its clients are,
   * and an alert about Phial only by {@code *}.
   */
  public long until(AlertTable.Row row, long nowMillis) {
    Alert alert = row.alert();
    long until = latestEnd(alert.kind().isAboutPhial() ? "" : alert.subject());
    if (alert.kind() == Alert.Kind.MANY && row.clients().size() >= alert.count()) {
      until = Math.max(until, row.clients().stream().mapToLong(this::latestEnd).min().orElse(0));
    }
    return until > nowMillis ? until : 0;
  }

  private long latestEnd(String id) {
    long until = 0;
    for (Mute mute : all) {
      until = ClientIds.hasPrefix(id, mute.id) ? Math.max(until, mute.until) : until;
    }
    return until;
  }

  /**
   * Returns which alerts the receivers must not hear about. Call it after each evaluation. An alert
   * that recovered while it was muted stays so, because nothing is wrong any more.
   */
  public Predicate<Alert> apply(List<AlertTable.Row> rows, long nowMillis) {
    Set<String> keys = new HashSet<>();
    // The open row of a key comes after its closed ones, and decides.
    for (AlertTable.Row row : rows) {
      String key = row.alert().key();
      boolean hasRecovered = row.steadyAtMillis() != 0 || !row.alert().isOpen();
      if (until(row, nowMillis) != 0 || (hasRecovered && mutedKeys.contains(key))) {
        keys.add(key);
      } else {
        keys.remove(key);
      }
    }
    mutedKeys = keys;
    return alert -> keys.contains(alert.key());
  }
}
