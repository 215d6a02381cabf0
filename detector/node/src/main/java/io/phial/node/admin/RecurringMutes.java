package io.phial.node.admin;

import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.admin.Mutes.Mute;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Place;
import io.phial.node.config.RecurringMute;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStore.Quorum;
import io.phial.node.replication.RowJsonParser;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The mutes that repeat. Each is a fact, and shows as one {@link Mute}: its present window, or else
 * its next. Thread-safe; no method blocks.
 */
public final class RecurringMutes {
  /**
   * A mute with its owner.
   *
   * @param set the name of its {@link DeclaredSet}; empty for none
   */
  public record Stored(RecurringMute mute, String set, String author) {
    Map<String, String> options() {
      Map<String, String> options = mute.options();
      options.remove("id");
      options.putAll(set.isEmpty() ? Map.of() : Map.of("set", set));
      return options;
    }

    /** Returns the window that covers a time, or else the next. */
    public Mute windowAt(long nowMillis) {
      long lengthMillis = mute.length().toMillis();
      long fromMillis = mute.starts().nextMillis(nowMillis - lengthMillis);
      return new Mute(
          mute.id(), fromMillis, fromMillis + lengthMillis, mute.reason(), author, options());
    }
  }

  /** They hold from the time at which they were computed until the first of them ends. */
  private record Windows(
      Map<String, Stored> of, long fromMillis, long untilMillis, List<Mute> all) {}

  private final ReplicatedStore replicatedStore;
  private final AdminWriter writer;
  private volatile Map<String, Stored> byKey = Map.of();
  private volatile Windows windows = new Windows(Map.of(), 0, 0, List.of());

  RecurringMutes(ReplicatedStore replicatedStore, AdminWriter writer) {
    this.replicatedStore = replicatedStore;
    this.writer = writer;
  }

  /** Tells the fact of a recurring mute from that of a single one. */
  static boolean isOwn(Row fact) {
    return fact.text().state().equals("recurring");
  }

  /** Reads the facts again. On the replicated store's loop. */
  void follow() {
    Map<String, Stored> all = new TreeMap<>();
    for (Row fact : replicatedStore.facts(StorageQuota.MUTE)) {
      Stored one = isOwn(fact) ? RowJsonParser.read(fact, fields -> read(fact, fields)) : null;
      if (one != null) {
        all.put(one.mute.key(), one);
      }
    }
    if (!all.equals(byKey)) {
      byKey = all;
    }
  }

  private static Stored read(Row fact, JsonObject fields) {
    Map<String, String> options =
        new HashMap<>(Map.of("id", fact.text().subject().split("\n", 2)[0]));
    fields.forEach(field -> options.put(field.getKey(), String.valueOf(field.getValue())));
    return new Stored(
        RecurringMute.ofStored(Place.FLAG, options),
        options.getOrDefault("set", ""),
        fact.text().author());
  }

  /** Returns all by their {@link RecurringMute#key}. It is another map after each change. */
  public Map<String, Stored> all() {
    return byKey;
  }

  @SuppressWarnings("ReferenceEquality") // Each change makes a new map.
  List<Mute> windowsAt(long nowMillis) {
    Map<String, Stored> all = byKey;
    Windows known = windows;
    if (known.of != all || nowMillis < known.fromMillis || nowMillis >= known.untilMillis) {
      List<Mute> present = all.values().stream().map(one -> one.windowAt(nowMillis)).toList();
      long untilMillis = present.stream().mapToLong(Mute::until).min().orElse(Long.MAX_VALUE);
      known = new Windows(all, nowMillis, untilMillis, present);
      windows = known;
    }
    return known.all;
  }

  static Row.Text text(Stored one) {
    JsonObject details = new JsonObject();
    one.options().forEach(details::put);
    return new Row.Text(
        StorageQuota.MUTE, one.mute.key(), "recurring", details.encode(), one.author);
  }

  /**
   * Writes one change, and its row in the history. On the loop; call {@link #follow} afterwards.
   */
  void write(SetPlan.MuteEdit edit, Author author, List<Row> rows) {
    Stored after = edit.after();
    RecurringMute mute = edit.mute();
    if (after == null) {
      rows.addAll(replicatedStore.remove(StorageQuota.MUTE, mute.key(), author.name()));
    } else {
      rows.add(replicatedStore.declare(text(after)));
    }
    String text =
        (after == null ? "ends the recurring mute of " : "adds a recurring mute of ") + mute;
    rows.add(AdminWriter.record(replicatedStore, Mutes.subjectOf(mute.id()), text, author.name()));
  }

  /**
   * Ends a mute for good, and returns whether there was one. Fails like {@link Expectations#put}.
   */
  public Future<Boolean> end(String key, Author author) {
    return writer.run(
        author,
        Quorum.MAJORITY,
        rows -> {
          Stored before = byKey.get(key);
          if (before != null && before.set.equals(DeclaredSet.SETTINGS)) {
            throw new AdminWriter.RefusedException(
                "this mute is declared in the settings; change it there");
          } else if (before != null) {
            write(new SetPlan.MuteEdit(before.mute, null), author, rows);
            follow();
          }
          return before != null;
        });
  }
}
