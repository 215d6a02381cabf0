package io.phial.node.alert;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.FairShares;
import io.phial.common.LruMap;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertClock;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NotificationScheduler;
import io.phial.core.record.ClientRecord;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.api.Json;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.NotificationRows;
import io.phial.node.replication.ReplicatedStore;
import io.phial.protocol.ClientIds;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each alert as one fact, and what each receiver has heard of it as another. A fact gets a
 * new generation only when its alert opens for certain, or a receiver accepts a notification of it.
 * So after a partition, the side that notified last wins, and the receiver believes what that side
 * knows.
 *
 * <p>Beginnings and ends are also history. Use it from one thread at a time.
 */
final class AlertStore {
  private static final Logger LOG = LoggerFactory.getLogger(AlertStore.class);
  private static final String ALERT = "alert-state";

  /** Its subject is the name of the receiver, a space, and the key of the alert. */
  private static final String TOLD = "alert-told";

  private static final String CLOCK = "alert-clock";

  /** Version 0.2.0 kept whole tables. */
  private static final String TABLE = "alerts";

  private static final List<String> KINDS = List.of(ALERT, TOLD, CLOCK, TABLE);

  /** A fact that was saved this shortly ago tells the present time of the alerts. */
  private static final long FRESH_MICROS = 2_000_000;

  /** If two nodes' times of the alerts differ by more, their generations prove no order. */
  private static final long JUMP_MILLIS = 2_000;

  private static final int ENDS_MAX = 1_024;
  private static final int FAILED_RUNS_PER_STEP = 500;

  /** The closed episodes of a key that await notification, and then the present one. */
  record Episodes(List<AlertTable.SavedAlert> rows) {
    Episodes {
      Objects.requireNonNull(rows, "rows");
    }
  }

  /** By {@link NotificationScheduler#episode}. */
  record Deliveries(Map<Long, NotificationScheduler.Delivered> told) {
    Deliveries {
      Objects.requireNonNull(told, "told");
    }

    boolean awaitsEnd() {
      return told.values().stream().anyMatch(NotificationScheduler.Delivered::awaitsEnd);
    }

    /**
     * Returns a copy that makes the sender tell the receiver again, be the alert open or closed.
     */
    Deliveries doubted() {
      Map<Long, NotificationScheduler.Delivered> copy = new HashMap<>(told);
      copy.replaceAll((episode, it) ->
          it.news() == NotificationScheduler.Update.OPENED
              ? new NotificationScheduler.Delivered(
                  NotificationScheduler.Update.MUTED, 0, 0, it.isWarning(), it.labels())
              : it);
      return new Deliveries(Map.copyOf(copy));
    }
  }

  /** The time of the alerts and of the wall clock at one moment, and the receivers' pauses. */
  record Time(long clockMillis, long epochMillis, Map<String, NotificationScheduler.State> pauses) {
    Time {
      Objects.requireNonNull(pauses, "pauses");
    }
  }

  record OldTable(OldCopy copy, long clockMillis, long epochMillis) {
    OldTable {
      Objects.requireNonNull(copy, "copy");
    }
  }

  record OldCopy(List<AlertTable.SavedAlert> rows, Map<String, NotificationScheduler.State> told) {
    OldCopy {
      Objects.requireNonNull(rows, "rows");
      Objects.requireNonNull(told, "told");
    }
  }

  private final ReplicatedStore replicatedStore;
  private final AlertClock clock;

  // What the facts said when this node last read or wrote them.
  private final Map<String, Episodes> alerts = new LinkedHashMap<>();
  private final Map<String, Deliveries> heard = new HashMap<>();
  private Map<String, NotificationScheduler.State> pauses = Map.of();

  /** When this node last sent an alert to a receiver, by the keys of {@link #heard}. */
  private final Map<String, Long> sentAtMillis = new HashMap<>();

  /** Likewise for the latest ends, whose keys {@link #heard} has dropped. */
  private final Map<String, Long> endedAtMillis = new LruMap<>(ENDS_MAX);

  /** The kinds and subjects that other processes have changed since then. */
  private final Set<List<String>> unread = ConcurrentHashMap.newKeySet();

