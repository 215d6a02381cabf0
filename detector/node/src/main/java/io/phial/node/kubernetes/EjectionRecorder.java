package io.phial.node.kubernetes;

import static io.phial.core.kubernetes.EjectionTable.EJECTED;
import static io.phial.core.kubernetes.EjectionTable.ENDED;
import static io.phial.core.kubernetes.EjectionTable.KEPT;
import static io.phial.core.kubernetes.EjectionTable.REFUSED;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.kubernetes.EjectionLimiter;
import io.phial.core.kubernetes.EjectionTable;
import io.phial.core.kubernetes.EjectionTable.Status;
import io.phial.core.replication.Row;
import io.phial.node.api.HistoryApi;
import io.phial.node.api.Json;
import io.phial.node.cluster.NodeBus;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows the decisions about ejections. The deciding node writes their changes to the history, and
 * tells the other nodes of every answer. So any node can show them, and the next one to decide
 * repeats no entry. Thread-safe.
 */
public final class EjectionRecorder {
  private static final String TOPIC = "ejection-status";
  private static final long SWEEP_MILLIS = 1_000;

  record Announcement(String node, String id, Status status) {}

  private final String selfId;
  private final NodeBus bus;
  private final ReplicatedStore history;
  private final EjectionTable table = new EjectionTable();
  private final Map<String, Counter> changes = new HashMap<>();

  /** Creates it without listening yet. */
  public EjectionRecorder(
      String selfId, NodeBus bus, ReplicatedStore history, MeterRegistry meters) {
    this.selfId = selfId;
    this.bus = bus;
    this.history = history;
    for (String state : List.of(EJECTED, KEPT, REFUSED)) {
      Gauge.builder("phial.ejection.pods", () -> count(state)).tag("state", state).register(meters);
    }
    for (String state : List.of(EJECTED, KEPT, REFUSED, ENDED)) {
      changes.put(state, meters.counter("phial.ejection.changes", "state", state));
    }
  }

  /** Follows the other nodes. Call before the view store starts. */
  void start(BooleanSupplier isDeciding) {
    bus.listen(TOPIC, body -> onAnnouncement(Json.decode(body.getBytes(), Announcement.class)));
    history.loop().every(SWEEP_MILLIS, () -> sweep(isDeciding));
  }

  /** Returns the status of a pod, or null if it is not sick. */
  synchronized @Nullable Status statusOf(String id) {
    return table.of(id);
  }

  private synchronized long count(String state) {
    return table.count(state);
  }

  synchronized void onDecision(EjectionLimiter.Request request, EjectionLimiter.Decision decision) {
    Status status = table.after(request, decision, history.epochMillis());
    if (table.put(request.id(), status, System.nanoTime())) {
      write(request.id(), status.state(), status.reason());
    }
    bus.publishToOthers(
        TOPIC, Buffer.buffer(Json.encode(new Announcement(selfId, request.id(), status))));
  }

  private synchronized void onAnnouncement(Announcement news) {
    if (!news.node.equals(selfId)) {
      table.put(news.id, news.status, System.nanoTime());
    }
  }

  private synchronized void sweep(BooleanSupplier isDeciding) {
    List<String> expired = table.expire(System.nanoTime());
    if (!expired.isEmpty() && isDeciding.getAsBoolean()) {
      expired.forEach(
          id -> write(id, ENDED, "its sidecar has stopped asking, or has got no answer"));
    }
  }

  private void write(String id, String state, String reason) {
    String details = JsonObject.of("reason", reason).encode();
    history.append(new Row.Text(HistoryApi.EJECTION, id, state, details));
    Objects.requireNonNull(changes.get(state)).increment();
  }
}
