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
import java.util.ArrayList;
import java.util.LinkedHashMap;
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

  private final ClientPages pages;
  private final NodeBus bus;
  private final Map<Query, GroupScan> totals = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Query, GroupScan> lists = new LinkedHashMap<>(16, 0.75f, true);

  PrefixCounts(ClientPages pages, NodeBus bus) {
    this.pages = pages;
    this.bus = bus;
  }

  void serve() {
    bus.serve(
        OPERATION,
        body ->
            local(Json.decode(body.getBytes(), Query.class))
                .map(counts -> Buffer.buffer(Json.encode(counts))));
  }

  /** Returns the counts of each node that answered. */
  Future<Map<String, Map<Verdict, Long>>> of(
      List<String> prefixes, String self, List<String> peers) {
    return ask(new Query("", prefixes, Set.of(), false), self, peers)
        .map(
            parts ->
                parts.entrySet().stream()
                    .collect(
                        Collectors.toMap(
                            Map.Entry::getKey, node -> node.getValue().total().clients())));
  }

  /** Returns the worst groups of the whole cluster, at most {@code limit}. */
  Future<GroupsAnswer> groups(Query query, int limit, String self, List<String> peers) {
    return ask(query, self, peers)
        .compose(
            parts -> {
              GroupsAnswer sum =
                  GroupsAnswer.sum(parts.values(), parts.size() <= peers.size(), limit);
              if (query.only() != null
                  || parts.values().stream().allMatch(part -> part.rest().hasNoClients())) {
                return Future.succeededFuture(sum);
              }
              // One shard may have listed a group that another folded into its rest. A second scan
              // for the chosen groups makes their counts exact.
              Set<String> chosen = sum.groups().stream().map(Group::id).collect(Collectors.toSet());
              Query again = new Query(query.prefix(), query.readable(), chosen, false);
              return groups(again, limit, self, peers)
                  .map(exact -> GroupsAnswer.sum(List.of(exact), sum.partial(), limit));
            });
  }

  /** Returns the answers of the nodes that gave one. */
  private Future<Map<String, GroupsAnswer>> ask(Query query, String self, List<String> peers) {
    Map<String, GroupsAnswer> answers = new ConcurrentHashMap<>();
    List<Future<?>> asked = new ArrayList<>();
    asked.add(local(query).map(own -> answers.put(self, own)));
    for (String peer : peers) {
      asked.add(
          bus.request(peer, OPERATION, Buffer.buffer(Json.encode(query)), PEER_TIMEOUT)
              .map(body -> answers.put(peer, Json.decode(body.getBytes(), GroupsAnswer.class))));
    }
    return Future.join(asked).otherwiseEmpty().map(answers);
  }

  private synchronized Future<GroupsAnswer> local(Query query) {
    Map<Query, GroupScan> scans = query.limit() == 0 ? totals : lists;
    GroupScan scan = scans.computeIfAbsent(query, absent -> new GroupScan());
    if (scans.size() > (query.limit() == 0 ? TOTALS_MAX : LISTS_MAX)) {
      scans.remove(scans.keySet().iterator().next());
    }
    return scan.get(pages, query);
  }
}
