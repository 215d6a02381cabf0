package io.phial.node.admin;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.Incident;
import io.phial.core.replication.Row;
import io.phial.node.availability.Availability;
import io.phial.node.availability.Availability.Downtime;
import io.phial.node.availability.UnheardServices;
import io.phial.node.availability.UnknownPeriods;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.config.Expectation;
import io.phial.node.database.HistoryReader;
import io.phial.node.database.HistoryReader.Timeline;
import io.phial.node.database.IdRanges;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Works out the {@link Availability} from this node's history, for the API and for the alerts.
 * Times are Unix milliseconds. The simulator runs it too. Thread-safe; no method blocks.
 */
public final class AvailabilityQuery {
  private static final int OWN_ROWS_MAX = 20_000;
  private static final int CHANGES_MAX = 10_000;

  /** The search for the beginning of an incident goes back by these times, each if it must. */
  private static final long LOOK_BACK_MILLIS = TimeUnit.MINUTES.toMillis(10);

  private static final long LOOK_BACK_MILLIS_MAX = TimeUnit.DAYS.toMillis(28);

  /** Less unknown time than this is no part of an incident. No message could say it. */
  private static final long UNKNOWN_MILLIS_MIN = 1_000;

  private static final int NODE_VERDICTS_MAX = 100;

  /** Runs work that is too long for an event loop. */
  public interface Worker {
    /** Returns the result of the work. */
    <T> Future<T> compute(Callable<T> work);
  }

  /**
   * The availability, and the times in which it is unknown.
   *
   * @param isPartial whether a client may count as up although it is UNKNOWN now
   */
  public record Answer(Availability availability, UnknownPeriods unknown, boolean isPartial) {}

  private final HistoryReader history;
  private final UptimeRecorder uptime;
  private final Expectations expectations;
  private final Predicate<String> isJob;
  private final Worker worker;
  private volatile UnheardServices.Source unheard = UnheardServices.Source.NONE;

  /** Creates it without asking anything. */
  public AvailabilityQuery(
      HistoryReader history,
      UptimeRecorder uptime,
      Expectations expectations,
      Predicate<String> isJob,
      Worker worker) {
    this.isJob = isJob;
    this.history = history;
    this.uptime = uptime;
    this.expectations = expectations;
    this.worker = worker;
  }

  /** Sets where to find the verdicts that the history leaves out. */
  public void unheardFrom(UnheardServices.Source source) {
    unheard = source;
  }

  /**
   * Returns the availability of some clients.
   *
   * @param group the prefix whose declared minimum applies as it was at each time, or empty
   * @param minimum if above 0, it applies instead
   * @param parts into how many parts to divide the time; may be 0
   */
  public Future<Answer> of(
      IdRanges clients, String group, int minimum, long fromMillis, long toMillis, int parts) {
    return of(clients, group, minimum, fromMillis, toMillis, parts, unheard);
  }

  private Future<Answer> of(
      IdRanges clients,
      String group,
      int minimum,
      long fromMillis,
      long toMillis,
      int parts,
      UnheardServices.Source source) {
    long keptMillis = history.keptSinceMillis(clients);
    List<Row> unwritten = uptime.unwritten();
    // The proof that a node was running comes afterwards.
    long lastMillis = toMillis + 2 * UptimeRecorder.PROOF_MILLIS;
    var own = history.between(UptimeRecorder.KIND, fromMillis, lastMillis, OWN_ROWS_MAX);
    var timelines = history.timelines(clients, fromMillis, toMillis);
    var minimums = timelines.compose(read -> minimums(group, minimum));
    var unheardNow =
        timelines.compose(read -> UnheardServices.find(source, read.keySet(), history));
    Callable<Answer> answer =
        () -> {
          List<Row> rows = new ArrayList<>(own.result());
          long readMillis = rows.size() < OWN_ROWS_MAX ? 0 : rows.get(OWN_ROWS_MAX - 1).atMillis();
          rows.addAll(unwritten);
          var unknown =
              new UnknownPeriods(rows, fromMillis, toMillis, Math.max(keptMillis, readMillis));
          Map<String, Timeline> members = new TreeMap<>(timelines.result());
          members.replaceAll(unheardNow.result()::addTo);
          if (minimums.result().values().stream().anyMatch(needed -> needed > 0)) {
            // A job does not count for a minimum, so it is no member here either.
            members
                .keySet()
                .removeIf(
                    isJob.or(id -> id.equals(group) && !ClientIds.isGroupEnd(id, id.length())));
          }
          return new Answer(
              Availability.of(members, unknown, fromMillis, toMillis, minimums.result(), parts),
              unknown,
              unheardNow.result().isPartial());
        };
    return Future.all(own, minimums, unheardNow).compose(read -> worker.compute(answer));
  }

  /** Goes back from the present minimum, since each change says what it has replaced. */
  private Future<NavigableMap<Long, Integer>> minimums(String group, int fixed) {
    Expectation present = expectations.groups().get(Expectation.groupOf(group));
    if (fixed > 0 || group.isEmpty()) {
      return Future.succeededFuture(new TreeMap<>(Map.of(Long.MIN_VALUE, fixed)));
    }
    return history
        .latest(AdminWriter.KIND, Expectation.scopeOfGroup(Expectation.groupOf(group)), CHANGES_MAX)
        .map(changes -> {
          NavigableMap<Long, Integer> minimums = new TreeMap<>();
          int minimum = present == null ? 0 : present.min();
          for (Row change : changes) {
            Integer before = AdminWriter.minimumBefore(change);
            if (before != null) {
              minimums.putIfAbsent(change.atMillis(), minimum);
              minimum = before;
            }
          }
          minimums.put(Long.MIN_VALUE, minimum);
          return minimums;
        });
  }

