package io.phial.node.query;

import io.phial.core.registry.Verdict;
import io.phial.node.api.GroupsAnswer;
import io.phial.node.api.GroupsAnswer.Group;
import io.phial.node.api.Json;
import io.phial.node.query.GroupTally.Query;
import io.phial.node.store.NodeBus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the clients under some prefixes on every node, in total or by group. That takes a scan, so
 * a node reuses each result for twenty times as long as its scan took. Nothing runs between
 * requests. Thread-safe.
 */
final class PrefixCounts {
  private static final String OPERATION = "prefix-counts";
  private static final String GROUPS = "groups";
  private static final Duration PEER_TIMEOUT = Duration.ofMillis(500);
  private static final int REUSE_FACTOR = 20;
  private static final long REUSE_NANOS_MIN = 300_000_000L;
  private static final long REUSE_NANOS_MAX = 30_000_000_000L;
  private static final int SCANS_MAX = 1024;

  /** After this wait, the previous result stands in for a running scan. */
  private static final long WAIT_MILLIS = 100;

  record Counts(Map<Verdict, Long> clients) {}

  private record Result(GroupsAnswer counts, long validUntilNanos) {}

  private record Scan(Future<Result> result, @Nullable Result previous) {}

  private final ClientPages pages;
  private final NodeBus bus;
  private final Map<Query, Scan> scans = new LinkedHashMap<>(16, 0.75f, true);

  PrefixCounts(ClientPages pages, NodeBus bus) {
    this.pages = pages;
    this.bus = bus;
  }

  void serve() {
    bus.serve(
        OPERATION,
        body ->
            total(List.of(Json.decode(body.getBytes(), String[].class)))
                .map(counts -> Buffer.buffer(Json.encode(counts))));
    bus.serve(
        GROUPS,
        body ->
            local(Json.decode(body.getBytes(), Query.class))
                .map(counts -> Buffer.buffer(Json.encode(counts))));
  }

  /** Returns the counts of each node that answered. */
  Future<Map<String, Map<Verdict, Long>>> of(
      List<String> prefixes, String self, List<String> peers) {
    Map<String, Future<Map<Verdict, Long>>> asked = new HashMap<>();
    asked.put(self, total(prefixes).map(Counts::clients));
    for (String peer : peers) {
      asked.put(peer, ask(peer, OPERATION, prefixes, Counts.class).map(Counts::clients));
    }
    return answered(asked);
  }

  /** Returns the worst groups of the whole cluster, at most {@code limit}. */
  Future<GroupsAnswer> groups(Query query, int limit, String self, List<String> peers) {
    Map<String, Future<GroupsAnswer>> asked = new HashMap<>();
    asked.put(self, local(query));
    peers.forEach(peer -> asked.put(peer, ask(peer, GROUPS, query, GroupsAnswer.class)));
    return answered(asked)
        .compose(
            parts -> {
              GroupsAnswer sum =
                  GroupsAnswer.sum(parts.values(), parts.size() < asked.size(), limit);
              if (query.only() != null
                  || parts.values().stream().allMatch(part -> part.rest().hasNoClients())) {
                return Future.succeededFuture(sum);
              }
              // One shard may have listed a group that another folded into its rest. A second scan
              // for the chosen groups makes their counts exact.
              Set<String> chosen = sum.groups().stream().map(Group::id).collect(Collectors.toSet());
              Query again = new Query(query.prefix(), query.readable(), chosen);
              return groups(again, limit, self, peers)
                  .map(exact -> GroupsAnswer.sum(List.of(exact), sum.partial(), limit));
            });
  }

  private <T> Future<T> ask(String peer, String operation, Object question, Class<T> reply) {
    return bus.request(peer, operation, Buffer.buffer(Json.encode(question)), PEER_TIMEOUT)
        .map(body -> Json.decode(body.getBytes(), reply));
  }

  private static <T> Future<Map<String, T>> answered(Map<String, Future<T>> asked) {
    return Future.join(List.copyOf(asked.values()))
        .otherwiseEmpty()
        .map(
            done ->
                asked.entrySet().stream()
                    .filter(node -> node.getValue().succeeded())
                    .collect(
                        Collectors.toMap(Map.Entry::getKey, node -> node.getValue().result())));
  }

  private Future<Counts> total(List<String> prefixes) {
    return local(new Query("", prefixes, Set.of())).map(all -> new Counts(all.total().clients()));
  }

  private Future<GroupsAnswer> local(Query query) {
    Scan scan = latestScan(query, System.nanoTime());
    Future<Result> result = scan.result();
    if (!result.isComplete() && scan.previous() != null) {
      result = result.timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS).otherwise(scan.previous());
    }
    return result.map(Result::counts);
  }

  private synchronized Scan latestScan(Query query, long nowNanos) {
    Scan scan = scans.get(query);
    if (scan != null && !scan.result().isComplete()) {
      return scan;
    }
    Result last = scan == null ? null : scan.result().result();
    long overdueNanos = last == null ? Long.MAX_VALUE : nowNanos - last.validUntilNanos();
    if (scan == null || overdueNanos > 0) {
      scan =
          new Scan(
              pages.count(query).map(counts -> result(counts, nowNanos)),
              overdueNanos < REUSE_NANOS_MAX ? last : null);
      scans.put(query, scan);
      if (scans.size() > SCANS_MAX) {
        scans.remove(scans.keySet().iterator().next());
      }
    }
    return scan;
  }

  private static Result result(GroupsAnswer counts, long startNanos) {
    long now = System.nanoTime();
    long reuseNanos = Math.min(REUSE_NANOS_MAX, REUSE_FACTOR * (now - startNanos));
    return new Result(counts, now + Math.max(REUSE_NANOS_MIN, reuseNanos));
  }
}
