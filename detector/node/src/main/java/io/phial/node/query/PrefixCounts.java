package io.phial.node.query;

import io.phial.Verdict;
import io.phial.common.LruMap;
import io.phial.node.api.GroupsResponse;
import io.phial.node.api.GroupsResponse.Group;
import io.phial.node.api.Json;
import io.phial.node.api.SummaryResponse;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.NodeBus;
import io.phial.node.query.GroupCounts.Query;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Counts the clients under some prefixes on every node, in total or by group. Thread-safe. */
final class PrefixCounts {
  private static final String OPERATION = "groups";
  private static final Duration PEER_TIMEOUT = Duration.ofMillis(500);

  // A total takes under 1 KB, and a list of groups up to 50 KB.
  private static final int TOTALS_MAX = 1024;
  private static final int LISTS_MAX = 128;

  private final ClusterQueries queries;
  private final String self;
  private final NodeBus bus;
  private final Map<Query, GroupScan> totals = new LruMap<>(TOTALS_MAX);
  private final Map<Query, GroupScan> lists = new LruMap<>(LISTS_MAX);

  PrefixCounts(ClusterQueries queries, String self, NodeBus bus) {
    this.queries = queries;
    this.self = self;
    this.bus = bus;
  }

  void serve() {
    bus.serve(
        OPERATION,
        body -> local(Json.decode(body.getBytes(), Query.class)).map(NodeResult::encode));
  }

  /** Returns a summary with only the clients that the caller may read. */
  Future<SummaryResponse> narrow(Future<SummaryResponse> whole, Rights rights) {
    return ask(new Query("", rights.read(), Set.of(), false))
        .compose(parts -> {
          Map<String, Map<Verdict, Long>> counts = new HashMap<>();
          parts.forEach((node, part) -> counts.put(node, part.value().total().clients()));
          boolean isPartial = queries.isPartial(parts.values(), NodeResult::slots);
          return whole.map(answer -> answer.withOnly(counts, isPartial, rights::mayRead));
        });
  }

  /** Returns the worst groups of the whole cluster, at most {@code limit}. */
  Future<GroupsResponse> groups(Query query, int limit) {
    return ask(query)
        .compose(parts -> {
          List<GroupsResponse> all = parts.values().stream().map(NodeResult::value).toList();
          GroupsResponse sum =
              GroupsResponse.sum(all, queries.isPartial(parts.values(), NodeResult::slots), limit);
          if (query.only() != null || all.stream().allMatch(part -> part.rest().hasNoClients())) {
            return Future.succeededFuture(sum);
          }
          // One shard may have listed a group that another merged into its rest. A second scan
          // for the chosen groups makes their counts exact.
          Set<String> chosen = sum.groups().stream().map(Group::id).collect(Collectors.toSet());
          Query again = new Query(query.prefix(), query.readable(), chosen, false);
          return groups(again, limit)
              .map(exact -> GroupsResponse.sum(List.of(exact), sum.partial(), limit));
        });
  }

  /** Returns the answers of the nodes that gave one. */
  private Future<Map<String, NodeResult<GroupsResponse>>> ask(Query query) {
    Map<String, NodeResult<GroupsResponse>> answers = new ConcurrentHashMap<>();
    List<Future<?>> asked = new ArrayList<>();
    asked.add(local(query).map(own -> answers.put(self, own)));
    for (String peer : queries.peers()) {
      asked.add(
          bus.request(peer, OPERATION, Buffer.buffer(Json.encode(query)), PEER_TIMEOUT)
              .map(body -> answers.put(peer, NodeResult.decode(body, GroupsResponse.class))));
    }
    return Future.join(asked).otherwiseEmpty().map(answers);
  }

  private synchronized Future<NodeResult<GroupsResponse>> local(Query query) {
    Map<Query, GroupScan> scans = query.limit() == 0 ? totals : lists;
    return scans.computeIfAbsent(query, absent -> new GroupScan()).get(queries.pages, query);
  }
}
