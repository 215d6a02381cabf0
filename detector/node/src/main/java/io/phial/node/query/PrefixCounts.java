package io.phial.node.query;

import io.phial.core.registry.Verdict;
import io.phial.node.api.Json;
import io.phial.node.store.NodeBus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the clients under some prefixes on every node, for readers that may not see all. That
 * takes a scan, so a node reuses each result for twenty times as long as its scan took. Nothing
 * runs between requests. Thread-safe.
 */
final class PrefixCounts {
  private static final String OPERATION = "prefix-counts";
  private static final Duration PEER_TIMEOUT = Duration.ofMillis(500);
  private static final int REUSE_FACTOR = 20;
  private static final long REUSE_NANOS_MIN = 300_000_000L;
  private static final long REUSE_NANOS_MAX = 30_000_000_000L;
  private static final int SCANS_MAX = 1024;

  /** After this wait, the previous result stands in for a running scan. */
  private static final long WAIT_MILLIS = 100;

  record Counts(Map<Verdict, Long> clients) {}

  private record Result(Counts counts, long validUntilNanos) {}

  private record Scan(Future<Result> result, @Nullable Result previous) {}

  private final ClientPages pages;
  private final NodeBus bus;
  private final Map<List<String>, Scan> scans = new LinkedHashMap<>(16, 0.75f, true);

  PrefixCounts(ClientPages pages, NodeBus bus) {
    this.pages = pages;
    this.bus = bus;
  }

  void serve() {
    bus.serve(
        OPERATION,
        body ->
            local(List.of(Json.decode(body.getBytes(), String[].class)))
                .map(counts -> Buffer.buffer(Json.encode(counts))));
  }

  /** Returns the counts of each node that answered. */
  Future<Map<String, Map<Verdict, Long>>> of(
      List<String> prefixes, String self, List<String> peers) {
    Map<String, Future<Counts>> asked = new HashMap<>();
    asked.put(self, local(prefixes));
    Buffer question = Buffer.buffer(Json.encode(prefixes));
    for (String peer : peers) {
      asked.put(
          peer,
          bus.request(peer, OPERATION, question, PEER_TIMEOUT)
              .map(body -> Json.decode(body.getBytes(), Counts.class)));
    }
    return Future.join(List.copyOf(asked.values()))
        .otherwiseEmpty()
        .map(
            done ->
                asked.entrySet().stream()
                    .filter(node -> node.getValue().succeeded())
                    .collect(
                        Collectors.toMap(
                            Map.Entry::getKey, node -> node.getValue().result().clients())));
  }

  private Future<Counts> local(List<String> prefixes) {
    Scan scan = latestScan(prefixes, System.nanoTime());
    Future<Result> result = scan.result();
    if (!result.isComplete() && scan.previous() != null) {
      result = result.timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS).otherwise(scan.previous());
    }
    return result.map(Result::counts);
  }

  private synchronized Scan latestScan(List<String> prefixes, long nowNanos) {
    Scan scan = scans.get(prefixes);
    if (scan != null && !scan.result().isComplete()) {
      return scan;
    }
    Result last = scan == null ? null : scan.result().result();
    long overdueNanos = last == null ? Long.MAX_VALUE : nowNanos - last.validUntilNanos();
    if (scan == null || overdueNanos > 0) {
      scan =
          new Scan(
              pages.count(prefixes).map(counts -> result(counts, nowNanos)),
              overdueNanos < REUSE_NANOS_MAX ? last : null);
      scans.put(prefixes, scan);
      if (scans.size() > SCANS_MAX) {
        scans.remove(scans.keySet().iterator().next());
      }
    }
    return scan;
  }

  private static Result result(Map<Verdict, Long> counts, long startNanos) {
    long now = System.nanoTime();
    long reuseNanos = Math.min(REUSE_NANOS_MAX, REUSE_FACTOR * (now - startNanos));
    return new Result(new Counts(counts), now + Math.max(REUSE_NANOS_MIN, reuseNanos));
  }
}
