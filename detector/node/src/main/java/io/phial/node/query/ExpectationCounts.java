package io.phial.node.query;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.phial.core.health.Health;
import io.phial.core.shard.Shard;
import io.phial.node.admin.CertificateExpiries;
import io.phial.node.admin.Expectations;
import io.phial.node.api.ExpectationsResponse;
import io.phial.node.api.GroupsResponse;
import io.phial.node.api.Json;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the live clients of all expectations on all nodes. One {@link GroupScan} serves all
 * groups. Single clients need no scan. Thread-safe.
 */
public final class ExpectationCounts {

  private static final String OPERATION = "expectation-counts";
  private static final long METRICS_MILLIS = 5_000;
  private static final long SHARED_NANOS = 300_000_000L;

  /** For this long, the last complete count makes up for members that a takeover hides. */
  public static final long BRIDGE_NANOS = 30_000_000_000L;

  /**
   * What one node counted.
   *
   * @param live by {@link Expectation#text}, for the groups with members and for the single clients
   *     that are live
   * @param failing the single clients that are live but failing, as when half of their checks fail
   * @param known a hash of the expectations that it has counted
   * @param settings the node's {@code SettingsApplier.hash}
   * @param slots how many slots it has counted
   */
  record Counts(Map<String, Long> live, Set<String> failing, int known, int settings, int slots) {
    static final Counts MISSING = new Counts(Map.of(), Set.of(), 0, 0, 0);

    Counts {
      live = Map.copyOf(live);
      // A node of the previous version does not send it.
      failing = failing == null ? Set.of() : Set.copyOf(failing);
    }
  }

  private final Expectations table;
  private final CertificateExpiries certificates;
  private final Shards shards;
  private final ClusterQueries queries;
  private final NodeBus bus;
  private final MultiGauge spare;
  private Map<String, Long> lastSeries = Map.of();
  private final IntSupplier settingsHash;
  private final GroupScan scan = new GroupScan();
  private final Map<String, Integer> settingsOfPeers = new ConcurrentHashMap<>();
  private final Set<String> wereMet = ConcurrentHashMap.newKeySet();
  private final Rounds ofAll = new Rounds(false);

  /** The alerts and the metric ask often, and need no single client. */
  private final Rounds ofGroups = new Rounds(true);

  private final class Rounds {
    final boolean isOnlyGroups;
    @Nullable Future<ExpectationsResponse> last;
    long version;
    long lastNanos;
    Map<String, Long> complete = Map.of();
    long completeNanos;

    Rounds(boolean isOnlyGroups) {
      this.isOnlyGroups = isOnlyGroups;
    }

    List<Expectation> asked() {
      return List.copyOf((isOnlyGroups ? table.groups() : table.all()).values());
    }
  }

  /** Creates the counter without starting it. */
  public ExpectationCounts(
      Expectations table,
      IntSupplier settingsHash,
      CertificateExpiries certificates,
      Shards shards,
      ClusterQueries queries,
      NodeBus bus,
      MeterRegistry meters) {
    this.table = table;
    this.settingsHash = settingsHash;
    this.certificates = certificates;
    this.shards = shards;
    this.queries = queries;
    this.bus = bus;
    this.spare = MultiGauge.builder("phial.group.spare.members").register(meters);
  }

  /** Answers other nodes and keeps the metric current. Call once, before the view store starts. */
  public void start(Vertx vertx) {
    bus.serve(
        OPERATION,
        body ->
            local((body.length() == 0 ? ofAll : ofGroups).asked())
                .map(counts -> Buffer.buffer(Json.encode(counts))));
    vertx.setPeriodic(METRICS_MILLIS, timer -> ofGroups());
  }

  /**
   * Counts in the whole cluster. Requests that arrive close together share a round. Never fails.
   */
  public Future<ExpectationsResponse> get() {
    return get(ofAll);
  }

  /** As {@link #get}, without the single clients. */
  public Future<ExpectationsResponse> ofGroups() {
    return get(ofGroups);
  }

  private synchronized Future<ExpectationsResponse> get(Rounds rounds) {
    long nowNanos = System.nanoTime();
    Future<ExpectationsResponse> round = rounds.last;
    if (round == null
        || (round.isComplete() && nowNanos - rounds.lastNanos > SHARED_NANOS)
        || rounds.version != table.version()) {
      rounds.lastNanos = nowNanos;
      rounds.version = table.version();
      List<Expectation> all = rounds.asked();
      List<Future<Counts>> parts = new ArrayList<>();
      List<String> peers = queries.peers();
      settingsOfPeers.keySet().retainAll(peers);
      if (!table.all().isEmpty()) {
        peers.forEach(peer -> parts.add(ask(peer, rounds)));
        parts.add(
            local(all)
                .timeout(timeout().toMillis(), TimeUnit.MILLISECONDS)
                .otherwise(Counts.MISSING));
      }
      round = Future.all(parts).map(done -> sum(rounds, all, done.list()));
      rounds.last = round;
    }
    return round;
  }

  /** Returns whether this node has ever seen a group at its present minimum. */
  public boolean wasMet(Expectation group) {
    return wereMet.contains(group.text());
  }

  /** Returns what is wrong, one sentence each. */
  public List<String> problems() {
    return settingsOfPeers.entrySet().stream()
        .filter(peer -> peer.getValue() != settingsHash.getAsInt())
        .map(peer ->
            "the expectations or mutes in the settings differ between this node and "
                + peer.getKey()
                + ", so only new ones take effect")
        .toList();
  }