  /** The failed runs that one step has seen, and those that two have, and so are in an alert. */
  private Set<Row> seenOnce = Set.of();

  private final List<Row> seenTwice = new ArrayList<>();

  /**
   * The failed runs that are only in the alerts of a minority, which the majority's may replace.
   * They count again when the cluster is whole, unless a receiver has heard of their job by then.
   */
  private final Set<Row> untold = new HashSet<>();

  AlertStore(ReplicatedStore replicatedStore, AlertClock clock) {
    this.replicatedStore = replicatedStore;
    this.clock = clock;
    replicatedStore.listen(this::onRows);
    KINDS.forEach(kind -> onRows(replicatedStore.facts(kind)));
  }

  private void onRows(List<Row> rows) {
    rows.stream()
        .filter(row -> KINDS.contains(row.text().kind()) && !replicatedStore.isOwn(row))
        .forEach(row -> unread.add(List.of(row.text().kind(), row.text().subject())));
  }

  boolean hasUnread() {
    return !unread.isEmpty();
  }

  /** Reads what other processes have written. It can take long. */
  void read() {
    for (Iterator<List<String>> names = unread.iterator(); hasUnread(); ) {
      names = names.hasNext() ? names : unread.iterator();
      // The clock comes first, because reading the other facts needs its time and its receivers.
      List<String> name = unread.contains(List.of(CLOCK, "")) ? List.of(CLOCK, "") : names.next();
      unread.remove(name);
      Row fact = replicatedStore.present(name.get(0), name.get(1));
      switch (name.get(0)) {
        case ALERT ->
            alerts.compute(
                name.get(1),
                (key, before) -> fact == null ? unended(key) : decode(fact, Episodes.class));
        case TOLD -> {
          heard.compute(name.get(1), this::readTold);
          String key = name.get(1).substring(name.get(1).indexOf(' ') + 1);
          if (replicatedStore.present(ALERT, key) == null) {
            unread.add(List.of(ALERT, key));
          }
        }
        case CLOCK -> follow(fact, decode(fact, Time.class));
        default -> Stream.ofNullable(fact).forEach(this::migrate);
      }
    }
  }

  private long nowMillis() {
    return clock.millis(replicatedStore.loop().nowNanos());
  }

  /**
   * Returns what a receiver has heard. If one node has sent an alert and another its end, and this
   * node's message may have arrived last, the receiver must hear again. The generations do not show
   * that: repeats to an Alertmanager are too many to save, and the time of nodes that restart in a
   * partition follows their wall clocks.
   */
  private @Nullable Deliveries readTold(String name, @Nullable Deliveries before) {
    Row fact = replicatedStore.fact(TOLD, name);
    Deliveries read = decode(replicatedStore.present(TOLD, name), Deliveries.class);
    boolean wasOpen = before != null && before.awaitsEnd();
    Deliveries open = !wasOpen ? read : hasEnded(read) ? before : null;
    if (fact == null || open == null || !open.awaitsEnd()) {
      return read;
    }
    Long sentMillis = (wasOpen ? sentAtMillis : endedAtMillis).remove(name);
    long wayMillis = wasOpen ? AlertSender.TIMEOUT.toMillis() : 0;
    if (sentMillis == null
        || (sentMillis + wayMillis < fact.generation()
            && fact.generation() < nowMillis() + JUMP_MILLIS)) {
      return read;
    }
    write(
        text(TOLD, name, open.doubted()),
        Math.max(Math.min(sentMillis, nowMillis()), fact.generation() + 1));
    return open.doubted();
  }

  private static boolean hasEnded(@Nullable Deliveries own) {
    return own == null
        || own.told.values().stream()
            .allMatch(it -> it.news() == NotificationScheduler.Update.CLOSED);
  }

  /**
   * Returns an alert that was dropped, if a node that did not know of that has told a receiver of
   * it since. It must end again.
   */
  private @Nullable Episodes unended(String key) {
    boolean isAwaited =
        pauses.keySet().stream()
            .flatMap(name ->
                Stream.ofNullable(
                    decode(replicatedStore.present(TOLD, name + " " + key), Deliveries.class)))
            .anyMatch(Deliveries::awaitsEnd);
    return isAwaited ? removed(ALERT, key, Episodes.class) : null;
  }

