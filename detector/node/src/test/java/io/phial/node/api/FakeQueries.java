package io.phial.node.api;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.health.Health;
import io.phial.core.shard.BeatStatistics;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.auth.Rights;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Fake query results with two nodes and any number of clients, built from core records. */
final class FakeQueries implements NodeQueries {
  final TreeMap<String, ClientJson> clients = new TreeMap<>();
  final List<ClientsQuery> asked = new ArrayList<>();
  volatile HealthReport ready =
      new HealthReport(Map.of("view", HealthReport.OK, "gossip", HealthReport.OK));
  volatile List<String> nodeUrls = List.of();
  volatile boolean isFailing;
  volatile boolean isSilent;

  FakeQueries client(String id, Verdict verdict) {
    ClientSpec spec = new ClientSpec(id, 0, 1, Transport.UDP, 1_000_000_000L, false);
    clients.put(
        id,
        ClientJson.of(
            new ClientSnapshot(
                spec,
                verdict,
                0.12345,
                250_000_000L,
                17,
                0.0125,
                1_500_000_000L,
                -2_000_001L,
                5_000_000_000L,
                0,
                List.of(),
                "beat 0.25 s ago",
                "as declared",
                0),
            "n1",
            42,
            List.of(),
            verdict == Verdict.DEAD ? Health.DEAD : Health.WELL,
            "beat 0.25 s ago"));
    return this;
  }

  private <T> Future<T> answer(T value) {
    if (isSilent) {
      return Promise.<T>promise().future();
    }
    return isFailing
        ? Future.failedFuture(new IllegalStateException("secret detail"))
        : Future.succeededFuture(value);
  }

  @Override
  public Future<NodesResponse> nodes() {
    return answer(
        new NodesResponse(
            "n1",
            7,
            1,
            true,
            List.of(),
            List.of(row("n1", PeerState.ALIVE), row("n2", PeerState.SUSPECT))));
  }

  @Override
  public List<String> nodeUrls() {
    return nodeUrls;
  }

  @Override
  public String secureUrl(String url) {
    return url;
  }

  private static NodeJson row(String id, PeerState state) {
    NodeInfo node =
        new NodeInfo(
            id,
            "z1",
            new Endpoint("10.0.0.1", 1),
            new Endpoint("10.0.0.1", 2),
            new Endpoint("10.0.0.1", 3),
            new Endpoint("::1", 4),
            100);
    return NodeJson.of(
        new PeerStatus(
            node,
            1764000000L,
            state,
            2.00049,
            120_500_000L,
            345_678L,
            true,
            state == PeerState.ALIVE,
            false,
            false,
            "heard"),
        2048);
  }

  @Override
  public synchronized Future<ClientsResponse> clients(ClientsQuery query) {
    asked.add(query);
    List<ClientJson> matching =
        clients.values().stream()
            .filter(row -> query.matches(Verdict.valueOf(row.verdict())))
            .toList();
    return answer(
        new ClientsResponse(
            matching.size(),
            false,
            matching.stream()
                .filter(row -> row.id().compareTo(query.after()) > 0)
                .limit(query.limit())
                .toList()));
  }

  @Override
  public Future<Optional<ClientJson>> client(String id, boolean local) {
    return answer(Optional.ofNullable(clients.get(id)));
  }

  @Override
  public Future<SummaryResponse> summary(Rights rights) {
    var peer = new SummaryResponse.Peer("n2", "SUSPECT", true, 5, 1200, 0.3, false);
    Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
    for (Verdict verdict : Verdict.values()) {
      counts.put(verdict, 1L);
    }
    return answer(
        new SummaryResponse(
            1,
            "n1",
            "test",
            true,
            counts,
            2.0,
            SummaryResponse.Mistakes.of(BeatStatistics.NONE),
            List.of(
                new SummaryResponse.Node(
                    "n1",
                    "ALIVE",
                    "this node",
                    "",
                    "http://[::1]:4",
                    2048,
                    true,
                    5L,
                    2.0,
                    null,
                    List.of(),
                    List.of(peer)),
                new SummaryResponse.Node(
                    "n2",
                    "SUSPECT",
                    "silent",
                    "",
                    "http://[::1]:5",
                    2048,
                    false,
                    null,
                    null,
                    null,
                    List.of(),
                    List.of())),
            List.of(),
            List.of()));
  }

  @Override
  public Future<GroupsResponse> groups(String prefix, int limit, Rights rights) {
    return answer(GroupsResponse.sum(List.of(), false, limit));
  }

  @Override
  public Future<Optional<TraceResponse>> trace(String id) {
    var trace =
        new TraceResponse(2, 1, List.of(1L), List.of(List.of(1L, 0.5)), 4, 8, null, 9L, null);
    return answer(Optional.ofNullable(clients.get(id)).map(row -> trace));
  }

  @Override
  public Future<HealthReport> live() {
    return answer(new HealthReport(Map.of("loops", HealthReport.OK)));
  }

  @Override
  public ViewResponse view() {
    return new ViewResponse(3, false, List.of("n1", "n2"), List.of(0, 1, 1));
  }

  @Override
  public Future<HealthReport> ready() {
    return answer(ready);
  }
}
