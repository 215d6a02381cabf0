package io.phial.node.query;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.phial.core.registry.Shard;
import io.phial.node.api.ExpectationsAnswer;
import io.phial.node.api.Json;
import io.phial.node.config.Expectation;
import io.phial.node.owner.Expectations;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.store.NodeBus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the live clients of all expectations on all nodes. One scan serves all groups, and a node
 * reuses its result for twenty times as long as the scan took. Single clients need no scan.
 * Thread-safe.
 */
public final class ExpectationCounts {

  private static final String OPERATION = "expectation-counts";
  private static final Duration TIMEOUT = Duration.ofMillis(500);
  private static final long METRICS_MILLIS = 5_000;
  private static final long SHARED_NANOS = 300_000_000L;
  private static final int REUSE_FACTOR = 20;
  private static final long REUSE_NANOS_MAX = 10_000_000_000L;
  private static final int ROWS_PER_CHUNK = 2_048;

  /** After this wait, the previous result stands in for a running scan. */
  private static final long WAIT_MILLIS = 100;

  /** What one node counted, by {@link Expectation#text}. */
  record Counts(boolean partial, Map<String, Long> live) {
    static final Counts MISSING = new Counts(true, Map.of());

    Counts {
      live = Map.copyOf(live);
    }
  }

  private final Expectations table;
  private final Shards shards;
  private final ClusterQueries queries;
  private final NodeBus bus;
  private final MultiGauge spare;
  private Future<Counts> scan = Future.succeededFuture(Counts.MISSING);
  private Counts previous = Counts.MISSING;
  private Map<String, Expectation> scanned = Map.of();
  private volatile long scanValidUntilNanos = System.nanoTime();
  private @Nullable Future<ExpectationsAnswer> round;
  private Map<String, Expectation> asked = Map.of();
  private long roundNanos;

  /** Creates the counter without starting it. */
  public ExpectationCounts(
      Expectations table,
      Shards shards,
      ClusterQueries queries,
      NodeBus bus,
      MeterRegistry meters) {
    this.table = table;
    this.shards = shards;
    this.queries = queries;
    this.bus = bus;
    this.spare = MultiGauge.builder("phial.group.spare.members").register(meters);
  }

  /** Answers other nodes and keeps the metric current. Call once, before the store starts. */
  public void start(Vertx vertx) {
    bus.serve(OPERATION, none -> local().map(counts -> Buffer.buffer(Json.encode(counts))));
    vertx.setPeriodic(METRICS_MILLIS, timer -> get());
  }

  /**
   * Counts in the whole cluster. Requests that arrive close together share a round. Never fails.
   */
  public synchronized Future<ExpectationsAnswer> get() {
    Map<String, Expectation> all = table.all();
    long nowNanos = System.nanoTime();
    if (round == null
        || (round.isComplete() && nowNanos - roundNanos > SHARED_NANOS)
        || !all.equals(asked)) {
      roundNanos = nowNanos;
      asked = all;
      List<Future<Counts>> parts = new ArrayList<>();
      if (!all.isEmpty()) {
        parts.add(
            local().timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).otherwise(Counts.MISSING));
        queries.peers().forEach(peer -> parts.add(ask(peer)));
      }
      round = Future.all(parts).map(done -> sum(all, done.list()));
    }
    return round;
  }

  private Future<Counts> ask(String peer) {
    return bus.request(peer, OPERATION, Buffer.buffer(), TIMEOUT)
        .map(body -> Json.decode(body.getBytes(), Counts.class))
        .otherwise(Counts.MISSING);
  }

  private ExpectationsAnswer sum(Map<String, Expectation> all, List<Counts> nodes) {
    boolean isPartial = table.mayBeOutdated() || (!all.isEmpty() && queries.view().partial());
    List<ExpectationsAnswer.Row> rows = new ArrayList<>();
    List<MultiGauge.Row<?>> series = new ArrayList<>();
    for (Expectation one : all.values()) {
      long live = 0;
      for (Counts node : nodes) {
        isPartial |= node.partial() || !node.live().containsKey(one.text());
        live += node.live().getOrDefault(one.text(), 0L);
      }
      String source = table.isFromSettings(one.id()) ? "settings" : "api";
      rows.add(
          new ExpectationsAnswer.Row(
              one.id(), one.min(), live, live >= Math.max(1, one.min()), source));
      if (one.isGroup()) {
        series.add(MultiGauge.Row.of(Tags.of("group", one.id()), live - one.min()));
      }
    }
    spare.register(series, true);
    return new ExpectationsAnswer(isPartial, rows);
  }

  private synchronized Future<Counts> local() {
    Map<String, Expectation> all = table.all();
    long startNanos = System.nanoTime();
    if (scan.isComplete() && (startNanos - scanValidUntilNanos > 0 || !all.equals(scanned))) {
      previous = scan.result();
      scanned = all;
      List<Search> searches = shards.all().stream().map(shard -> new Search(shard, all)).toList();
      scan =
          Future.all(searches.stream().map(search -> ClientPages.run(search.loop, search)).toList())
              .map(done -> finish(all, searches, startNanos))
              .otherwise(Counts.MISSING);
    }
    // A shard that hangs must not keep an old count looking current.
    boolean isStale = startNanos - scanValidUntilNanos > REUSE_NANOS_MAX;
    return scan.timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .otherwise(isStale ? Counts.MISSING : previous);
  }

  private Counts finish(Map<String, Expectation> all, List<Search> searches, long startNanos) {
    long nowNanos = System.nanoTime();
    scanValidUntilNanos =
        nowNanos + Math.min(REUSE_NANOS_MAX, REUSE_FACTOR * (nowNanos - startNanos));
    Map<String, Long> live = new HashMap<>();
    all.forEach(
        (id, one) ->
            live.put(
                one.text(),
                searches.stream().mapToLong(search -> search.live.getOrDefault(id, 0L)).sum()));
    return new Counts(searches.stream().anyMatch(search -> search.isPartial), live);
  }

  /** Counts in one shard. */
  private static final class Search implements ClientPages.Stretches {
    private final ShardLoop loop;
    private final Map<String, Expectation> all;
    private final Map<String, Long> live = new HashMap<>();
    private int bound;
    private boolean isPartial;

    Search(ShardLoop loop, Map<String, Expectation> all) {
      this.loop = loop;
      this.all = new HashMap<>(all);
      this.bound = all.values().stream().anyMatch(Expectation::isGroup) ? Integer.MAX_VALUE : 0;
    }

    @Override
    public boolean next(long nowNanos) {
      Shard shard = loop.shard();
      isPartial |= loop.owner().isLoading();
      bound = shard.forEachRowBelow(bound, ROWS_PER_CHUNK, row -> countInGroups(shard, row));
      if (bound > 0) {
        return true;
      }
      for (String id : all.keySet()) {
        int row = shard.rowOf(id);
        if (row != Shard.NONE && shard.isLive(row)) {
          live.merge(id, 1L, Long::sum);
        }
      }
      return false;
    }

    private void countInGroups(Shard shard, int row) {
      String id = shard.isLive(row) ? shard.id(row) : "";
      for (int end = id.indexOf('/'); end >= 0; end = id.indexOf('/', end + 1)) {
        Expectation group = all.get(id.substring(0, end));
        if (group != null && group.isGroup()) {
          live.merge(group.id(), 1L, Long::sum);
        }
      }
    }
  }
}