  private <T> @Nullable T removed(String kind, String subject, Class<T> type) {
    Row removal = replicatedStore.fact(kind, subject);
    return removal == null || !removal.isRemoval() || removal.text().details().equals("{}")
        ? null
        : decode(removal, type);
  }

  private static <T> @Nullable T decode(@Nullable Row fact, Class<T> type) {
    try {
      return fact == null ? null : Json.decode(fact.text().details().getBytes(UTF_8), type);
    } catch (IllegalArgumentException e) {
      LOG.warn("ignoring an unreadable record about the alerts: {}", e.getMessage());
      return null;
    }
  }

  private void follow(@Nullable Row fact, @Nullable Time time) {
    if (fact == null || time == null) {
      return;
    }
    long beforeMillis = nowMillis();
    long ageMillis = (replicatedStore.clock() - fact.clock()) / 1_000;
    if (replicatedStore.millisBeforeStart(fact) < 0
        // A migrated fact is old, but looks fresh until the logical clock has started.
        && !replicatedStore.isOwn(fact)
        && replicatedStore.clock() - fact.clock() < FRESH_MICROS) {
      clock.follow(time.clockMillis + ageMillis, replicatedStore.loop().nowNanos());
    } else {
      clock.resume(
          time.clockMillis,
          replicatedStore.epochMillis() - time.epochMillis,
          replicatedStore.loop().nowNanos());
    }
    if (Math.abs(nowMillis() - beforeMillis) > JUMP_MILLIS) {
      long leadMillis = time.clockMillis + ageMillis - beforeMillis;
      sentAtMillis.replaceAll((name, sentMillis) -> sentMillis + leadMillis);
      endedAtMillis.replaceAll((name, sentMillis) -> sentMillis + leadMillis);
    }
    pauses = time.pauses;
  }

  /** Fixes the time before the first step. Other nodes may have outvoted the wall clock by then. */
  void settleClock(long nowNanos) {
    if (!clock.isInherited()) {
      Row fact = replicatedStore.present(CLOCK, "");
      follow(fact, decode(fact, Time.class));
      clock.follow(clock.millis(nowNanos), nowNanos);
    }
  }

  /** Splits a table into facts of the lowest generation, so that it replaces nothing newer. */
  private void migrate(Row fact) {
    OldTable old = decode(fact, OldTable.class);

    if (old != null) {
      BiConsumer<List<String>, Object> write =
          (name, value) -> {
            replicatedStore.write(text(name.get(0), name.get(1), value), 0, fact.clock());
            unread.add(name);
          };
      write.accept(List.of(CLOCK, ""), new Time(old.clockMillis, old.epochMillis, Map.of()));
      byKey(old.copy.rows)
          .forEach((key, own) -> {
            write.accept(List.of(ALERT, key), own);
            old.copy.told.forEach((name, state) ->
                write.accept(List.of(TOLD, name + " " + key), heardOf(own, state)));
          });
    }
    replicatedStore.remove(TABLE, fact.text().subject(), "");
  }

  private static Map<String, Episodes> byKey(List<AlertTable.SavedAlert> rows) {
    Map<String, Episodes> byKey = new LinkedHashMap<>();
    rows.forEach(row ->
        byKey
            .computeIfAbsent(row.alert().key(), first -> new Episodes(new ArrayList<>(1)))
            .rows
            .add(row));
    return byKey;
  }

  private static Deliveries heardOf(Episodes episodes, NotificationScheduler.State state) {
    Map<Long, NotificationScheduler.Delivered> told = new HashMap<>();
    episodes.rows.forEach(
        row -> told.computeIfAbsent(NotificationScheduler.episode(row.alert()), state.told()::get));
    return new Deliveries(Map.copyOf(told));
  }

  /** Returns the pending, open and closed alerts. */
  List<AlertTable.SavedAlert> rows() {
    return alerts.values().stream()
        .flatMap(own -> own.rows.stream())
        .map(row -> isClosedElsewhere(row.alert()) ? row.outdated() : row)
        .toList();
  }

