package io.phial.node.api;

import io.phial.Verdict;
import io.phial.core.replication.Row;
import io.phial.node.database.DeadClientSearch;
import io.phial.node.database.HistoryTable;
import io.phial.node.limits.FairQueue;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Finds the <i>former</i> clients: those that were DEAD when their node dropped them. They take no
 * memory, and are known for as long as the history has their verdict. Thread-safe.
 */
public final class FormerClients {
  /** Nodes may date their verdicts differently, so the one with the latest time may not be last. */
  private static final int LATEST_VERDICTS = 5;

  private final HistoryTable history;
  private final NodeQueries registered;
  private final LongSupplier epochMillis;
  private final FairQueue lookUps = new FairQueue("look-ups of former clients", 4, 512);

  /** Combines the history with the clients that the nodes have registered. */
  public FormerClients(HistoryTable history, NodeQueries registered, LongSupplier epochMillis) {
    this.history = history;
    this.registered = registered;
    this.epochMillis = epochMillis;
  }

  /** Looks for a client that no node has registered. */
  Future<Optional<ClientJson>> find(String id) {
    return lookUps
        .run(ClientIds.tenant(id), () -> history.latest("client", id, LATEST_VERDICTS))
        .map(rows ->
            rows.stream()
                .max(Comparator.comparingLong(Row::clock))
                .filter(last -> last.text().state().equals(Verdict.DEAD.name()))
                .map(last -> ClientJson.former(last, epochMillis.getAsLong())));
  }

  /** Lists the registered clients. A search of the whole cluster also finds former ones. */
  Future<ClientsResponse> list(ClientsQuery query) {
    Future<ClientsResponse> listed = registered.clients(query);
    if (query.search().isEmpty() || query.local() || !query.matches(Verdict.DEAD)) {
      return listed;
    }
    Future<ClientsResponse> listedDead = registered.clients(query.counting(Verdict.DEAD));
    Future<DeadClientSearch.Found> dead =
        history.search(
            new DeadClientSearch(query.search(), query::selects, query.after(), query.limit()));
    return Future.all(listed, listedDead, dead)
        .map(all ->
            merged(listed.result(), listedDead.result().total(), dead.result(), query.limit()));
  }

  /** The history also has the DEAD clients that are still registered. Those count once. */
  private ClientsResponse merged(
      ClientsResponse listed, long listedDead, DeadClientSearch.Found dead, int limit) {
    long nowMillis = epochMillis.getAsLong();
    Map<String, ClientJson> byId = new TreeMap<>();
    listed.clients().forEach(client -> byId.put(client.id(), client));
    for (Row row : dead.rows()) {
      byId.computeIfAbsent(row.text().subject(), id -> ClientJson.former(row, nowMillis));
    }
    List<ClientJson> page = byId.values().stream().limit(limit).toList();
    long former =
        Math.max(
            dead.total() - listedDead,
            page.stream().filter(client -> client.former() != null).count());
    return new ClientsResponse(listed.total() + former, listed.partial(), page);
  }
}
