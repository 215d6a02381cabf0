package io.phial.node.query;

import io.phial.Verdict;
import io.phial.core.shard.BeatStatistics;
import io.phial.node.api.Json;
import io.phial.node.api.NodeJson;
import io.phial.node.api.NodesResponse;
import io.phial.node.api.SummaryResponse;
import io.phial.node.cluster.NodeBus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the reports of all nodes into a summary. Requests that arrive close together share one
 * round of questions, and nothing runs between requests. Thread-safe.
 */
final class ClusterSummary {
  private static final String OPERATION = "summary";
  private static final long WAIT_MILLIS = 250;
  private static final long SHARED_NANOS = 300_000_000L;

  /** A node that has not answered by then is also asked through another node. */
  private static final long RELAY_AFTER_MILLIS = 100;

  /** A reply that is too late for its own round still serves the next one. */
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(1);

  /** How long a report stands in for a late one, so that a busy node's counts do not flicker. */
  private static final long REPORT_AGE_NANOS_MAX = 2_000_000_000L;

  private record Received(NodeSummary report, long atNanos) {}

  private final NodeBus bus;
  private final String clusterName;
  private final ClusterQueries queries;
  private final Supplier<NodeSummary> ownReport;
  private final Map<String, Received> received = new ConcurrentHashMap<>();
  private @Nullable Future<SummaryResponse> round;
  private long roundNanos;

  ClusterSummary(
      NodeBus bus, String clusterName, ClusterQueries queries, Supplier<NodeSummary> ownReport) {
    this.bus = bus;
    this.clusterName = clusterName;
    this.queries = queries;
    this.ownReport = ownReport;
  }

  /** An empty request asks for this node's report. Any other names the node to pass it on to. */
  void serve() {
    bus.serve(
        OPERATION,
        body ->
            body.length() == 0
                ? Future.succeededFuture(Buffer.buffer(Json.encode(ownReport.get())))
                : request(body.toString(StandardCharsets.UTF_8), ""));
  }

  synchronized Future<SummaryResponse> get(long nowNanos) {
    if (round == null || (round.isComplete() && nowNanos - roundNanos > SHARED_NANOS)) {
      roundNanos = nowNanos;
      List<String> peers = queries.peers();
      received.keySet().retainAll(peers);
      received.values().removeIf(old -> nowNanos - old.atNanos() > REPORT_AGE_NANOS_MAX);
      round =
          Future.join(peers.stream().map(peer -> ask(peer, peers, nowNanos)).toList())
              .timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS)
              .transform(done -> queries.nodes())
              .map(this::summarize);
    }
    return round;
  }

  // A link that is cut one way carries no TCP in either direction. Without the relay, the nodes at
  // its ends could not show it.
  private Future<?> ask(String peer, List<String> peers, long nowNanos) {
    Future<Buffer> direct = request(peer, "");
    Future<Buffer> relayed =
        direct
            .timeout(RELAY_AFTER_MILLIS, TimeUnit.MILLISECONDS)
            .recover(late -> relay(peer, peers));
    return Future.any(direct, relayed)
        .map(any -> direct.succeeded() ? direct.result() : relayed.result())
        .map(body -> Json.decode(body.getBytes(), NodeSummary.class))
        .andThen(reply -> {
          if (reply.succeeded()) {
            received.put(peer, new Received(reply.result(), nowNanos));
          }
        });
  }

  private Future<Buffer> relay(String target, List<String> peers) {
    List<String> others = peers.stream().filter(peer -> !peer.equals(target)).toList();
    return others.isEmpty()
        ? Future.failedFuture("no other node can ask " + target)
        : request(others.get(ThreadLocalRandom.current().nextInt(others.size())), target);
  }

  private Future<Buffer> request(String peer, String target) {
    return bus.request(peer, OPERATION, Buffer.buffer(target), REPLY_TIMEOUT);
  }

  private SummaryResponse summarize(NodesResponse known) {
    Map<String, NodeSummary> reports = new HashMap<>();
    received.forEach((id, reply) -> reports.put(id, reply.report()));
    reports.put(known.self(), ownReport.get());
    Map<Verdict, Long> clients = new EnumMap<>(Verdict.class);
    BeatStatistics statistics = BeatStatistics.NONE;
    double beatsPerSecond = 0;
    for (NodeSummary report : reports.values()) {
      report.clients().forEach((verdict, count) -> clients.merge(verdict, count, Long::sum));
      statistics = statistics.plus(report.statistics());
      beatsPerSecond += report.beatsPerSecond();
    }
    return new SummaryResponse(
        System.currentTimeMillis(),
        known.self(),
        clusterName,
        queries.isPartial(reports.values(), NodeSummary::slots),
        clients,
        beatsPerSecond,
        SummaryResponse.Mistakes.of(statistics),
        known.nodes().stream().map(row -> node(row, reports.get(row.id()))).toList(),
        List.of(),
        reports.values().stream()
            .flatMap(report -> report.restarting().stream())
            .sorted()
            .distinct()
            .toList());
  }

  private static SummaryResponse.Node node(NodeJson row, @Nullable NodeSummary report) {
    return new SummaryResponse.Node(
        row.id(),
        row.state(),
        row.reason(),
        row.zone(),
        row.endpoints().url(),
        row.slots(),
        report != null,
        report == null ? null : (Long) report.clientsTotal(),
        report == null ? null : (Double) report.beatsPerSecond(),
        report == null ? null : report.impaired(),
        report == null ? List.of() : report.problems(),
        report == null ? List.of() : report.peers());
  }
}
