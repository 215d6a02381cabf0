package io.phial.node.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.replication.NotificationRows;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStore.Quorum;
import io.phial.node.replication.RowJsonParser;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which alerts nobody wants to hear about now. A mute changes no verdict and closes no alert.
 * Thread-safe; no method blocks.
 */
public final class Mutes {
  /**
   * One mute; see the schema {@code Mute}.
   *
   * @param id a prefix as in {@link ClientIds#hasPrefix}
   * @param from when a planned mute begins, in Unix milliseconds; 0 if it began when it was set
   * @param until when it ends
   * @param recurring the options of the mute whose window this is; null for a single mute
   */
  public record Mute(
      String id,
      long from,
      long until,
      String reason,
      String author,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<String, String> recurring) {
    /** Creates a single mute. */
    public Mute(String id, long from, long until, String reason, String author) {
      this(id, from, until, reason, author, null);
    }

    /** Creates a mute that begins at once. */
    public Mute(String id, long until, String reason, String author) {
      this(id, 0, until, reason, author);
    }

    /**
     * A planned mute has a fact of its own, so that it neither replaces another nor is replaced.
     */
    String subject() {
      return from == 0 ? id : id + "\n" + from;
    }
  }

  private static final String KIND = StorageQuota.MUTE;
  private static final Mute NONE = new Mute("", 0, "", "");

  private final ReplicatedStore replicatedStore;
  private final AdminWriter writer;
  private final RecurringMutes recurring;
  private volatile List<Mute> all = List.of();
  private volatile Set<List<Object>> recorded = Set.of();
  private volatile Set<String> mutedKeys = Set.of();

  /** Creates the table. Do so before the replicated store loads. */
  public Mutes(ReplicatedStore replicatedStore) {
    this.replicatedStore = replicatedStore;
    this.writer = new AdminWriter(replicatedStore);
    this.recurring = new RecurringMutes(replicatedStore, writer);
    replicatedStore.listen(rows -> {
      if (rows.stream().anyMatch(row -> row.text().kind().equals(KIND))) {
        follow();
      }
    });
  }

  /** Returns the mutes that repeat. */
  public RecurringMutes recurring() {
    return recurring;
  }

  private void follow() {
    recurring.follow();
    all =
        replicatedStore.facts(KIND).stream()
            .filter(fact -> !fact.isRemoval() && !RecurringMutes.isOwn(fact))
            .flatMap(fact -> Stream.ofNullable(read(fact)))
            .sorted(Comparator.comparing(Mute::id).thenComparingLong(Mute::from))
            .toList();
  }