  /**
   * Whether one node has repeated an alert to a receiver, while another has sent its resolution.
   */
  private boolean isClosedElsewhere(Alert alert) {
    boolean isRepeated = false;
    boolean isClosed = false;
    for (String receiver : pauses.keySet()) {
      String name = receiver + " " + alert.key();
      Deliveries own = heard.get(name);
      NotificationScheduler.Delivered told =
          own == null ? null : own.told.get(NotificationScheduler.episode(alert));
      isRepeated |= told != null && told.news() == NotificationScheduler.Update.REPEATED;
      isClosed |=
          told == null
              ? replicatedStore.fact(TOLD, name) != null
              : told.news() == NotificationScheduler.Update.CLOSED;
    }
    return alert.isOpen() && isRepeated && isClosed;
  }

  /** Returns what each receiver has heard, by its name. */
  Map<String, NotificationScheduler.State> told() {
    Map<String, NotificationScheduler.State> states = new HashMap<>();
    pauses.forEach((name, it) ->
        states.put(
            name,
            new NotificationScheduler.State(
                new HashMap<>(), it.notBeforeMillis(), it.acceptedAtMillis())));
    heard.forEach((name, own) -> {
      String[] parts = name.split(" ", 2);
      Map<Long, NotificationScheduler.Delivered> told =
          states
              .computeIfAbsent(
                  parts[0], first -> new NotificationScheduler.State(new HashMap<>(), 0, 0))
              .told();
      List<Long> episodes =
          alerts.getOrDefault(parts[parts.length - 1], new Episodes(List.of())).rows.stream()
              .map(AlertTable.SavedAlert::alert)
              .filter(alert -> alert.openedAtMillis() != 0)
              .map(NotificationScheduler::episode)
              .toList();
      // Each side of a partition opens its own episode, but a receiver knows only the key.
      own.told.forEach((episode, last) ->
          told.put(
              last.awaitsEnd() && !episodes.isEmpty() && !episodes.contains(episode)
                  ? episodes.get(episodes.size() - 1)
                  : episode,
              last));
    });
    states.forEach(
        (name, state) -> alerts.forEach((key, own) -> addEnds(name + " " + key, own, state)));
    return states;
  }

  /**
   * Two nodes may send the same end. If only one of them has dropped the alert since, that end must
   * not count as unheard.
   */
  private void addEnds(String name, Episodes own, NotificationScheduler.State state) {
    Deliveries dropped = removed(TOLD, name, Deliveries.class);
    if (dropped != null) {
      ends(own).told.keySet().forEach(it -> state.told().computeIfAbsent(it, dropped.told::get));
    }
  }

  private static Deliveries ends(Episodes own) {
    var end = new NotificationScheduler.Delivered(NotificationScheduler.Update.CLOSED, 0, 0, false);
    return new Deliveries(
        own.rows.stream()
            .map(AlertTable.SavedAlert::alert)
            .filter(alert -> !alert.isOpen())
            .collect(Collectors.toMap(NotificationScheduler::episode, any -> end, (a, b) -> a)));
  }

  /** Returns the failed runs for one step of the table. */
  List<ClientRecord> failedRuns() {
    Set<Row> before = new LinkedHashSet<>(seenOnce);
    // The last step may be long ago, and another node may have alerted since.
    before.removeIf(
        run -> replicatedStore.present(JobStore.UNALERTED, run.text().subject()) == null);
    seenTwice.addAll(before);
    List<Row> newestFirst =
        replicatedStore.facts(JobStore.UNALERTED).stream()
            .filter(fact -> !fact.isRemoval() && !before.contains(fact) && !untold.contains(fact))
            .sorted(Comparator.comparingLong(Row::clock).reversed())
            .toList();
    seenOnce =
        FairShares.keep(
                newestFirst, it -> ClientIds.tenant(it.text().subject()), FAILED_RUNS_PER_STEP)
            .stream()
            .sorted(Comparator.comparingLong(Row::clock))
            .collect(Collectors.toCollection(LinkedHashSet::new));
    return Stream.concat(before.stream(), seenOnce.stream())
        .flatMap(fact -> Stream.ofNullable(JobStore.decode(fact)))
        .toList();
  }

