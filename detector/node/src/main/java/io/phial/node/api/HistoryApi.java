package io.phial.node.api;

import io.phial.core.replication.Row;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.auth.Rights;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.database.HistoryReader;
import io.phial.node.database.HistoryTable;
import io.phial.node.database.HistoryTable.Page;
import io.phial.node.database.HistoryTable.Position;
import io.phial.node.database.HistoryTable.Search;
import io.phial.node.database.IdRanges;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.limits.FairQueue;
import io.phial.node.replication.NotificationRows;
import io.phial.node.replication.ReplicatedStore;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Answers questions about the past from this node's database. Thread-safe; no method blocks. */
public final class HistoryApi {
  /** The kind of the entries about ejections. */
  public static final String EJECTION = "ejection";

  private static final List<String> KINDS_OF_CLIENTS =
      List.of(
          "client",
          "run",
          HistoryReader.CHECKS,
          EJECTION,
          "alert",
          NotificationRows.KIND,
          "change");

  /** Any read right shows these, as it shows the events about nodes. */
  private static final List<String> KINDS_OF_NODES = List.of("node", UptimeRecorder.KIND);

  private static final int LAST_VERDICTS = 5;

  /** No answer waits longer for the newest rows to be written, nor a client's for its verdicts. */
  private static final long DISK_MILLIS_MAX = 250;

  private final Vertx vertx;
  private final ReplicatedStore replicatedStore;
  private final HistoryTable saved;
  private final AvailabilityQuery availability;
  private final FairQueue lookUps = new FairQueue("look-ups", 64, 0);

  /** Creates the endpoints. */
  public HistoryApi(
      Vertx vertx,
      ReplicatedStore replicatedStore,
      HistoryTable saved,
      AvailabilityQuery availability) {
    this.vertx = vertx;
    this.replicatedStore = replicatedStore;
    this.saved = saved;
    this.availability = availability;
  }

  /** Checks a request for {@code /v1/history}, and returns the work that answers it. */
  Supplier<Future<Buffer>> list(Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    IdRanges wanted = subjects(parameters);
    IdRanges readable = wanted.and(IdRanges.ofPrefixes(rights.read()));
    Map<String, IdRanges> kinds = new LinkedHashMap<>();
    KINDS_OF_CLIENTS.forEach(kind -> kinds.put(kind, readable));
    KINDS_OF_NODES.forEach(kind -> kinds.put(kind, wanted));
    if (parameters.containsKey("kind")) {
      kinds.keySet().retainAll(parameters.get("kind").lines().toList());
    }
    String author = parameters.getOrDefault("author", "");
    if (!author.isEmpty()) {
      kinds.keySet().retainAll(List.of("change"));
    }
    long fromMillis = time(parameters, "from", 0);
    long toMillis = time(parameters, "to", Long.MAX_VALUE);
    checkOrder(fromMillis, toMillis);
    Position before = Position.startOf(toMillis);
    if (parameters.containsKey("after")) {
      before = Collections.min(List.of(before, HistoryResponses.position(parameters.get("after"))));
    }
    var search =
        new Search(
            kinds,
            fromMillis,
            before,
            Integer.parseInt(parameters.get("limit")),
            author,
            parameters.getOrDefault("state", ""));
    return () ->
        isPartial()
            .compose(isPartial ->
                saved.search(search).compose(page -> encode(page, readable, isPartial)));
  }

  private Future<Buffer> encode(Page page, IdRanges ids, boolean isPartial) {
    return encode(() -> HistoryResponses.history(page, saved.keptSinceMillis(ids), isPartial));
  }

  private Future<Buffer> encode(Callable<Object> answer) {
    return vertx.executeBlocking(() -> Buffer.buffer(Json.encode(answer.call())), false);
  }

  /** Checks a request for {@code /v1/availability}, and returns the work that answers it. */
  Supplier<Future<Buffer>> availability(Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    IdRanges clients = subjects(parameters).and(IdRanges.ofPrefixes(rights.read()));
    long nowMillis = replicatedStore.epochMillis();
    long toMillis = Math.min(nowMillis, time(parameters, "to", nowMillis));
    long fromMillis = time(parameters, "from", Math.max(0, toMillis - TimeUnit.DAYS.toMillis(1)));
    checkOrder(fromMillis, toMillis);
    int minimum = Integer.parseInt(parameters.getOrDefault("min", "0"));
    int parts = Integer.parseInt(parameters.get("parts"));
    // The members that a caller cannot see would count as missing.
    String prefix = parameters.getOrDefault("prefix", "");
    String group = rights.mayRead(prefix) || rights.mayRead(prefix + "/") ? prefix : "";
    return () ->
        isPartial()
            .compose(isPartial ->
                availability
                    .of(clients, group, minimum, fromMillis, toMillis, parts)
                    .compose(found ->
                        encode(() ->
                            HistoryResponses.availability(
                                found.availability(),
                                found.unknown(),
                                fromMillis,
                                toMillis,
                                isPartial || found.isPartial()))));
  }

  /** Waits briefly for the newest rows to reach the disk, and tells whether any may be missing. */
  private Future<Boolean> isPartial() {
    return replicatedStore
        .whenSaved()
        .compose(done ->
            replicatedStore
                .loop()
                .call(() -> Future.succeededFuture(replicatedStore.mayLackHistory())))
        .timeout(DISK_MILLIS_MAX, TimeUnit.MILLISECONDS)
        .otherwise(true);
  }

  /** Adds a client's earlier verdicts if the disk answers at once. Never fails. */
  Future<ClientJson> withLastVerdicts(ClientJson client) {
    return lookUps
        .run(
            ClientIds.tenant(client.id()),
            () ->
                replicatedStore
                    .whenSaved()
                    .transform(done -> saved.latest("client", client.id(), LAST_VERDICTS)))
        .timeout(DISK_MILLIS_MAX, TimeUnit.MILLISECONDS)
        .map(rows -> client.withHistory(lastVerdicts(rows, client)))
        .otherwise(client);
  }

  /** The owner's last verdict may be on its way, or be a good run, which has no such row. */
  private static List<VerdictJson> lastVerdicts(List<Row> rows, ClientJson client) {
    List<VerdictJson> all = new ArrayList<>();
    rows.stream()
        .sorted(Comparator.comparingLong(Row::clock))
        .map(VerdictJson::of)
        .filter(Objects::nonNull)
        .forEach(all::add);
    for (VerdictJson last : Objects.requireNonNullElse(client.history(), List.<VerdictJson>of())) {
      if (all.stream().allMatch(row -> row.at() < last.at())) {
        all.add(last);
      }
    }
    return all.subList(Math.max(0, all.size() - LAST_VERDICTS), all.size());
  }

  private static IdRanges subjects(Map<String, String> parameters)
      throws InvalidParameterException {
    String id = parameters.getOrDefault("subject", "");
    String prefix = parameters.getOrDefault("prefix", "");
    if (!id.isEmpty() && !prefix.isEmpty()) {
      throw new InvalidParameterException("give either subject or prefix, not both");
    }
    return id.isEmpty() ? IdRanges.ofPrefixes(List.of(prefix)) : IdRanges.of(id);
  }

  private static long time(Map<String, String> parameters, String name, long ifAbsent) {
    return parameters.containsKey(name) ? Long.parseLong(parameters.get(name)) : ifAbsent;
  }

  /** An empty time has an empty answer, but swapped times are a mistake. */
  private static void checkOrder(long fromMillis, long toMillis) throws InvalidParameterException {
    if (fromMillis > toMillis) {
      throw new InvalidParameterException("from must not be later than to, or than the present");
    }
  }
}
