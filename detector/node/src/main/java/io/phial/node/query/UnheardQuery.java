package io.phial.node.query;

import io.phial.Verdict;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.NodeQueries;
import io.phial.node.availability.UnheardServices;
import io.phial.node.availability.UnheardServices.LastBeats;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Asks all nodes which of some services are UNKNOWN now. Thread-safe. */
public record UnheardQuery(NodeQueries queries, LongSupplier epochMillis)
    implements UnheardServices.Source {
  /** Long enough to do without a node that does not answer. */
  private static final long WAIT_MILLIS = ClusterQueries.PEER_TIMEOUT.toMillis() * 3 / 2;

  @Override
  public Future<LastBeats> among(Set<String> ids) {
    return ask(ids)
        .timeout(WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .map(this::lastBeats)
        .otherwise(new LastBeats(Map.of(), true));
  }

  /** A list scans all clients, so a single one is looked up. */
  private Future<ClientsResponse> ask(Set<String> ids) {
    String first = Collections.min(ids);
    if (ids.size() == 1) {
      return queries
          .client(first, false)
          .map(found -> new ClientsResponse(0, false, found.stream().toList()));
    }
    int[] start = first.codePoints().toArray();
    int shared = Arrays.mismatch(start, Collections.max(ids).codePoints().toArray());
    String prefix = new String(start, 0, shared) + "*";
    return queries.clients(
        new ClientsQuery(Verdict.UNKNOWN, ClientsQuery.LIMIT_MAX, "", false, prefix));
  }

  private LastBeats lastBeats(ClientsResponse answer) {
    long nowMillis = epochMillis.getAsLong();
    Map<String, Long> beats = new HashMap<>();
    for (ClientJson client : answer.clients()) {
      if (client.verdict().equals(Verdict.UNKNOWN.name()) && client.kind().equals("service")) {
        beats.put(client.id(), nowMillis - client.silenceMs());
      }
    }
    return new LastBeats(beats, answer.partial() || answer.total() > answer.clients().size());
  }
}