  /**
   * Writes what has changed, and returns whether anything has. It can take long.
   *
   * @param isWhole whether this node sees the whole cluster, so that its time counts
   * @param isCutOff whether it is in a minority
   */
  boolean save(
      List<AlertTable.SavedAlert> rows,
      AlertSender.Progress progress,
      boolean isWhole,
      boolean isCutOff) {
    Map<String, Episodes> next = byKey(rows);
    Map<String, Deliveries> nextHeard = new HashMap<>();
    Map<String, NotificationScheduler.State> nextPauses = new HashMap<>();
    progress
        .state()
        .forEach((name, state) -> {
          nextPauses.put(
              name,
              new NotificationScheduler.State(
                  Map.of(), state.notBeforeMillis(), state.acceptedAtMillis()));
          next.forEach((key, own) -> nextHeard.put(name + " " + key, heardOf(own, state)));
        });
    nextHeard.values().removeIf(own -> own.told.isEmpty());
    Map<String, Long> news = new HashMap<>();
    Map<String, Long> spoken = new HashMap<>();
    long nowMillis = nowMillis();
    next.forEach((key, own) -> {
      if (isCertain(own) && !isCertain(alerts.get(key))) {
        news.put(key, nowMillis);
      }
    });
    for (var notice : progress.mentioned().entrySet()) {
      String name = String.join(" ", notice.getKey());
      if (!Objects.equals(nextHeard.get(name), heard.get(name))) {
        // This node may have stalled since it notified, while another one notified again.
        long sent = Math.min(nowMillis, notice.getValue());
        spoken.put(name, sent);
        news.merge(notice.getKey().get(1), sent, Math::max);
      }
    }
    // In this order, no other node finds an alert gone while a receiver seems to await its end.
    boolean hasChanged =
        write(TOLD, heard, nextHeard, spoken) + write(ALERT, alerts, next, news) > 0;
    spoken.forEach(
        (name, sent) -> (hasEnded(heard.get(name)) ? endedAtMillis : sentAtMillis).put(name, sent));
    progress.mirrored().forEach((name, sent) -> sentAtMillis.put(String.join(" ", name), sent));
    sentAtMillis.keySet().retainAll(heard.keySet());
    if (hasChanged || !nextPauses.equals(pauses)) {
      pauses = nextPauses;
      write(
          text(CLOCK, "", new Time(nowMillis, replicatedStore.epochMillis(), pauses)),
          isWhole ? replicatedStore.clock() : null);
    }
    if (isCutOff && !pauses.isEmpty()) {
      untold.addAll(seenTwice);
      seenTwice.clear();
    }
    Set<String> toldKeys =
        progress.mentioned().keySet().stream().map(it -> it.get(1)).collect(Collectors.toSet());
    untold.stream()
        .filter(run -> toldKeys.contains(AlertTable.key(Alert.Kind.CLIENT, run.text().subject())))
        .forEach(seenTwice::add);
    untold.removeIf(run ->
        isWhole || !run.equals(replicatedStore.fact(JobStore.UNALERTED, run.text().subject())));
    seenTwice.stream()
        .filter(run -> !hasUnread())
        .forEach(run ->
            replicatedStore.write(
                text(JobStore.UNALERTED, run.text().subject(), null),
                run.generation(),
                run.clock()));
    seenTwice.clear();
    return hasChanged;
  }

  private static boolean isCertain(@Nullable Episodes own) {
    return own != null
        && own.rows.stream().anyMatch(row -> row.alert().isOpen() && row.isCertain());
  }

  private <T> int write(
      String kind, Map<String, T> saved, Map<String, T> next, Map<String, Long> news) {
    List<String> changed =
        Stream.concat(
                next.keySet().stream(), saved.keySet().stream().filter(it -> !next.containsKey(it)))
            .filter(it ->
                news.containsKey(it)
                    || (!Objects.equals(saved.get(it), next.get(it))
                        && !unread.contains(List.of(kind, it))))
            .toList();
    for (String subject : changed) {
      T value = next.get(subject);
      T before = value == null ? saved.remove(subject) : saved.put(subject, value);
      write(
          value == null ? removal(kind, subject, before) : text(kind, subject, value),
          news.get(subject));
    }
    return changed.size();
  }