  private static @Nullable Mute read(Row fact) {
    return RowJsonParser.read(
        fact,
        it ->
            new Mute(
                fact.text().subject().replaceFirst("\n.*", ""),
                it.getLong("from", 0L),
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
    return replicatedStore.epochMillis();
  }

  /**
   * Returns the mutes that have not ended, with the planned ones and one window of each that
   * repeats, by id.
   */
  public List<Mute> active() {
    long nowMillis = epochMillis();
    return Stream.concat(all.stream(), recurring.windowsAt(nowMillis).stream())
        .filter(mute -> mute.until > nowMillis)
        .sorted(Comparator.comparing(Mute::id).thenComparingLong(Mute::from))
        .toList();
  }

  /** Returns whether this node has not compared its facts with a majority since it started. */
  public boolean mayBeOutdated() {
    return !replicatedStore.nodes().isCaughtUp();
  }

  /** Adds or replaces a mute. Fails like {@link Expectations#put}, but needs no majority. */
  public Future<Mute> put(Mute mute, Author author) {
    return writer.run(
        author,
        Quorum.TWO_OR_ONE,
        rows -> {
          removeEnded();
          String details =
              JsonObject.of("from", mute.from, "until", mute.until, "reason", mute.reason).encode();
          var fact = new Row.Text(KIND, mute.subject(), "", details, author.name());
          rows.add(replicatedStore.declare(replicatedStore.admitted(fact)));
          String text =
              "mutes "
                  + mute.id
                  + (mute.from == 0 ? "" : " from " + Instant.ofEpochMilli(mute.from))
                  + " until "
                  + Instant.ofEpochMilli(mute.until)
                  + (mute.reason.isEmpty() ? "" : " (" + mute.reason + ")");
          rows.add(AdminWriter.record(replicatedStore, subjectOf(mute.id), text, author.name()));
          follow();
          return mute;
        });
  }

  /**
   * A step of the wall clock must delete nothing, so the nodes must also have run for that long.
   */
  private void removeEnded() {
    for (Mute mute : all) {
      Row fact = replicatedStore.present(KIND, mute.subject());
      if (fact != null
          && mute.until <= replicatedStore.epochMillis()
          && replicatedStore.runningMillis() - fact.bornMillis() >= mute.until - fact.atMillis()) {
        replicatedStore.remove(KIND, mute.subject(), "");
      }
    }
    follow();
  }

  /** A mute of all that begins with a text may cover several tenants. */
  static String subjectOf(String prefix) {
    return prefix.endsWith("*") ? prefix.substring(0, prefix.lastIndexOf('/') + 1) : prefix;
  }

  /**
   * Ends the mutes with exactly this prefix that have begun, and returns whether there was one.
   * With a time other than 0, it ends only the mute that is planned to begin then.
   */
  public Future<Boolean> end(String prefix, long fromMillis, Author author) {
    String id = new Mute(prefix, fromMillis, 0, "", "").subject();
    return writer.run(
        author,
        Quorum.TWO_OR_ONE,
        rows -> {
          List<Mute> ended =
              active().stream()
                  .filter(mute ->
                      mute.id.equals(prefix)
                          && mute.recurring == null
                          && (fromMillis == 0
                              ? mute.from <= epochMillis()
                              : mute.from == fromMillis))
                  .toList();
          boolean wasActive = !ended.isEmpty();
          ended.stream()
              .filter(mute -> mute.from != fromMillis)
              .forEach(begun ->
                  rows.addAll(replicatedStore.remove(KIND, begun.subject(), author.name())));
          if (replicatedStore.present(KIND, id) == null) {
            rows.addAll(replicatedStore.remove(KIND, id, author.name()));
          } else {
            // A new generation also ends an earlier mute that this node has not heard of yet.
            rows.add(
                replicatedStore.declare(new Row.Text(KIND, id, Row.REMOVED, "{}", author.name())));
          }
          if (wasActive) {
            rows.add(
                AdminWriter.record(
                    replicatedStore,
                    subjectOf(prefix),
                    "ends the mute of "
                        + prefix
                        + (fromMillis == 0 ? "" : " from " + Instant.ofEpochMilli(fromMillis)),
                    author.name()));
          }
          follow();
          return wasActive;
        });
  }

  /**
   * Returns until when an alert is muted, or 0. A grouped alert is muted only while all of its
   * clients are, and an alert about Phial only by {@code *}.
   */
  public long until(AlertTable.SavedAlert row, long nowMillis) {
    Mute mute = covering(row, nowMillis);
    return mute == null ? 0 : mute.until;
  }

  /** Returns the mute that decides {@link #until}, or null. */
  public @Nullable Mute covering(AlertTable.SavedAlert row, long nowMillis) {
    Alert alert = row.alert();
    Mute mute = longest(alert.kind().isAboutPhial() ? "" : alert.subject(), nowMillis);
    if (alert.kind() == Alert.Kind.MANY && row.clients().size() >= alert.count()) {
      Mute first =
          row.clients().stream()
              .map(id -> longest(id, nowMillis))
              .min(Comparator.comparingLong(Mute::until))
              .orElse(NONE);
      mute = first.until > mute.until ? first : mute;
    }
    return mute.until > nowMillis ? mute : null;
  }

  private Mute longest(String id, long nowMillis) {
    Mute found = NONE;
    for (List<Mute> some : List.of(all, recurring.windowsAt(nowMillis))) {
      for (Mute mute : some) {
        boolean isLonger = mute.from <= nowMillis && mute.until > found.until;
        found = isLonger && ClientIds.hasPrefix(id, mute.id) ? mute : found;
      }
    }
    return found;
  }

  /** Adds to the history who has muted which alert, once for each in this process. */
  private void record(List<AlertTable.SavedAlert> rows, long nowMillis) {
    Set<List<Object>> pairs = new HashSet<>();
    for (AlertTable.SavedAlert row : rows) {
      Mute mute = row.isListed() ? covering(row, nowMillis) : null;
      if (mute != null) {
        List<Object> pair = List.of(NotificationRows.episodeOf(row.alert()), mute);
        if (pairs.add(pair) && !recorded.contains(pair)) {
          replicatedStore.append(NotificationRows.muted(row.alert(), mute.reason, mute.author));
        }
      }
    }
    recorded = pairs;
  }

  /**
   * Returns which alerts the receivers must not hear about. Call it after each evaluation. An alert
   * that recovered while it was muted stays so, because nothing is wrong any more.
   */
  public Predicate<Alert> apply(List<AlertTable.SavedAlert> rows, long nowMillis) {
    record(rows, nowMillis);
    Set<String> keys = new HashSet<>();
    // The open alert of a key comes after its closed ones, and decides.
    for (AlertTable.SavedAlert row : rows) {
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
