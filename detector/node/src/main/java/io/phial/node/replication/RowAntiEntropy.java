package io.phial.node.replication;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.core.clock.MajorityWallClock;
import io.phial.core.replication.FactTransfer;
import io.phial.core.replication.Replica;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.eventloop.Loop;
import io.phial.node.replication.Peers.Inventory;
import io.phial.node.replication.Peers.InventoryRequest;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the rows that this node lacks. That one step repairs a lost message, a restart, a
 * partition and an empty disk. The facts come at once, and the history follows as fast as the disk
 * takes it. Use it only on the loop.
 */
final class RowAntiEntropy {
  /** An idle node asks one peer this often. */
  private static final long IDLE_NANOS = 10 * SECOND;

  /** A busy node asks each peer once a second, or less often if there are many. */
  private static final long BUSY_NANOS_PER_PEER = 250 * MILLI;

  /** Unauthenticated callers cause questions too, with a ping URL that does not exist. */
  private static final long GAP_MILLIS = 5;

  private static final long RECENT_NANOS = 600 * SECOND;

  /** What the rest of the replicated store does with the results. */
  interface Host {
    /** Takes a page of the history. */
    void onRows(RowBatch batch);

    /** The replica has taken these sequence ranges, and some facts have changed or are gone. */
    void onFacts(List<SequenceRange> ranges, List<Row> changed);

    /** This node now has all facts that a peer had when it answered. */
    void onFactsOf(String peer, Inventory inventory);

    /** This node has missed removals of services, and has discarded its states. */
    void onStatesDiscarded();

    /** Returns false once this node has begun to stop. */
    boolean isStaying();
  }

  private static final class Peer {
    @Nullable Promise<Void> next;
    boolean isAsking;
    boolean isDue = true;
    long askedNanos;

    /** The history that it had at its last answer, and this node may still lack. */
    List<SequenceRange> history = List.of();

    /** The same, but it outlasts a fetch that fails. */
    List<SequenceRange> ahead = List.of();

    /** When the last question that it answered was asked. */
    long askedClock;

    /** This node has all that the peer had at this time. */
    long completeClock;

    /** When the last question that it did not answer was asked. */
    long unansweredClock;

    /** Whether it stays, and had all rows of this node at its last answer. */
    boolean isSuccessor;

    boolean isStaying;
  }

  private final String selfId;
  private final Replica replica;
  private final Peers network;
  private final Loop loop;
  private final Host host;
  private final Map<String, Peer> peers = new TreeMap<>();
  private final MajorityWallClock wallClock;

  /** When each stream last grew, if that was lately. */
  private final Map<Long, Long> recent = new TreeMap<>();

  private long askedNanos;
  private Future<Void> largeTransfer = Future.succeededFuture();
  private boolean isFetchingHistory;

  /** The disk from which a peer was refilling may be lost, so the wait for that peer must end. */
  private int refusalsLeft = 100;

  /** What this node had when it began to leave. Later verdicts are those of nodes that stay. */
  private SequenceRangeSet toHandOver = new SequenceRangeSet();

  RowAntiEntropy(String selfId, Replica replica, Peers network, Loop loop, Host host) {
    this.selfId = selfId;
    this.replica = replica;
    this.network = network;
    this.loop = loop;
    this.host = host;
    this.wallClock = new MajorityWallClock(loop.epochMillis(), loop.nowNanos());
    this.askedNanos = loop.nowNanos();
  }

  /** Notes rows that were written or have arrived. Other messages of that time may be lost. */
  void onGrown(List<SequenceRange> ranges) {
    ranges.forEach(range -> recent.put(range.stream(), loop.nowNanos()));
    askAllSoon();
  }

  void askAllSoon() {
    peers.values().forEach(peer -> peer.isDue = true);
  }

  /** See {@link ReplicatedStore#epochMillis}. Thread-safe. */
  long epochMillis() {
    return wallClock.millis(loop.epochMillis(), loop.nowNanos());
  }

  /** Call once a second. */
  void onTick() {
    long nowNanos = loop.nowNanos();
    List<String> ids = network.ids();
    peers.keySet().retainAll(ids);
    long ownMillis = loop.epochMillis();
    wallClock.onTick(ownMillis, nowNanos);
    if (wallClock.millis(ownMillis, nowNanos) != ownMillis) {
      // The other clocks may have stepped too.
      askAllSoon();
    }
    recent.values().removeIf(grownNanos -> nowNanos - grownNanos > RECENT_NANOS);
    for (String id : ids) {
      Peer peer = peer(id);
      boolean hasRested = nowNanos - peer.askedNanos >= ids.size() * BUSY_NANOS_PER_PEER;
      if (peer.isDue && !peer.isAsking && hasRested) {
        sync(id);
      }
    }
    if (nowNanos - askedNanos >= IDLE_NANOS) {
      ids.stream()
          .min(Comparator.comparingLong(id -> peer(id).askedNanos - nowNanos))
          .ifPresent(this::sync);
    }
    fetchHistory();
  }

