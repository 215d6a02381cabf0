package io.phial.node.replication;

import io.phial.core.replication.Row;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The starts of a job's runs that have no end yet, as its row lists them. Two rows of a job merge
 * to the union of their starts. Not thread-safe.
 *
 * <p>Each start has a lead: by how many milliseconds it came before the latest start in the row's
 * record. No step of a clock and no restart changes that.
 */
final class OpenStarts {
  private static final String KEY = "starts";

  /**
   * A job whose runs all hang must not grow. It keeps the first start and the latest ones. The
   * second stands for all that were dropped, and has the lead of the earliest of them. So a success
   * in between cannot make the next hang late.
   */
  private static final int STARTS_MAX = 16;

  /** The lead of each start, by its logical clock. */
  private final NavigableMap<Long, Long> leads = new TreeMap<>();

  private final long endClock;

  /** Creates an empty set, which ignores the starts up to the logical clock of the last end. */
  OpenStarts(long endClock) {
    this.endClock = endClock;
  }

  /** Returns whether a row lists any start. Most do not, so this parses nothing. */
  static boolean areIn(Row job) {
    return job.text().details().contains('"' + KEY + "\":");
  }

  /** Returns whether two rows list the same starts, or none. */
  static boolean areSame(Row job, Row other) {
    return listedIn(job).equals(listedIn(other));
  }

  /** Adds the starts of a row whose latest one has this lead. Returns whether any was new. */
  boolean addAll(Row job, long leadMillis) {
    Set<Long> before = Set.copyOf(leads.keySet());
    listedIn(job).forEach((clock, millis) -> add(clock, millis + leadMillis));
    return !leads.keySet().equals(before);
  }

  private static Map<Long, Long> listedIn(Row job) {
    Map<Long, Long> listed = areIn(job) ? RowJsonParser.read(job, OpenStarts::read) : null;
    return listed == null ? Map.of() : listed;
  }

  private static Map<Long, Long> read(JsonObject details) {
    JsonObject json = details.getJsonObject(KEY);
    Map<Long, Long> listed = new TreeMap<>();
    json.fieldNames().forEach(it -> listed.put(Long.valueOf(it), json.getLong(it).longValue()));
    return listed;
  }

  /** Adds a start, unless it is known or has ended. */
  void add(long clock, long leadMillis) {
    if (clock > endClock) {
      leads.putIfAbsent(clock, leadMillis);
    }
    if (leads.size() > STARTS_MAX) {
      Map.Entry<Long, Long> dropped = leads.higherEntry(leads.firstKey());
      leads.remove(dropped.getKey());
      leads.merge(leads.higherKey(dropped.getKey()), dropped.getValue(), Math::max);
    }
  }

  /** Lists the starts in the details of a row. */
  void writeTo(JsonObject details) {
    JsonObject json = new JsonObject();
    leads.forEach((clock, millis) -> json.put(clock.toString(), millis));
    if (!json.isEmpty()) {
      details.put(KEY, json);
    }
  }

  /** Returns the Unix time of the first start, given that of the latest one. */
  long firstMillis(long latestMillis) {
    return leads.isEmpty() ? latestMillis : latestMillis - leads.firstEntry().getValue();
  }
}