  /**
   * An update gets its time as the generation, and supersedes what this node had read by then. The
   * time of the alerts does not jump when a node starts with a wrong clock, as the logical clock
   * does.
   */
  private void write(Row.Text text, @Nullable Long news) {
    Row before = replicatedStore.fact(text.kind(), text.subject());
    long generation = before == null ? 0 : before.generation() + (before.isRemoval() ? 1 : 0);
    if (news != null) {
      generation =
          unread.contains(List.of(text.kind(), text.subject())) ? news : Math.max(news, generation);
    }
    replicatedStore.write(text, generation, replicatedStore.clock());
  }

  /**
   * A removal keeps what has ended, for {@link #unended} and {@link #addEnds}. That includes a
   * pending alert, because a cut-off node may have opened it.
   */
  private Row.Text removal(String kind, String subject, @Nullable Object last) {
    Episodes told =
        kind.equals(TOLD) ? alerts.get(subject.substring(subject.indexOf(' ') + 1)) : null;
    if (told != null) {
      return new Row.Text(kind, subject, Row.REMOVED, text(kind, subject, ends(told)).details());
    }
    List<AlertTable.SavedAlert> closed =
        last instanceof Episodes own
            ? own.rows.stream().reduce((a, b) -> b).map(AlertTable.SavedAlert::ended).stream()
                .toList()
            : List.of();
    return new Row.Text(
        kind,
        subject,
        Row.REMOVED,
        closed.isEmpty() ? "{}" : text(kind, subject, new Episodes(closed)).details());
  }

  private static Row.Text text(String kind, String subject, @Nullable Object value) {
    return value == null
        ? new Row.Text(kind, subject, Row.REMOVED, "{}")
        : new Row.Text(kind, subject, "", new String(Json.encode(value), UTF_8));
  }

  /** Adds the alerts that one step has opened or closed to the history. */
  void record(
      List<AlertTable.SavedAlert> before, List<AlertTable.SavedAlert> after, long toEpochMillis) {
    Set<List<Object>> known = before.stream().map(AlertStore::stage).collect(Collectors.toSet());
    for (AlertTable.SavedAlert row : after) {
      Alert alert = row.alert();
      if (alert.openedAtMillis() == 0 || known.contains(stage(row))) {
        continue;
      }
      long sinceMillis = row.beganAtMillis() + toEpochMillis;
      JsonObject details =
          JsonObject.of(
                  "key", alert.key(), "alertKind", alert.kind().name(), "count", alert.count())
              .put("episode", NotificationRows.episodeOf(alert))
              .put(
                  "reason",
                  alert.reason()
                      + alert.members().stream()
                          // Readers of a cause of blind time need not have a right to these ids.
                          .filter(one -> alert.kind() != Alert.Kind.BLIND)
                          .map(one -> "; " + one.id() + ": " + one.reason())
                          .collect(Collectors.joining()))
              .put("since", sinceMillis);
      long atMillis = sinceMillis;
      if (!alert.isOpen()) {
        details.put("ending", alert.ending().name());
        // An alert closes some time after its subject has recovered.
        atMillis = toEpochMillis + row.recoveredAtMillis();
        Incident incident = row.incident();
        if (incident != null) {
          details
              .put("downMs", incident.downMillis())
              .put("outages", incident.outages())
              .put("unknownMs", incident.unknownMillis());
        }
      }
      String state = alert.isOpen() ? "open" : "closed";
      replicatedStore.append(
          ReplicationLane.HISTORY,
          new Row.Text("alert", alert.subject(), state, details.encode()),
          atMillis);
    }
  }

  private static List<Object> stage(AlertTable.SavedAlert row) {
    return List.of(row.alert().key(), row.alert().openedAtMillis(), row.alert().isOpen());
  }
}
