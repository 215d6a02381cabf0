package io.phial.node.query;

import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.core.spec.Profile;
import io.phial.node.api.ClientJson;
import io.phial.node.api.Json;
import io.phial.node.api.TraceResponse;
import io.phial.node.cluster.NodeBus;
import io.phial.node.owner.Shards;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads a client's trace on the node that monitors the client. Thread-safe. */
final class TraceQueries {
  private static final String OPERATION = "trace";

  /** Smaller changes of the wall clock are ignored, so that a beat keeps its time. */
  private static final long CLOCK_STEP_MILLIS = 100;

  private final String selfId;
  private final Shards clients;
  private final NodeBus bus;
  private long offsetMillis;

  TraceQueries(String selfId, Shards clients, NodeBus bus) {
    this.selfId = selfId;
    this.clients = clients;
    this.bus = bus;
  }

  void serve() {
    bus.serve(
        OPERATION,
        id ->
            local(id.toString(StandardCharsets.UTF_8))
                .map(trace -> Buffer.buffer(trace.map(Json::encode).orElse(new byte[0]))));
  }

  /** The result is empty if the client has just moved or been forgotten. */
  Future<Optional<TraceResponse>> of(ClientJson client) {
    return client.home().equals(selfId)
        ? local(client.id())
        : bus.request(
                client.home(), OPERATION, Buffer.buffer(client.id()), ClusterQueries.PEER_TIMEOUT)
            .map(TraceQueries::decode);
  }

  private static Optional<TraceResponse> decode(Buffer body) {
    return body.length() == 0
        ? Optional.empty()
        : Optional.of(Json.decode(body.getBytes(), TraceResponse.class));
  }

  private Future<Optional<TraceResponse>> local(String id) {
    return clients.ofId(id).ask((asked, now) -> read(asked.shard(), id, now));
  }

  private Optional<TraceResponse> read(Shard shard, String id, long nowNanos) {
    int row = shard.rowOf(id);
    if (row == Shard.NONE) {
      return Optional.empty();
    }
    ClientSnapshot client = shard.snapshot(row, nowNanos);
    Profile profile = clients.profiles().of(client.spec().profile());
    return Optional.of(
        TraceResponse.of(shard.traces().read(row, nowNanos), client, profile, clockOffsetMillis()));
  }

  private synchronized long clockOffsetMillis() {
    long measured = System.currentTimeMillis() - Math.floorDiv(System.nanoTime(), 1_000_000L);
    if (Math.abs(measured - offsetMillis) > CLOCK_STEP_MILLIS) {
      offsetMillis = measured;
    }
    return offsetMillis;
  }
}