  /**
   * Measures the downtime of the client, group or node that an alert is about.
   *
   * @param foundMillis a time at which it was failing, or shortly before
   * @param wellMillis when the alert found it well again, or 0
   * @return nothing if the history shows neither downtime since then, nor unknown time then
   */
  public Future<Optional<Incident>> incident(
      Alert alert, long foundMillis, long wellMillis, long nowMillis) {
    return alert.key().startsWith(Alert.NODE)
        ? absence(alert.subject(), foundMillis, wellMillis)
        : incident(
            alert, Math.min(foundMillis, nowMillis), wellMillis, nowMillis, LOOK_BACK_MILLIS);
  }

  /** A node may be back long before the others learn of its alert, from a node that was away. */
  private Future<Optional<Incident>> absence(String node, long foundMillis, long wellMillis) {
    return history
        .latest("node", node, NODE_VERDICTS_MAX)
        .map(rows ->
            rows.stream()
                .takeWhile(row -> row.text().state().equals("ALIVE"))
                .map(Row::atMillis)
                .filter(at -> at > foundMillis && at < wellMillis)
                .min(Long::compare)
                .map(at -> new Incident(foundMillis, at, at - foundMillis, 1, 0)));
  }

  private Future<Optional<Incident>> incident(
      Alert alert, long foundMillis, long wellMillis, long nowMillis, long backMillis) {
    boolean isGroup = alert.kind() == Alert.Kind.GROUP;
    String subject = alert.subject();
    IdRanges clients = isGroup ? IdRanges.ofPrefixes(List.of(subject)) : IdRanges.of(subject);
    long fromMillis = foundMillis - backMillis;
    // An incident measures downtime, which the history has in full, so it waits for no other node.
    return of(
            clients,
            isGroup ? subject : "",
            0,
            fromMillis,
            nowMillis,
            0,
            UnheardServices.Source.NONE)
        .compose(answer -> {
          // A downtime may end at the alert's start: during a partition, a node can date the
          // alert from a row that later turns out to be the recovery.
          List<Downtime> own =
              answer.availability.downtimes().stream()
                  .filter(one -> one.toMillis() >= foundMillis - AlertTable.CLOCK_NOISE_MILLIS)
                  .toList();
          NavigableMap<Long, Long> unknowns = answer.availability.unknowns();
          if (own.isEmpty()) {
            long millis = unknownAfter(unknowns, foundMillis, wellMillis);
            return Future.succeededFuture(
                Optional.of(new Incident(foundMillis, foundMillis + millis, 0, 0, millis))
                    .filter(unknown -> millis > 0));
          }
          Downtime first = own.get(0);
          boolean isCut = first.fromMillis() - fromMillis == first.unknownBeforeMillis();
          if (isCut && backMillis < LOOK_BACK_MILLIS_MAX) {
            return incident(alert, foundMillis, wellMillis, nowMillis, 16 * backMillis);
          }
          // An open alert cannot say what is unknown, and a new subject has no time before.
          long beforeMillis =
              wellMillis == 0 || isCut ? 0 : unknownBefore(unknowns, first.fromMillis());
          long afterMillis = unknownAfter(unknowns, own.get(own.size() - 1).toMillis(), wellMillis);
          return Future.succeededFuture(Optional.of(sum(own, beforeMillis, afterMillis)));
        });
  }

  /** Returns the length of the unknown time that ends at a time, or 0. */
  private static long unknownBefore(NavigableMap<Long, Long> unknowns, long atMillis) {
    var last = unknowns.lowerEntry(atMillis);
    long millis = last == null || last.getValue() < atMillis ? 0 : atMillis - last.getKey();
    return millis < UNKNOWN_MILLIS_MIN ? 0 : millis;
  }

  /** Returns for how long all is unknown from about one time on, at most until another; or 0. */
  private static long unknownAfter(
      NavigableMap<Long, Long> unknowns, long atMillis, long untilMillis) {
    var next = unknowns.floorEntry(atMillis + UNKNOWN_MILLIS_MIN);
    long millis = next == null ? 0 : Math.min(next.getValue(), untilMillis) - atMillis;
    return millis < UNKNOWN_MILLIS_MIN ? 0 : millis;
  }

  private static Incident sum(List<Downtime> downtimes, long beforeMillis, long afterMillis) {
    Downtime first = downtimes.get(0);
    Downtime last = downtimes.get(downtimes.size() - 1);
    long unknownInLastMillis = last.toMillis() - last.fromMillis() - last.downMillis();
    long unknownMillis =
        last.unknownBeforeMillis() - first.unknownBeforeMillis() + unknownInLastMillis;
    return new Incident(
        first.fromMillis() - beforeMillis,
        last.toMillis() + afterMillis,
        downtimes.stream().mapToLong(Downtime::downMillis).sum(),
        (int) downtimes.stream().filter(Downtime::isOutage).count(),
        beforeMillis + unknownMillis + afterMillis);
  }
}