  private Peer peer(String id) {
    return peers.computeIfAbsent(
        id,
        first -> {
          Peer peer = new Peer();
          peer.askedNanos = loop.nowNanos() - RECENT_NANOS;
          return peer;
        });
  }

  /** Completes when this node has all facts that a peer has now. Callers share a question. */
  Future<Void> sync(String id) {
    Peer peer = peer(id);
    Promise<Void> done = peer.next == null ? Promise.promise() : peer.next;
    peer.next = done;
    askNext(id, peer);
    return done.future();
  }

  private void askNext(String id, Peer peer) {
    Promise<Void> done = peer.next;
    if (done == null || peer.isAsking) {
      return;
    }
    peer.next = null;
    peer.isAsking = true;
    peer.isDue = false;
    peer.askedNanos = loop.nowNanos();
    askedNanos = peer.askedNanos;
    InventoryRequest question = question();
    ask(id, question)
        .compose(inventory -> fetchFacts(id, inventory).map(inventory))
        .onComplete(result -> {
          peer.isSuccessor = false;
          peer.isStaying = result.succeeded() && result.result().isStaying();
          if (result.succeeded()) {
            onFacts(id, peer, question, result.result());
          } else {
            peer.unansweredClock = question.clock();
          }
          peer.isDue |= result.failed();
          loop.later(
              GAP_MILLIS,
              () -> {
                peer.isAsking = false;
                askNext(id, peer);
              });
          done.complete(null, result.cause());
        });
  }

  /** Asks each node in reach once, and fetches nothing. Returns the answers, and never fails. */
  Future<Map<String, Inventory>> compareWallClocks() {
    Map<String, Inventory> answers = new TreeMap<>();
    return Future.join(
            network.ids().stream()
                .map(id -> ask(id, question()).andThen(ifOk(it -> answers.put(id, it))))
                .toList())
        .otherwiseEmpty()
        .map(answers);
  }

  private Future<Inventory> ask(String id, InventoryRequest question) {
    long sentNanos = loop.nowNanos();
    return network
        .ask(id, question)
        .andThen(
            ifOk(it -> {
              wallClock.onAnswer(
                  id, it.epochMillis(), it.steadyMillis(), sentNanos, loop.nowNanos());
              wallClock.onTick(loop.epochMillis(), loop.nowNanos());
              replica.observe(it.clock(), loop.nowNanos());
            }));
  }

  private InventoryRequest question() {
    return new InventoryRequest(
        selfId,
        replica.clock(loop.nowNanos()),
        replica.held(recent.keySet()),
        replica.digestWithout(recent.keySet()),
        host.isStaying());
  }

  private Future<Void> fetchFacts(String id, Inventory inventory) {
    List<SequenceRange> ofStates =
        inventory.expired().stream().filter(it -> it.lane() == ReplicationLane.VERDICTS).toList();
    // A peer that is still refilling its disk cannot tell which of this node's states are gone.
    if (replica.mustSweep(ofStates)
        && !SequenceRangeSet.of(inventory.held()).lacking(ofStates).isEmpty()
        && refusalsLeft-- > 0) {
      return Future.failedFuture(new NotDurableException(id + " is refilling its disk"));
    } else if (replica.mustSweep(ofStates) && replica.discardStates(inventory.held())) {
      host.onStatesDiscarded();
    }
    replica.adoptExpired(ofStates);
    Supplier<FactTransfer> plan =
        () -> new FactTransfer(replica, inventory.held(), inventory.expired());
    FactTransfer transfer = plan.get();
    if (!transfer.isLarge()) {
      return run(id, transfer);
    }
    // One at a time, or an empty node would hold the facts of all its peers at once.
    largeTransfer = largeTransfer.transform(before -> run(id, plan.get()));
    return largeTransfer;
  }

  private Future<Void> run(String id, FactTransfer transfer) {
    Promise<Void> fetched = Promise.promise();
    fetchAll(id, transfer, fetched);
    return fetched
        .future()
        .map(all -> {
          host.onFacts(transfer.ranges(), transfer.commit(loop.nowNanos()));
          return null;
        });
  }

  private void fetchAll(String id, FactTransfer transfer, Promise<Void> fetched) {
    SequenceRange range = transfer.next();
    if (range == null && !transfer.needsRound()) {
      fetched.complete();
      return;
    }
    Future<?> step =
        range != null
            ? fetch(id, range).andThen(ifOk(transfer::onPage))
            : network.ask(id, question()).map(Inventory::held).andThen(ifOk(transfer::onHeld));
    step.onComplete(done -> fetchAll(id, transfer, fetched), fetched::fail);
  }

