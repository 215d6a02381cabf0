package io.phial.node.replication;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.core.alert.NodeProblem;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.Replica;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.eventloop.Loop;
import io.phial.node.replication.Peers.Inventory;
import io.phial.node.replication.Peers.InventoryRequest;
import io.phial.node.replication.WriteQuorums.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's replica of the cluster's facts and history. A write takes effect here at once, and
 * then goes to this node's disk and to all other nodes. Whoever acknowledges it waits for {@link
 * #awaitDurable} first. See {@code docs/how-it-works/durability.md}.
 *
 * <p>Thread-safe, and no method blocks. Results and listeners run on the {@link Loop}. The methods
 * that begin with {@code on} must be called there.
 */
public final class ReplicatedStore {
  /** For this long, a node that has not caught up alerts only about itself. */
  public static final long CATCH_UP_NANOS_MAX = 300 * SECOND;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedStore.class);
  private static final long TICK_MILLIS = 1_000;

  /** The first row after a quiet time goes at once, and the following ones gather for this long. */
  private static final long GATHER_NANOS = 10 * MILLI;

  private static final int BATCHES_PER_TURN = 8;
  private static final int UNSENT_ROWS_MAX = 1 << 15;
  private static final long REMOVAL_MILLIS = TimeUnit.DAYS.toMillis(90);
  static final long SHORT_REMOVAL_MILLIS = TimeUnit.DAYS.toMillis(7);

  /** A crash may lose unconfirmed changes that are younger than this. */
  private static final long UNSAVED_MILLIS_MAX = 2_000;

  /**
   * Admission stops at this backlog. The rest is for gathering rows, and for the transaction that
   * is under way.
   */
  private static final long BACKLOG_MILLIS_MAX =
      UNSAVED_MILLIS_MAX - DiskWriter.GAP_MILLIS_MAX - 700;

  /**
   * If this node's disk needs longer for a page of states, the other nodes are asked for theirs.
   */
  private static final long READ_MILLIS_MAX = 1_000;

  /** Any node that hangs or returns is stranded briefly. After so many ticks, it is uncopied. */
  private static final int STRANDED_TICKS_MIN = 3;

  private static final long SPREAD_MILLIS = 60_000;
  private static final long EXPIRE_TICKS = 600;
  private static final long LEAVE_NANOS_MAX = 2 * SECOND;
  private static final long LEAVE_RETRY_MILLIS = 50;

  /** How many disks must have a row before it is acknowledged. */
  public enum Quorum {
    /**
     * Two disks, or one if no other has stored it within {@value Peers#TIMEOUT_MILLIS} ms. A
     * monitor must always take these.
     */
    TWO_OR_ONE,
    /** The disks of more than half of the {@linkplain QuorumMembers quorum members}. */
    MAJORITY
  }

  /**
   * The settings.
   *
   * @param isShared false if this node never shares its state, whatever its disk remembers
   * @param bytesMax limits the memory of the facts, and again that of the history that waits for
   *     the disk
   * @param random names the streams of this process
   */
  public record Options(String node, boolean isShared, long bytesMax, long random) {}

  private final Options options;
  private final Loop loop;
  private final Disk disk;
  private final Peers peers;
  private final Replica replica;
  private final StorageQuota quota;
  private final DiskWriter writer;
  private final RowAntiEntropy antiEntropy;
  private final QuorumMembers nodes;
  private final PartitionRecovery recovery;
  private final WriteQuorums writeQuorums;
  private final List<Consumer<List<Row>>> listeners = new CopyOnWriteArrayList<>();

  /** For how many ticks each node has been stranded. An entry stays until its rows have come. */
  private final Map<String, Integer> strandedTicks = new ConcurrentHashMap<>();

  // This object's lock guards these four.
  private final ArrayDeque<Row> unsent = new ArrayDeque<>();
  private final List<Request> requests = new ArrayList<>();
  private boolean isFlushPlanned;
  private long flushedNanos;

  private volatile int unsentRows;
  private volatile @Nullable Long startNanos;

  /**
   * Whether this node continues the logical clock of a running one, even if that is behind the time
   * of day. A jump would hide a step of the wall clocks from the rows that are not merged yet.
   */
  private volatile boolean keepsClock;

  private volatile boolean isStaying = true;
  private volatile long loadedMillis;
  private volatile long droppedSinceMillis;
  private volatile long droppedUntilMillis;
  private long droppedRows;
  private long ticks;

  /** For this many more ticks at most, a node that has started waits for the others' states. */
  private volatile int refillTicks;

  private Future<?> overdueRead = Future.succeededFuture();
  private volatile Runnable onStatesDiscarded = () -> {};

  /** Creates an empty replicated store. */
  public ReplicatedStore(Options options, Loop loop, Disk disk, Peers peers) {
    this.options = options;
    this.loop = loop;
    this.disk = disk;
    this.peers = peers;
    String id = options.node;
    long nowNanos = loop.nowNanos();
    flushedNanos = nowNanos - GATHER_NANOS;
    replica = new Replica(id, options.random, options.bytesMax, nowNanos);
    quota = new StorageQuota(options.bytesMax);
    replica.onFact(quota::charge);
    antiEntropy = new RowAntiEntropy(id, replica, peers, loop, new Results());
    writer = new DiskWriter(replica, disk, loop, antiEntropy::fetchHistory);
    nodes = new QuorumMembers(id, this, options.isShared);
    listeners.add(nodes::onRows);
    recovery = new PartitionRecovery(id, peers, loop);
    writeQuorums = new WriteQuorums(id, replica, writer, peers, nodes, loop);
  }

  /** Reads the disk, and passes its facts to the listeners. Call it before the first write. */
  public Future<Void> load() {
    return loop.call(disk::load)
        .map(saved -> {
          // The last row may be from the very millisecond of the last write.
          loadedMillis = saved.held().isEmpty() ? 0 : saved.runningMillis() + 1;
          replica.load(
              new DiskState(
                  saved.clock(),
                  loadedMillis,
                  List.of(),
                  saved.rows(),
                  saved.held(),
                  saved.expired()),
              loop.nowNanos());
          tell(saved.rows());
          loop.every(TICK_MILLIS, writer::onTick);
          return null;
        });
  }

  /**
   * Asks the other nodes for the time of day. Call it before {@link #start}, once the bus works. It
   * takes at most {@value Peers#TIMEOUT_MILLIS} ms, and never fails.
   */
  public Future<?> compareWallClocks() {
    return loop.call(antiEntropy::compareWallClocks)
        .map(answers ->
            keepsClock =
                answers.values().stream().anyMatch(Inventory::isStarted) && !isMerged(answers))
        .otherwiseEmpty();
  }

  /** Returns whether all other quorum members have answered, and have the rows of this disk. */
  private boolean isMerged(Map<String, Inventory> answers) {
    return nodes.ids().stream().allMatch(id -> id.equals(options.node) || answers.containsKey(id))
        && answers.values().stream()
            .filter(Inventory::isComplete)
            .allMatch(it -> SequenceRangeSet.of(it.held()).lacking(replica.held()).isEmpty());
  }

  /**
   * Joins the quorum members, and begins to compare with them. Call it once the bus works.
   *
   * @param previousId of the node that last used this disk
   */
  public void start(String previousId) {
    // The logical clock never goes back. So a wall clock that is ahead must not set it: a node that
    // missed that jump would date its later reports before the earlier ones of all others.
    if (!keepsClock) {
      replica.startClock(Math.min(loop.epochMillis(), epochMillis()), loop.nowNanos());
    }
    startNanos = loop.nowNanos();
    refillTicks = PartitionRecovery.TICKS_MAX;
    loop.later(
        0,
        () -> {
          nodes.join(previousId);
          loop.every(TICK_MILLIS, this::tick);
          tick();
        });
  }

  private void tick() {
    if (isStaying) {
      nodes.onTick(peers.ids(), loop.nowNanos());
    }
    writeQuorums.onTick();
    if (writeQuorums.hasUncopied()) {
      // Otherwise the answers would not name the rows of an earlier process.
      antiEntropy.onGrown(writeQuorums.uncopied());
    }
    antiEntropy.onTick();
    recovery.onTick(nodes.ids(), hasMajority(), clock(), antiEntropy::completeClock);
    List<String> stranded = strandedNodes();
    strandedTicks.keySet().removeIf(id -> !stranded.contains(id) && !unmergedNodes().contains(id));
    stranded.forEach(id -> strandedTicks.merge(id, 1, Integer::sum));
    if (refillTicks > 0 && nodes.isCaughtUp()) {
      refillTicks = peers.ids().stream().anyMatch(antiEntropy::isAhead) ? refillTicks - 1 : 0;
    }
    ticks++;
    // Dropping a removal early costs a node that has missed it only a comparison of all facts.
    if (ticks % 10 == 0 && quota.fullTenant() != null) {
      expire(runningMillis() - TimeUnit.HOURS.toMillis(1));
    } else if (ticks % EXPIRE_TICKS == 1) {
      // Each alert about a new id leaves some removals.
      expire(runningMillis() - (quota.shareUsed() < 0.1 ? REMOVAL_MILLIS : SHORT_REMOVAL_MILLIS));
      disk.removedServices(runningMillis() - SHORT_REMOVAL_MILLIS).onSuccess(replica::expireWithin);
    }
  }

  /** Drops the removals of facts that were written before a running time, on every node. */
  void expire(long bornBeforeMillis) {
    nodes.keepRemovals(bornBeforeMillis);
    replica.expire(bornBeforeMillis);
  }

  /** Tells other nodes that they must not count on this one. Call it first when the node stops. */
  public void beginToStop() {
    isStaying = false;
  }

  /**
   * Hands this node's rows to a node that stays, and then stops counting for the majority. The last
   * node to stop stays a quorum member, because only its disk is sure to have everything. Never
   * fails.
   */
  public Future<?> leave() {
    beginToStop();
    loop.later(0, antiEntropy::beginToLeave);
    long endNanos = loop.nowNanos() + LEAVE_NANOS_MAX;
    return startNanos == null
        ? Future.succeededFuture()
        : loop.within(LEAVE_NANOS_MAX / MILLI + Peers.TIMEOUT_MILLIS, findSuccessor(endNanos))
            .otherwiseEmpty();
  }

  private Future<Void> findSuccessor(long endNanos) {
    return loop.call(() -> Future.any(peers.ids().stream().map(this::askToInherit).toList()))
        .otherwiseEmpty()
        .compose(asked -> {
          if (antiEntropy.hasSuccessor()) {
            return awaitDurable(remove(QuorumMembers.KIND, options.node, ""), Quorum.TWO_OR_ONE);
          }
          return loop.nowNanos() - endNanos >= 0 || !antiEntropy.doesAnyStay()
              ? Future.succeededFuture()
              : loop.timer(LEAVE_RETRY_MILLIS).compose(waited -> findSuccessor(endNanos));
        });
  }

  private Future<Void> askToInherit(String peer) {
    return antiEntropy.sync(peer).expecting(done -> antiEntropy.hasSuccessor());
  }

  /** Returns the thread and the clocks. */
  public Loop loop() {
    return loop;
  }

  /** Returns the nodes whose disks count. */
  public QuorumMembers nodes() {
    return nodes;
  }

  /**
   * Adds a listener for the facts that have changed and for new history, also of this node. A fact
   * may have changed again by then, or be gone, so look it up. Call it before {@link #load}.
   */
  public void listen(Consumer<List<Row>> listener) {
    listeners.add(listener);
  }

  private void tell(List<Row> rows) {
    for (Consumer<List<Row>> listener :
        rows.isEmpty() ? List.<Consumer<List<Row>>>of() : listeners) {
      try {
        listener.accept(rows);
      } catch (RuntimeException e) {
        LOG.error("a listener of the replicated store failed; the others go on", e);
      }
    }
  }

  /** Returns a fact, which may be a removal, or null. */
  public @Nullable Row fact(String kind, String subject) {
    return replica.fact(kind, subject);
  }

  /** Returns a fact, or null if there is none or it was removed. */
  public @Nullable Row present(String kind, String subject) {
    Row fact = fact(kind, subject);
    return fact == null || fact.isRemoval() ? null : fact;
  }

  /** Returns all facts of a kind, with the removals, in no order. */
  public List<Row> facts(String kind) {
    return replica.facts(kind);
  }

  /** Writes a fact in a new generation, so that it supersedes all that this node has seen of it. */
  public synchronized Row declare(Row.Text text) {
    long clock = clock();
    return write(text, clock, clock);
  }

  /** Throws {@link StorageQuota.FullException} unless there is room for all these facts. */
  public synchronized void admitAll(List<Row.Text> facts) {
    quota.admitAll(facts, fact -> present(fact.kind(), fact.subject()));
  }

  /** Edits a fact, or declares it. An edit loses to a removal that this node has not seen. */
  public synchronized Row put(Row.Text text) {
    Row before = present(text.kind(), text.subject());
    return before == null ? declare(text) : write(text, before.generation(), clock());
  }

  /**
   * Removes a fact if there is one. Returns its removal, which may be an earlier one, or nothing.
   */
  public synchronized List<Row> remove(String kind, String subject, String author) {
    Row before = fact(kind, subject);
    if (before == null || before.isRemoval()) {
      return before == null ? List.of() : List.of(before);
    }
    var text = new Row.Text(kind, subject, Row.REMOVED, "{}", author);
    return List.of(write(text, before.generation(), clock()));
  }

  /** Writes a fact with a precedence of the caller's choice; see {@link Row#merge}. */
  public synchronized Row write(Row.Text text, long generation, long clock) {
    return send(
        replica.write(
            ReplicationLane.FACTS, generation, clock, text, epochMillis(), loop.nowNanos()));
  }

  /** Adds a row to the history that is about the present. */
  public Row append(Row.Text text) {
    return append(ReplicationLane.HISTORY, text, epochMillis());
  }

  /** Adds a row to the history. If too many wait for the disk, only the other nodes get it. */
  public Row append(ReplicationLane lane, Row.Text text, long atMillis) {
    return append(lane, 0, text, atMillis);
  }

  /** As above, for a row that may carry this version of a service's state. */
  public synchronized Row append(ReplicationLane lane, long version, Row.Text text, long atMillis) {
    Row row = replica.write(lane, version, clock(), text, atMillis, loop.nowNanos());
    if (!replica.isHeld(row)) {
      droppedRows++;
      droppedUntilMillis = epochMillis();
      droppedSinceMillis = droppedSinceMillis == 0 ? droppedUntilMillis : droppedSinceMillis;
    }
    return send(row);
  }

  /** Returns whether a row of this node found no room. */
  public boolean isDropped(Row row) {
    return !replica.isHeld(row);
  }

  /** Returns whether the disk works, and few rows wait for it. */
  public boolean hasRoom() {
    return replica.hasRoom() && !writer.isBroken();
  }

  /** Returns for how long this node's oldest verdict or state has waited for the disk, or 0. */
  public long unsavedMillis() {
    return replica.unsavedMillis(loop.nowNanos());
  }

  /**
   * Returns the part of {@link #unsavedMillis} that is due to load. It is 0 if the disk is broken,
   * because waiting for that would not help.
   */
  public long backlogMillis() {
    return writer.isBroken() ? 0 : Math.max(0, unsavedMillis() - DiskWriter.GAP_MILLIS_MAX);
  }

  /**
   * Returns whether new services must wait for a disk that works, or for the other nodes' copies.
   */
  public boolean isDiskBehind() {
    return backlogMillis() > BACKLOG_MILLIS_MAX || unsentRows > UNSENT_ROWS_MAX / 2;
  }

  /** Returns how many rows of its own history this process has dropped. */
  public synchronized long droppedRows() {
    return droppedRows;
  }

  /** The Unix times between which this node has dropped some of its own history. */
  public record Loss(long sinceMillis, long untilMillis) {}

  /** Returns, once, the last time in which history was dropped, when there is room to say so. */
  public synchronized @Nullable Loss takeLoss() {
    if (droppedSinceMillis == 0 || !replica.hasRoom()) {
      return null;
    }
    Loss loss = new Loss(droppedSinceMillis, droppedUntilMillis);
    droppedSinceMillis = 0;
    return loss;
  }

  private Row send(Row row) {
    // A row that the replica has no room for already counts as dropped.
    if (unsent.size() < UNSENT_ROWS_MAX || replica.isHeld(row)) {
      unsent.add(row);
      unsentRows = unsent.size();
    }
    planFlush();
    return row;
  }

  /**
   * Completes when some rows are durable: enough disks have them, or newer ones in their place.
   * Fails with {@link NotDurableException} within 5 s otherwise.
   */
  public synchronized Future<Void> awaitDurable(List<Row> rows, Quorum quorum) {
    if (rows.isEmpty()) {
      return Future.succeededFuture();
    }
    Request request = new Request(rows, quorum, Promise.promise());
    requests.add(request);
    planFlush();
    return request.durable().future();
  }

  private void planFlush() {
    if (!isFlushPlanned) {
      isFlushPlanned = true;
      loop.later(Math.max(0, flushedNanos + GATHER_NANOS - loop.nowNanos()) / MILLI, this::flush);
    }
  }

  private void flush() {
    List<Request> waiting;
    synchronized (this) {
      isFlushPlanned = false;
      flushedNanos = loop.nowNanos();
      waiting = List.copyOf(requests);
      requests.clear();
    }
    for (int i = 0; i < BATCHES_PER_TURN; i++) {
      List<Row> rows = takeUnsent();
      if (rows.isEmpty()) {
        break;
      }
      RowBatch batch = replica.batchOf(rows, loop.nowNanos());
      // Other nodes first. If this one failed in between, its readers would get an event again
      // from the client's next owner.
      if (!peers.ids().isEmpty()) {
        peers.publish(batch);
      }
      onGrown(batch.ranges(), rows);
    }
    writeQuorums.awaitDurable(waiting);
  }

  private synchronized List<Row> takeUnsent() {
    List<Row> rows = new ArrayList<>();
    long bytes = 0;
    while (!unsent.isEmpty() && rows.size() < RowBatch.ROWS_MAX && bytes < RowBatch.BYTES_MAX) {
      bytes += unsent.element().bytes();
      rows.add(unsent.remove());
    }
    unsentRows = unsent.size();
    if (!unsent.isEmpty()) {
      planFlush();
    }
    return rows;
  }

  private void onGrown(List<SequenceRange> ranges, List<Row> news) {
    antiEntropy.onGrown(ranges);
    writer.onRows();
    tell(news);
  }

  /** Takes the rows of another node. */
  public void onRows(RowBatch batch) {
    if (!replica.lacking(batch.ranges()).isEmpty()) {
      onGrown(batch.ranges(), replica.receive(batch, loop.nowNanos()));
    }
  }

  /** Takes the rows of another node, and completes when this node's disk has them. */
  public Future<Void> onStore(RowBatch batch) {
    onRows(batch);
    return writer.whenSaved(batch.ranges());
  }

  /** Says which rows this node has. */
  public Inventory onQuestion(InventoryRequest question) {
    return antiEntropy.onQuestion(question, writer.isSaving(), startNanos != null);
  }

  /**
   * Returns the first page of what this node has of a sequence range. It has no ranges if that is
   * nothing.
   */
  public Future<RowBatch> onFetch(SequenceRange wanted) {
    SequenceRange range = replica.firstHeld(wanted);
    if (range == null) {
      return Future.succeededFuture(replica.batchOf(List.of(), loop.nowNanos()));
    }
    RowBatch page = replica.page(range, loop.nowNanos());
    return page != null
        ? Future.succeededFuture(page)
        : disk.read(range).map(rows -> replica.page(range, rows, loop.nowNanos()));
  }

  /** Returns the first page of this node's states in some slots, which are in ascending order. */
  public Future<ServiceStatePage> onStates(int[] slots) {
    if (!overdueRead.isComplete()) {
      return Future.failedFuture(new NotDurableException("the disk does not answer"));
    }
    var unsaved = new ServiceStatePage(replica.unsavedStates(), slots.length, true);
    // This waits only if the disk still has states that were discarded.
    Future<ServiceStatePage> read =
        writer.whenSaved(List.of()).compose(clean -> disk.states(slots));
    loop.within(READ_MILLIS_MAX, read)
        .onFailure(late -> overdueRead = read.isComplete() ? overdueRead : read);
    return read.map(page -> page.merge(unsaved, slots));
  }

  /**
   * As {@link #onStates}, merged with the pages of the nodes that were ahead at the last {@link
   * #refresh}. So a takeover waits neither for the history nor for a disk that hangs. On the loop.
   */
  public Future<ServiceStatePage> readStates(int[] slots) {
    // Ask first. Rows that arrive during the read may be missing from its page.
    List<String> ahead = peers.ids().stream().filter(antiEntropy::isAhead).toList();
    Future<ServiceStatePage> own = onStates(slots);
    return loop.within(READ_MILLIS_MAX, own)
        .transform(read -> {
          List<Future<ServiceStatePage>> others =
              peers.ids().stream()
                  .filter(peer -> read.failed() || ahead.contains(peer))
                  .map(peer -> peers.states(peer, slots))
                  .toList();
          return Future.join(others)
              .transform(all -> {
                var rest =
                    new ServiceStatePage(
                        read.failed() ? replica.unsavedStates() : List.of(),
                        slots.length,
                        all.succeeded());
                return Stream.concat(Stream.of(own), others.stream())
                    .filter(Future::succeeded)
                    .map(Future::result)
                    .reduce((one, other) -> one.merge(other, slots))
                    .map(Future::succeededFuture)
                    .orElse(own)
                    .map(page -> page.merge(rest, slots));
              });
        });
  }

  /** Sets what runs when this node has been away for so long that it must fetch all states anew. */
  public void whenStatesAreDiscarded(Runnable task) {
    onStatesDiscarded = task;
  }

  /** Returns the facts and the names of all rows, at one moment. */
  DiskState state() {
    return replica.state(loop.nowNanos());
  }

  /** Reads the verdicts that were written last, in any order. */
  public Future<List<Row>> latestVerdicts(int countMax) {
    return loop.call(() -> disk.latestVerdicts(countMax));
  }

  /** Completes when the disk has all rows that this node has now. Fails within 5 s otherwise. */
  public Future<Void> whenSaved() {
    return loop.call(() -> writer.whenSaved(replica.unsaved()));
  }

  /** Fetches the facts of all nodes that answer, and returns those nodes. Never fails. */
  public Future<Set<String>> refresh() {
    Set<String> answered = new HashSet<>();
    return loop.call(() ->
            Future.join(
                peers.ids().stream()
                    .map(id -> antiEntropy.sync(id).map(done -> answered.add(id)))
                    .toList()))
        .otherwiseEmpty()
        .map(answered);
  }

  /** Returns whether some nodes are all that this one can reach, or a majority together with it. */
  public boolean areEnough(Set<String> others) {
    return others.containsAll(peers.ids()) || nodes.isMajorityWith(others);
  }

  /** Returns whether an earlier process has used this disk. */
  public boolean hasPast() {
    return loadedMillis != 0;
  }

  /**
   * Fetches the facts and the clocks of a majority, so that a change comes after all that a
   * majority has acknowledged. Fails with {@link NotDurableException} while this node starts, or if
   * the quorum needs a majority and none answers.
   */
  public Future<Void> read(Quorum quorum) {
    if (startNanos == null) {
      return Future.failedFuture(new NotDurableException("this node is starting"));
    }
    Future<Void> read = loop.call(this::askUntilMajority);
    return quorum == Quorum.MAJORITY
        ? read
        : loop.within(Peers.TIMEOUT_MILLIS, read).otherwiseEmpty();
  }

  private Future<Void> askUntilMajority() {
    Promise<Void> read = Promise.promise();
    Set<String> answered = new HashSet<>();
    List<Future<Void>> answers = new ArrayList<>();
    for (String peer : peers.ids()) {
      answers.add(
          antiEntropy
              .sync(peer)
              .andThen(done -> {
                if (done.succeeded() && answered.add(peer) && nodes.isMajorityWith(answered)) {
                  read.tryComplete();
                }
              }));
    }
    Future.join(answers)
        .onComplete(all -> {
          if (nodes.isMajorityWith(answered)) {
            read.tryComplete();
          } else {
            read.tryFail(new NotDurableException(nodes.describeMissing(answered)));
          }
        });
    return read.future();
  }

  /** Returns whether this node and those that it reaches are a majority of the quorum members. */
  public boolean hasMajority() {
    return nodes.isMajorityWith(peers.ids());
  }

  /** Returns whether other nodes may have later facts, and are still worth waiting for. */
  public boolean isCatchingUp() {
    return !nodes.isCaughtUp() && isYoung();
  }

  /** Returns whether a node is back in reach, and what it did meanwhile may not have arrived. */
  public boolean isRejoining() {
    return recovery.isAnyOpen();
  }

  /** Returns the nodes that are or were out of reach, until what they did meanwhile has arrived. */
  public Set<String> unmergedNodes() {
    return recovery.unmerged();
  }

  /** Returns whether gossip reaches another node. */
  public boolean reaches(String node) {
    return peers.ids().contains(node);
  }

  /** Returns the quorum members that gossip reaches, but whose rows do not arrive. On the loop. */
  public List<String> strandedNodes() {
    return peers.ids().stream()
        .filter(id -> recovery.unmerged().contains(id) || antiEntropy.isUnanswered(id))
        .filter(id -> nodes.ids().contains(id))
        .toList();
  }

  /**
   * Returns the nodes that have run for a while without passing on their rows, and still have not.
   * Unlike a {@linkplain #strandedNodes stranded} one, they may be out of reach by now.
   */
  public Set<String> uncopiedNodes() {
    return strandedTicks.entrySet().stream()
        .filter(it -> it.getValue() >= STRANDED_TICKS_MIN)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Returns whether other nodes may have history that this one lacks. On the loop. */
  public boolean mayLackHistory() {
    return !nodes.isCaughtUp() || !hasMajority() || !strandedNodes().isEmpty();
  }

  /** As {@link #isRejoining}, or this node has just started and may lack the states of others. */
  public boolean mayLackStates() {
    return refillTicks > 0 || isRejoining();
  }

  /** As {@link #isRejoining}, if it was this node that stalled or was cut off. */
  public boolean mayHaveBeenReplaced() {
    return recovery.mayHaveBeenReplaced();
  }

  /** Returns whether this node may be the first of a cluster that has no disk to tell it so. */
  public boolean mayLackCluster() {
    return options.isShared && loadedMillis == 0 && isYoung() && nodes.hasMetNobody();
  }

  /** Returns whether the seeds may belong to a cluster, and are still worth waiting for. */
  boolean isAwaitingSeeds() {
    return options.isShared && isYoung() && peers.hasOtherSeeds();
  }

  private boolean isYoung() {
    Long since = startNanos;
    return since == null || loop.nowNanos() - since < CATCH_UP_NANOS_MAX;
  }

  /**
   * Returns a {@link #clock} at which no node in reach had a row that this one lacks. On the loop.
   */
  public long completeClock() {
    return antiEntropy.completeClock();
  }

  /**
   * Reads the time of day in Unix milliseconds; see {@link io.phial.core.clock.MajorityWallClock}.
   */
  public long epochMillis() {
    return antiEntropy.epochMillis();
  }

  /** Reads the clock that orders the rows. */
  public long clock() {
    return replica.clock(loop.nowNanos());
  }

  /** Returns about what {@link #clock} showed at a recent instant. */
  public long clockAt(long nanos) {
    return replica.clockAt(nanos);
  }

  /** Returns for how long nodes have run with this disk. */
  public long runningMillis() {
    return replica.runningMillis(loop.nowNanos());
  }

  /** Returns for how long before the start of this process a row existed; negative if after. */
  public long millisBeforeStart(Row row) {
    return loadedMillis - row.bornMillis();
  }

  /** Returns whether this process has written a row. */
  public boolean isOwn(Row row) {
    return row.stream() == row.lane().stream(options.random);
  }

  /** Returns the storage quota, which counts the facts of each tenant. */
  public StorageQuota quota() {
    return quota;
  }

  /**
   * Returns a fact that a caller asks for, if its tenant has room. Each such fact passes here
   * before it is written.
   *
   * @throws StorageQuota.FullException otherwise
   */
  public Row.Text admitted(Row.Text fact) {
    quota.admit(fact, fact(fact.kind(), fact.subject()));
    return fact;
  }

  /**
   * Drops all but the latest removals of services on every node, and those of facts if they fill a
   * tenth of the room. Call it on the loop.
   */
  public void dropRemovals() {
    // This hits every tenant. Without its removal, a node that returns can bring a job back.
    if (quota.shareOfRemovals() >= 0.1) {
      expire(runningMillis());
      antiEntropy.askAllSoon();
    }
    // A node that lacks one of those must fetch all states anew, so they get time to spread.
    disk.removedServices(runningMillis() - SPREAD_MILLIS).onSuccess(replica::expireWithin);
  }

  /** Returns what is wrong. */
  public List<NodeProblem> problems() {
    List<String> texts = new ArrayList<>();
    if (startNanos != null && !hasMajority()) {
      texts.add("changes to expectations get 503, because " + nodes.describeMissing(peers.ids()));
    }
    if (writeQuorums.hasUncopied()) {
      texts.add(
          "some confirmed reports or mutes are only on this node's disk, because no other has"
              + " stored them");
    }
    String full = quota.fullTenant();
    if (full != null) {
      texts.add(
          "this node refuses new jobs and expectations of "
              + StorageQuota.nameOf(full)
              + ", which holds the most; free its room with 'phial forget --all PREFIX', or raise"
              + " the heap");
    }
    if (droppedSinceMillis != 0) {
      texts.add("this node drops history, because its disk does not keep up");
    }
    return NodeProblem.Cause.MEMORY.of(texts);
  }

  private final class Results implements RowAntiEntropy.Host {
    @Override
    public void onRows(RowBatch batch) {
      ReplicatedStore.this.onRows(batch);
    }

    @Override
    public void onFacts(List<SequenceRange> ranges, List<Row> changed) {
      if (!ranges.isEmpty()) {
        onGrown(ranges, changed);
      }
    }

    @Override
    public void onFactsOf(String peer, Inventory inventory) {
      nodes.onCompared(peer);
      if (isStaying) {
        nodes.addOnceCaughtUp();
      }
      writeQuorums.onCopied(inventory.isSaving() ? inventory.held() : List.of());
    }

    @Override
    public void onStatesDiscarded() {
      onStatesDiscarded.run();
    }

    @Override
    public boolean isStaying() {
      return isStaying;
    }
  }
}
