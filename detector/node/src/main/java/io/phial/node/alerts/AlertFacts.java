package io.phial.node.alerts;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertCopy.Stamped;
import io.phial.core.alert.AlertTable;
import io.phial.core.memory.Lane;
import io.phial.core.memory.Row;
import io.phial.node.api.Json;
import io.phial.node.memory.Memory;
import io.phial.node.memory.Notices;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the open alerts and what the receivers were told as one fact for each evaluating process,
 * and the beginnings and ends of alerts as history. Use it from one thread at a time.
 */
final class AlertFacts {
  private static final Logger LOG = LoggerFactory.getLogger(AlertFacts.class);
  private static final String KIND = "alerts";

  /** A copy that was saved this shortly ago tells the present time of the alerts. */
  private static final long FRESH_MICROS = 2_000_000;

  /** The copy of one node. */
  record Saved(Row fact, Stamped stamped, boolean isFresh) {}

  private final Memory memory;
  private final String selfId;

  /** A node that has lost its disk must not overwrite the copy that it saved before. */
  private final String name;

  /** The facts that {@link #takeNew} has returned or this node has written, by name. */
  private final Map<String, Row> taken = new HashMap<>();

  private List<Row> lastWritten = List.of();

  AlertFacts(Memory memory, String selfId) {
    this.memory = memory;
    this.selfId = selfId;
    name = selfId + "@" + memory.clock();
  }

  /** Returns whether {@link #takeNew} has anything. */
  boolean hasNew() {
    return !untaken().isEmpty();
  }

  private List<Row> untaken() {
    return memory.facts(KIND).stream()
        .filter(fact -> !fact.isRemoval() && !fact.equals(taken.get(fact.text().subject())))
        .toList();
  }

  /** Returns, once, the copies that have changed, the highest version first. It can take long. */
  List<Saved> takeNew() {
    List<Saved> copies = new ArrayList<>();
    for (Row fact : untaken()) {
      taken.put(fact.text().subject(), fact);
      try {
        byte[] json = fact.text().details().getBytes(StandardCharsets.UTF_8);
        boolean isFresh =
            memory.millisBeforeStart(fact) < 0 && memory.clock() - fact.clock() < FRESH_MICROS;
        copies.add(new Saved(fact, Json.decode(json, Stamped.class), isFresh));
      } catch (IllegalArgumentException e) {
        LOG.warn("ignoring the unreadable alerts of node {}", fact.node());
      }
    }
    copies.sort(
        Comparator.<Saved>comparingLong(saved -> -saved.stamped.copy().version())
            .thenComparing(saved -> saved.fact.text().subject()));
    return copies;
  }

  /** Makes {@link #takeNew} return the other nodes' copies again. */
  void takeAgain() {
    taken.keySet().retainAll(Set.of(name));
  }

  /** Saves this node's copy, in place of those of its earlier processes. It can take long. */
  void save(Stamped copy) {
    String json = new String(Json.encode(copy), StandardCharsets.UTF_8);
    // Each is a new generation, so a removal takes only the version that its node has merged.
    Row fact = memory.declare(new Row.Text(KIND, name, "", json));
    taken.put(name, fact);
    removeTaken(other -> other.node().equals(selfId));
    lastWritten = List.of(fact);
  }

  /** Returns whether other processes have copies that this one has taken. */
  boolean hasTakenOthers() {
    return taken.keySet().stream().anyMatch(other -> !other.equals(name));
  }

  /** Removes those copies. Call it once this node has saved what it merged from them. */
  void removeTakenOthers() {
    removeTaken(any -> true);
  }

  private void removeTaken(Predicate<Row> isReplaced) {
    for (Row fact : List.copyOf(taken.values())) {
      String subject = fact.text().subject();
      if (!subject.equals(name) && isReplaced.test(fact)) {
        memory.write(
            new Row.Text(KIND, subject, Row.REMOVED, "{}"), fact.generation(), memory.clock());
        taken.remove(subject);
      }
    }
  }

  /** Completes when the last copy is on the disks. */
  Future<?> whenKept() {
    return memory.keep(lastWritten, Memory.Quorum.TWO_OR_ONE);
  }

  /** Adds the alerts that one step has opened or closed to the history. */
  void record(List<AlertTable.Row> before, List<AlertTable.Row> after, long toEpochMillis) {
    Set<List<Object>> known = before.stream().map(AlertFacts::stage).collect(Collectors.toSet());
    for (AlertTable.Row row : after) {
      Alert alert = row.alert();
      if (alert.openedAtMillis() == 0 || known.contains(stage(row))) {
        continue;
      }
      long sinceMillis = row.beganAtMillis() + toEpochMillis;
      JsonObject details =
          JsonObject.of(
                  "key", alert.key(), "alertKind", alert.kind().name(), "count", alert.count())
              .put("episode", Notices.episodeOf(alert))
              .put(
                  "reason",
                  alert.reason()
                      + alert.members().stream()
                          .map(one -> "; " + one.id() + ": " + one.reason())
                          .collect(Collectors.joining()))
              .put("since", sinceMillis);
      long atMillis = sinceMillis;
      if (!alert.isOpen()) {
        details.put("ending", alert.ending().name());
        // An alert closes some time after its subject has recovered.
        atMillis =
            toEpochMillis
                + (row.steadyAtMillis() == 0 ? alert.closedAtMillis() : row.steadyAtMillis());
      }
      String state = alert.isOpen() ? "open" : "closed";
      memory.append(
          Lane.HISTORY, new Row.Text("alert", alert.subject(), state, details.encode()), atMillis);
    }
  }

  private static List<Object> stage(AlertTable.Row row) {
    return List.of(row.alert().key(), row.alert().openedAtMillis(), row.alert().isOpen());
  }
}
