package io.phial.node.replication;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.placement.Slots;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The replicated stores of a few nodes, without threads, sockets or files. The test moves the time.
 */
public final class ReplicatedStoresFixture {
  private static final long AWAIT_MILLIS_MAX = 20_000;

  private record Task(Node node, long atMillis, long number, Runnable work) {}

  /** The room for the facts of the nodes that are created from now on. */
  public long bytesMax = 1L << 30;

  private final Map<String, Node> nodes = new TreeMap<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atMillis).thenComparingLong(Task::number));
  private volatile long nowMillis;
  private long lastTask;

  /** Creates a node without starting it. It takes the place and the disk of one with this id. */
  public Node node(String id) {
    return node(id, 0);
  }

  /** As above, with a wall clock that is ahead from the start. */
  public Node node(String id, long aheadMillis) {
    Node before = nodes.get(id);
    if (before != null) {
      before.kill();
    }
    Node node = new Node(id, before == null ? new MapDisk() : before.disk, aheadMillis);
    nodes.put(id, node);
    return node;
  }

  /** Ends a node. The next one with its id has an empty disk. */
  public void destroy(String id) {
    nodes.remove(id).kill();
  }

  /** Moves the time, and runs what is due. */
  public synchronized void pass(long millis) {
    long endMillis = nowMillis + millis;
    List<Task> held = new ArrayList<>();
    while (!tasks.isEmpty() && tasks.element().atMillis <= endMillis) {
      Task task = tasks.remove();
      nowMillis = Math.max(nowMillis, task.atMillis);
      if (task.node.isFrozen) {
        held.add(task);
      } else if (task.node.isAlive) {
        task.work.run();
      }
    }
    tasks.addAll(held);
    nowMillis = endMillis;
  }

  /** Moves the time in one step, as if all nodes stood still. */
  public synchronized void skip(long millis) {
    nowMillis += millis;
  }

  /** Moves the time until a result is there. Throws its failure. */
  public <T> T await(Future<T> result) {
    for (long millis = 0; !result.isComplete() && millis < AWAIT_MILLIS_MAX; millis++) {
      pass(1);
    }
    if (!result.isComplete()) {
      throw new AssertionError("no result within " + AWAIT_MILLIS_MAX + " ms");
    }
    return result.await();
  }

  /** One process. */
  public final class Node implements Loop, Peers {
    public final String id;
    public final MapDisk disk;
    public final ReplicatedStore replicatedStore;

    /** How far its wall clock is ahead. */
    public long aheadMillis;

    /** While true, it runs nothing, and the others do not list it. */
    public boolean isFrozen;

    /** While false, no message reaches or leaves it, although the nodes list each other. */
    public boolean isOnBus = true;

    /** While true, it is alone on its side of a partition. */
    public boolean isCutOff;

    /** While true, it loses what it publishes. The others can still fetch that. */
    public boolean losesPublications;

    /** Whether it was told to join other nodes. */
    public boolean hasSeeds;

    private boolean isAlive = true;
    private boolean isStarted;

    private Node(String id, MapDisk disk, long aheadMillis) {
      this.aheadMillis = aheadMillis;
      this.id = id;
      this.disk = disk;
      replicatedStore =
          new ReplicatedStore(
              new ReplicatedStore.Options(id, true, bytesMax, random.nextLong()), this, disk, this);
    }

    /** Loads the disk and joins the others. Add the listeners first. */
    public Node start() {
      Future<Void> loaded = replicatedStore.load();
      pass(0);
      await(loaded);
      isStarted = true;
      Future<?> compared = replicatedStore.compareWallClocks();
      pass(0);
      await(compared);
      replicatedStore.start(id);
      pass(0);
      return this;
    }

    /** Ends the process. Its disk keeps what was written. */
    public void kill() {
      isAlive = false;
      isFrozen = false;
    }

    @Override
    public long nowNanos() {
      return (nowMillis + id.hashCode() * 1_000L) * MILLI;
    }

    @Override
    public long epochMillis() {
      return 1_000_000_000_000L + nowMillis + aheadMillis;
    }

    @Override
    public void later(long millis, Runnable task) {
      synchronized (ReplicatedStoresFixture.this) {
        tasks.add(new Task(this, nowMillis + millis, ++lastTask, task));
      }
    }

    @Override
    public List<String> ids() {
      return nodes.values().stream()
          .filter(other -> other != this && other.isStarted && other.isAlive && !other.isFrozen)
          .filter(other -> !isCutOff && !other.isCutOff)
          .map(other -> other.id)
          .toList();
    }

    private boolean reaches(String other) {
      return isOnBus && ids().contains(other) && nodes.get(other).isOnBus;
    }

    @Override
    public boolean hasOtherSeeds() {
      return hasSeeds;
    }

    @Override
    public void publish(RowBatch batch) {
      for (Node other : nodes.values()) {
        if (!losesPublications && reaches(other.id)) {
          other.later(1, () -> other.replicatedStore.onRows(batch));
        }
      }
    }

    @Override
    public Future<?> store(String node, RowBatch batch) {
      return request(node, other -> other.onStore(batch));
    }

    @Override
    public Future<Inventory> ask(String node, InventoryRequest question) {
      return request(node, other -> Future.succeededFuture(other.onQuestion(question)));
    }

    @Override
    public Future<RowBatch> fetch(String node, SequenceRange range) {
      return request(node, other -> other.onFetch(range));
    }

    @Override
    public Future<ServiceStatePage> states(String node, int[] slots) {
      return request(node, other -> other.onStates(slots));
    }

    private <T> Future<T> request(String node, Function<ReplicatedStore, Future<T>> handler) {
      Promise<T> reply = Promise.promise();
      if (reaches(node)) {
        Node other = nodes.get(node);
        other.later(
            1,
            () ->
                handler
                    .apply(other.replicatedStore)
                    .onComplete(done -> later(1, () -> reply.handle(done))));
      }
      return within(TIMEOUT_MILLIS, reply.future());
    }
  }

  /** A disk that writes at once. */
  public static final class MapDisk implements Disk {
    /** While true, a write or a read of states never ends. */
    public boolean hangs;

    /** Verdicts are read at once, but are returned only when this is complete. */
    public Future<Void> readEnds = Future.succeededFuture();

    private final Map<List<String>, Row> facts = new HashMap<>();
    private final Map<SequenceRange, Row> history = new HashMap<>();
    private final Map<List<String>, Row> services = new HashMap<>();
    private final List<SequenceRange> held = new ArrayList<>();
    private final List<SequenceRange> expired = new ArrayList<>();
    private DiskState last = DiskState.EMPTY;

    @Override
    public Future<DiskState> load() {
      return Future.succeededFuture(
          new DiskState(
              last.clock(),
              last.runningMillis(),
              List.of(),
              List.copyOf(facts.values()),
              List.copyOf(held),
              List.copyOf(expired)));
    }

    @Override
    public Future<Void> write(DiskState changes) {
      if (hangs) {
        return Promise.<Void>promise().future();
      }
      services.values().removeIf(SequenceRangeSet.of(changes.discarded())::contains);
      changes.discarded().forEach(range -> held.removeIf(old -> old.stream() == range.stream()));
      changes.deleted().forEach(fact -> facts.remove(name(fact)));
      for (Row row : changes.rows()) {
        if (row.lane() == ReplicationLane.FACTS) {
          facts.put(name(row), row);
        } else if (row.hasServiceState()) {
          services.merge(row.serviceKey(), row, Row::merge);
        } else {
          history.put(SequenceRange.of(row), row);
        }
      }
      services
          .values()
          .removeIf(row -> row.isRemoval() && SequenceRangeSet.of(changes.expired()).contains(row));
      replace(held, changes.held());
      replace(expired, changes.expired());
      last = changes;
      return Future.succeededFuture();
    }

    @Override
    public Future<ServiceStatePage> states(int[] slots) {
      List<Row> rows =
          services.values().stream()
              .filter(row -> Arrays.binarySearch(slots, Slots.slotOf(row.text().subject())) >= 0)
              .toList();
      return hangs
          ? Promise.<ServiceStatePage>promise().future()
          : Future.succeededFuture(new ServiceStatePage(rows, slots.length, true));
    }

    @Override
    public Future<List<SequenceRange>> removedServices(long bornBeforeMillis) {
      return Future.succeededFuture(
          services.values().stream()
              .filter(row -> row.isRemoval() && row.bornMillis() < bornBeforeMillis)
              .map(row -> new SequenceRange(row.stream(), 1, row.number()))
              .toList());
    }

    private static List<String> name(Row fact) {
      return List.of(fact.text().kind(), fact.text().subject());
    }

    private static void replace(List<SequenceRange> all, List<SequenceRange> changed) {
      changed.forEach(range -> all.removeIf(old -> old.stream() == range.stream()));
      all.addAll(changed);
    }

    @Override
    public Future<List<Row>> read(SequenceRange range) {
      return Future.succeededFuture(
          Stream.concat(history.values().stream(), services.values().stream())
              .filter(row -> row.stream() == range.stream())
              .filter(row -> row.number() >= range.first() && row.number() <= range.last())
              .sorted(Comparator.comparingLong(Row::number))
              .limit(RowBatch.ROWS_MAX + 1)
              .toList());
    }

    @Override
    public Future<List<Row>> latestVerdicts(int countMax) {
      return readEnds.map(
          history.values().stream()
              .filter(row -> row.lane() == ReplicationLane.VERDICTS)
              .sorted(Comparator.comparingLong(row -> -row.bornMillis()))
              .limit(countMax)
              .toList());
    }
  }
}