  /** Asks whether all live nodes declare the same in their settings. Never fails. */
  public Future<Boolean> doSettingsAgree() {
    List<Future<Counts>> answers =
        queries.peers().stream().map(peer -> ask(peer, ofGroups)).toList();
    return Future.all(answers)
        .map(_ ->
            answers.stream().allMatch(it -> it.result().settings() == settingsHash.getAsInt()));
  }

  /** A count that always came too late would keep every alert from closing. */
  private Duration timeout() {
    return Duration.ofMillis(500 + table.all().size() / 10);
  }

  private Future<Counts> ask(String peer, Rounds rounds) {
    return bus.request(
            peer, OPERATION, Buffer.buffer(rounds.isOnlyGroups ? "groups" : ""), timeout())
        .map(body -> Json.decode(body.getBytes(), Counts.class))
        .onSuccess(counts -> settingsOfPeers.put(peer, counts.settings()))
        .otherwise(Counts.MISSING);
  }

  private synchronized ExpectationsResponse sum(
      Rounds rounds, List<Expectation> all, List<Counts> nodes) {
    boolean isPartial =
        table.mayBeOutdated() || (!all.isEmpty() && queries.isPartial(nodes, Counts::slots));
    List<String> keys = all.stream().map(Expectation::text).toList();
    int known = keys.hashCode();
    Map<String, Long> counted = new HashMap<>();
    Set<String> failing = new HashSet<>();
    for (Counts node : nodes) {
      failing.addAll(node.failing());
      isPartial |= !all.isEmpty() && node.known() != known;
      node.live().forEach((key, live) -> counted.merge(key, live, Long::sum));
    }
    if (!isPartial) {
      rounds.complete = counted;
      rounds.completeNanos = System.nanoTime();
    } else if (System.nanoTime() - rounds.completeNanos < BRIDGE_NANOS) {
      rounds.complete.forEach((key, live) -> counted.merge(key, live, Math::max));
    }
    List<ExpectationsResponse.ExpectationJson> rows = new ArrayList<>();
    Map<String, Long> series = new HashMap<>();
    for (Expectation one : all) {
      ControllerStatus management = one.management();
      long live =
          management != null && management.live() >= 0
              ? management.live()
              : counted.getOrDefault(one.text(), 0L);
      String source = table.isFromSettings(one.id()) ? "settings" : "api";
      rows.add(
          ExpectationsResponse.ExpectationJson.of(
              one, live, failing.contains(one.id()), source, certificates.endMillis(one.id())));
      if (one.isGroup()) {
        series.put(one.id(), live - one.min());
        if (!isPartial && live >= one.min()) {
          wereMet.add(one.text());
        }
      }
    }
    wereMet.retainAll(new HashSet<>(keys));
    if (!series.equals(lastSeries)) {
      lastSeries = series;
      spare.register(
          series.entrySet().stream()
              .map(it -> MultiGauge.Row.of(Tags.of("group", it.getKey()), it.getValue()))
              .toList(),
          true);
    }
    return new ExpectationsResponse(isPartial, rows);
  }

  private Future<Counts> local(List<Expectation> all) {
    Map<String, Long> live = new ConcurrentHashMap<>();
    Set<String> failing = ConcurrentHashMap.newKeySet();
    List<Future<Integer>> slots = new ArrayList<>();
    for (ShardLoop shard : shards.all()) {
      slots.add(shard.ask((own, now) -> lookUp(own, all, live, failing, now)));
    }
    Map<String, String> groups =
        all.stream()
            .filter(Expectation::isGroup)
            .collect(Collectors.toMap(Expectation::id, Expectation::text));
    if (!groups.isEmpty()) {
      var query = new GroupCounts.Query("", Rights.ALL.read(), groups.keySet(), true);
      slots.add(scan.get(queries.pages, query).map(found -> copy(found, groups, live)));
    }
    return Future.all(slots)
        .map(done -> slots.stream().map(Future::result).reduce(Shards::steadySlots).orElse(0))
        .map(covered ->
            new Counts(
                live,
                failing,
                all.stream().map(Expectation::text).toList().hashCode(),
                settingsHash.getAsInt(),
                covered));
  }

  private static int copy(
      NodeResult<GroupsResponse> from, Map<String, String> keys, Map<String, Long> to) {
    from.value().groups().stream()
        .filter(group -> keys.containsKey(group.id()))
        .forEach(group -> to.put(keys.get(group.id()), group.live()));
    return from.slots();
  }

  /** Counts the single clients of one shard, and returns how many slots that covers. */
  private int lookUp(
      ShardLoop shard,
      List<Expectation> all,
      Map<String, Long> live,
      Set<String> failing,
      long nowNanos) {
    for (Expectation one : all) {
      if (!one.isGroup() && shards.ofId(one.id()) == shard) {
        int row = shard.shard().rowOf(one.id());
        Health health = row == Shard.NONE ? null : shard.health().of(row, one.id(), nowNanos);
        if (health != null && health.isLive()) {
          live.put(one.text(), 1L);
          if (health.isFailing()) {
            failing.add(one.id());
          }
        }
      }
    }
    return shard.owner().loadedSlots();
  }
}
