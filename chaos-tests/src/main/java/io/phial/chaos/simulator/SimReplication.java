package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.core.replication.DiskState;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.node.replication.Disk;
import io.phial.node.replication.Peers;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ServiceStatePage;
import io.phial.node.replication.ServiceTimingStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Connects one real {@link ReplicatedStore} with its node, as {@code ReplicationWiring} does. */
final class SimReplication implements Disk, Peers, ServiceTimingStore {
  private static final long BYTES_MAX = 64 << 20;
  private static final long SYNC_NANOS_MAX = 10 * MILLI;

  final ReplicatedStore replicatedStore;

  private final SimProcess process;
  private final SimLoop loop;

  SimReplication(SimProcess process) {
    this.process = process;
    loop = new SimLoop(process);
    var options =
        new ReplicatedStore.Options(process.id, true, BYTES_MAX, process.random.nextLong());
    replicatedStore = new ReplicatedStore(options, loop, this, this);
  }

  @Override
  public Future<DiskState> load() {
    return Future.succeededFuture(process.disk.load());
  }

  /** A transaction is lost with its process until it commits. The answer takes a while longer. */
  @Override
  public Future<Void> write(DiskState changes) {
    return afterDiskAccess()
        .compose(begun -> afterInserting(process.slowdown == 0 ? 0 : changes.rows().size()))
        .compose(committing -> process.disk.write(changes))
        .onSuccess(committed -> process.disk.seenAtMillis = loop.epochMillis())
        .compose(committed -> afterDiskAccess());
  }

  @Override
  public Future<List<Row>> read(SequenceRange range) {
    return afterDiskAccess().map(read -> process.disk.read(range));
  }

  @Override
  public Future<List<Row>> latestVerdicts(int countMax) {
    return afterDiskAccess().map(read -> process.disk.latestVerdicts(countMax));
  }

  @Override
  public Future<ServiceStatePage> states(int[] slots) {
    return afterDiskAccess().map(read -> process.disk.states(slots));
  }

  @Override
  public Future<ServiceStatePage> states(String node, int[] slots) {
    return process.bus.request(node, other -> other.replicatedStore.onStates(slots));
  }

  /** No run lasts until a removal expires. */
  @Override
  public Future<List<SequenceRange>> removedServices(long bornBeforeMillis) {
    return Future.succeededFuture(List.of());
  }

  @Override
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    return afterDiskAccess()
        .andThen(done -> process.disk.timings.putAll(process.disk.isFull ? Map.of() : bySlot));
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    return afterDiskAccess().map(read -> new TreeMap<>(process.disk.timings));
  }

  /** The database has a thread of its own, which takes turns with the others. */
  private Future<Void> afterInserting(int rows) {
    if (rows == 0) {
      return Future.succeededFuture();
    }
    int part = (int) Math.min(rows, 1 + SYNC_NANOS_MAX / (CpuCosts.ROW.nanos * process.slowdown));
    process.spend(CpuCosts.ROW, part);
    Promise<Void> turn = Promise.promise();
    process.inbox.later(0, turn::complete);
    return turn.future().compose(next -> afterInserting(rows - part));
  }

  private Future<Void> afterDiskAccess() {
    Promise<Void> done = Promise.promise();
    loop.afterPoll(process.random.nextLong(SYNC_NANOS_MAX), done::complete);
    return done.future();
  }

  @Override
  public List<String> ids() {
    return replicatedStore.nodes().peers(process.gossip(), process.store.memberIds());
  }

  @Override
  public boolean hasOtherSeeds() {
    return !List.of(process.node.info.gossip()).equals(process.cluster.seeds);
  }

  @Override
  public void publish(RowBatch batch) {
    for (SimProcess other : process.run.processes()) {
      if (!other.equals(process)) {
        process.bus.send(other, there -> there.replicatedStore.onRows(batch));
      }
    }
  }

  @Override
  public Future<?> store(String node, RowBatch batch) {
    return process.bus.request(node, other -> other.replicatedStore.onStore(batch));
  }

  @Override
  public Future<Inventory> ask(String node, InventoryRequest question) {
    return process.bus.request(
        node, other -> Future.succeededFuture(other.replicatedStore.onQuestion(question)));
  }

  @Override
  public Future<RowBatch> fetch(String node, SequenceRange range) {
    return process.bus.request(node, other -> other.replicatedStore.onFetch(range));
  }
}
