package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.core.placement.Slots;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Message;
import io.phial.node.events.VerdictEvent;
import io.phial.node.owner.ClientStore;
import io.phial.node.owner.Shards;
import io.phial.protocol.SessionMasterSecret;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects the shards of a simulated node with the rest of it, and traces what they decide. */
record SimShardOutputs(SimProcess process) implements Shards.Outputs {
  static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(new byte[SessionMasterSecret.BYTES]);

  @Override
  public void send(String node, Message message) {
    process.routing.reply(node, message);
  }

  @Override
  public long watermarkNanos() {
    return process.routing.watermarkNanos();
  }

  @Override
  public void publish(VerdictEvent event, boolean isPartial) {
    trace(event);
    process.events.service.offer(event, isPartial);
  }

  @Override
  public List<Row> save(ServiceState state, @Nullable VerdictEvent event, boolean isPartial) {
    process.spend(CpuCosts.STATE, 1);
    if (process.run.isTraced(Slots.slotOf(state.id()))) {
      long ageMicros = process.replicatedStore.clock() - ServiceState.clockOf(state.version());
      process.log(
          "saves " + state.id() + ", from a report " + ageMicros * 1_000 / MILLI + " ms ago");
    }
    if (event == null) {
      return process.clients.save(state, null, epochMillis());
    }
    trace(event);
    return process.clients.save(
        state, process.events.service.rowOf(event, isPartial), event.atEpochMillis());
  }

  private void trace(VerdictEvent event) {
    if (process.run.isTraced(Slots.slotOf(event.id()))) {
      process.log("decides " + event.id() + " " + event.to() + ": " + event.reason());
    }
  }

  @Override
  public ClientStore store() {
    return process.clients;
  }

  @Override
  public long expectedForNanos(String id) {
    return process.expectations.table.expectedForNanos(id);
  }

  @Override
  public long expectedAgoNanos(String id) {
    return process.expectations.table.expectedAgoNanos(id);
  }

  @Override
  public long epochMillis() {
    return process.epochMillis();
  }

  @Override
  public SessionMasterSecret secret() {
    return SECRET;
  }
}
