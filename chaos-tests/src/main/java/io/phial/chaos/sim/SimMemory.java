package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;

import io.phial.core.memory.Batch;
import io.phial.core.memory.DiskState;
import io.phial.core.memory.Row;
import io.phial.core.memory.Span;
import io.phial.node.memory.Disk;
import io.phial.node.memory.Memory;
import io.phial.node.memory.Peers;
import io.phial.node.memory.StatePage;
import io.phial.node.memory.TimingStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Connects one real {@link Memory} with its node, as {@code NodeMemory} does. */
final class SimMemory implements Disk, Peers, TimingStore {
  private static final long BYTES_MAX = 64 << 20;
  private static final long SYNC_NANOS_MAX = 10 * MILLI;

  final Memory memory;

  private final SimProcess process;
  private final SimLoop loop;

  SimMemory(SimProcess process) {
    this.process = process;
    loop = new SimLoop(process);
    var options = new Memory.Options(process.id, true, BYTES_MAX, process.random.nextLong());
    memory = new Memory(options, loop, this, this);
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
  public Future<List<Row>> read(Span span) {
    return afterDiskAccess().map(read -> process.disk.read(span));
  }

  @Override
  public Future<List<Row>> latestVerdicts(int countMax) {
    return afterDiskAccess().map(read -> process.disk.latestVerdicts(countMax));
  }

  @Override
  public Future<StatePage> states(int[] slots) {
    return afterDiskAccess().map(read -> process.disk.states(slots));
  }

  @Override
  public Future<StatePage> states(String node, int[] slots) {
    return process.bus.request(node, other -> other.memory.onStates(slots));
  }

  /** No run lasts until a removal expires. */
  @Override
  public Future<List<Span>> removedServices(long bornBeforeMillis) {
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
    int part = (int) Math.min(rows, 1 + SYNC_NANOS_MAX / (Work.ROW.nanos * process.slowdown));
    process.spend(Work.ROW, part);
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
    return memory.nodes().peers(process.gossip(), process.store.memberIds());
  }

  @Override
  public boolean hasOtherSeeds() {
    return !List.of(process.node.info.gossip()).equals(process.cluster.seeds);
  }

  @Override
  public void publish(Batch batch) {
    for (SimProcess other : process.run.processes()) {
      if (!other.equals(process)) {
        process.bus.send(other, there -> there.memory.onRows(batch));
      }
    }
  }

  @Override
  public Future<?> store(String node, Batch batch) {
    return process.bus.request(node, other -> other.memory.onStore(batch));
  }

  @Override
  public Future<Inventory> ask(String node, Question question) {
    return process.bus.request(
        node, other -> Future.succeededFuture(other.memory.onQuestion(question)));
  }

  @Override
  public Future<Batch> fetch(String node, Span span) {
    return process.bus.request(node, other -> other.memory.onFetch(span));
  }
}