  private static <T> Handler<AsyncResult<T>> ifOk(Consumer<T> step) {
    return done -> {
      if (done.succeeded()) {
        step.accept(done.result());
      }
    };
  }

  private Future<RowBatch> fetch(String id, SequenceRange range) {
    return network
        .fetch(id, range)
        // The node has restarted with another disk.
        .expecting(page -> !SequenceRangeSet.of(page.ranges()).within(range).isEmpty());
  }

  private void onFacts(String id, Peer peer, InventoryRequest question, Inventory inventory) {
    peer.history =
        inventory.isComplete()
            ? replica.toFetch(inventory.held(), inventory.expired())
            : replica.lacking(inventory.held());
    peer.ahead = peer.history;
    peer.askedClock = question.clock();
    List<SequenceRange> own = inventory.isComplete() ? replica.held() : question.recent();
    peer.isSuccessor =
        inventory.isStaying()
            && inventory.isSaving()
            && SequenceRangeSet.of(inventory.held()).lacking(own).stream()
                .allMatch(range ->
                    range.lane() == ReplicationLane.VERDICTS && toHandOver.within(range).isEmpty());
    host.onFactsOf(id, inventory);
    fetchHistory();
  }

  /** Fetches one page at a time from any peer, so that no row comes twice. */
  void fetchHistory() {
    for (Map.Entry<String, Peer> entry : peers.entrySet()) {
      Peer peer = entry.getValue();
      peer.history = replica.lacking(peer.history);
      if (peer.history.isEmpty()) {
        peer.completeClock = peer.askedClock;
      } else if (!isFetchingHistory && replica.hasRoom()) {
        isFetchingHistory = true;
        fetch(entry.getKey(), peer.history.get(0))
            .andThen(ifOk(host::onRows))
            .onComplete(done -> {
              if (done.failed()) {
                peer.history = List.of();
                peer.askedClock = peer.completeClock;
                peer.isDue = true;
              }
              loop.later(
                  0,
                  () -> {
                    isFetchingHistory = false;
                    fetchHistory();
                  });
            });
      }
    }
  }

  /** Returns a clock at which no node in reach had a row that this one still lacks. */
  long completeClock() {
    long clock = replica.clock(loop.nowNanos());
    for (String id : network.ids()) {
      clock = Math.min(clock, peer(id).completeClock);
    }
    return clock;
  }

  /** Returns that clock for one node, and asks the node again soon. */
  long completeClock(String id) {
    peer(id).isDue = true;
    return peer(id).completeClock;
  }

  /** Returns whether a node has failed to answer, and its rows have not all come since. */
  boolean isUnanswered(String id) {
    return peer(id).unansweredClock > peer(id).completeClock;
  }

  /** Returns whether some node stays, and had all facts and runs of this one at its last answer. */
  boolean hasSuccessor() {
    return peers.values().stream().anyMatch(peer -> peer.isSuccessor);
  }

  void beginToLeave() {
    toHandOver = SequenceRangeSet.of(replica.held());
    peers.values().forEach(peer -> peer.isSuccessor = false);
  }

  /** Returns whether a node had verdicts or states at its last answer that this one still lacks. */
  boolean isAhead(String id) {
    return replica.lacking(peer(id).ahead).stream()
        .anyMatch(range -> range.lane() == ReplicationLane.VERDICTS);
  }

  boolean doesAnyStay() {
    return peers.values().stream().anyMatch(peer -> peer.isStaying);
  }

  Inventory onQuestion(InventoryRequest question, boolean isSaving, boolean isStarted) {
    replica.observe(question.clock(), loop.nowNanos());
    Set<Long> streams = new HashSet<>();
    question.recent().forEach(range -> streams.add(range.stream()));
    boolean isComplete = replica.digestWithout(streams) != question.digest();
    boolean mayLack = isComplete || !replica.lacking(question.recent()).isEmpty();
    if (mayLack && network.ids().contains(question.node())) {
      peer(question.node()).isDue = true;
      if (!question.isStaying() && host.isStaying()) {
        loop.later(0, () -> sync(question.node()));
      }
    }
    return new Inventory(
        replica.clock(loop.nowNanos()),
        loop.epochMillis(),
        wallClock.steadyMillis(loop.epochMillis(), loop.nowNanos()),
        isComplete ? replica.held() : replica.held(streams),
        isComplete,
        isComplete ? replica.expired() : List.of(),
        isSaving,
        isStarted,
        host.isStaying());
  }
}
