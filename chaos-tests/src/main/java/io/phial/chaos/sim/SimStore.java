package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.ClientRecordCodec;
import io.phial.core.saved.MalformedRecordException;
import io.phial.node.store.ClusterStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One node's access to a model of Hazelcast. An operation needs all members, so it hangs while one
 * of them is frozen, dead or cut off and not yet evicted. A node that reaches no other for 30 s
 * goes on with a copy, which it drops when it rejoins. A restart of all nodes empties the store.
 */
final class SimStore implements ClusterStore {
  private static final long TIMEOUT_NANOS = 8 * SECOND;
  private static final long RETRY_NANOS = 250 * MILLI;
  private static final long PROBE_NANOS = 1_500 * MILLI;
  private static final long USABLE_SILENCE_NANOS = 3 * SECOND;

  private static final long SPLIT_NANOS = 30 * SECOND;

  /** What all nodes share. */
  static final class Shared {
    boolean isAway;

    private final long latencyNanos;
    private final Map<String, byte[]> records = new TreeMap<>();
    private final Map<String, SimStore> members = new TreeMap<>();
    private @Nullable View view;

    /** When a node last restored records from its disk, or -1. */
    private long restoredNanos = -1;

    /** Creates a store whose operations take up to the given time on each way. */
    Shared(long latencyNanos) {
      this.latencyNanos = latencyNanos;
    }

    /** Returns the empty store that follows a restart of all nodes. */
    Shared afterRestart() {
      return new Shared(latencyNanos);
    }

    private Shared copy() {
      Shared copy = afterRestart();
      copy.records.putAll(records);
      copy.view = view;
      return copy;
    }
  }

  /** Records that go to the store together. */
  private record Batch(Map<String, ClientRecord> records, Promise<Void> written) {
    Batch() {
      this(new LinkedHashMap<>(), Promise.promise());
    }
  }

  private final SimProcess process;
  private final Shared common;
  private final Scheduler time;

  /** The common store, or this node's own copy. */
  private Shared shared;

  private Batch waiting = new Batch();
  private Batch underWay = new Batch();
  private Runnable viewHint = () -> {};
  private boolean isJoined;
  private boolean isProbing;
  private int session;
  private long incarnation;
  private long answeredNanos;
  private long probedEpoch = EPOCH_UNKNOWN;

  SimStore(SimProcess process, Shared shared) {
    this.process = process;
    this.common = shared;
    this.shared = shared;
    this.time = process.cluster.time;
    process.inbox.every(PROBE_NANOS, this::probe);
  }

  /** Returns the store that all nodes have shared since they last started together. */
  Shared era() {
    return common;
  }

  Shared shared() {
    return shared;
  }

  private boolean isMember() {
    return equals(shared.members.get(process.id));
  }

  /** Whether two nodes find each other on the event bus. */
  boolean isSharedWith(SimStore other) {
    return isMember() && other.isMember() && shared.equals(other.shared) && !shared.isAway;
  }

  private boolean reachesAll() {
    return !shared.isAway
        && shared.members.values().stream()
            .map(member -> member.process)
            .allMatch(
                other ->
                    other.inbox.isRunning()
                        && !process.cluster.network.isBlocked(process.node, other.node));
  }

  private long wayNanos() {
    long nanos = 0;
    for (SimStore member : shared.members.values()) {
      nanos =
          Math.max(nanos, process.cluster.network.segmentNanos(process.node, member.process.node));
    }
    // Operations are independent here, so a longer backoff would hold up just one of them.
    return Math.min(nanos, USABLE_SILENCE_NANOS) + process.random.nextLong(shared.latencyNanos);
  }

  /** Runs an operation as soon as the store can. Never completes if this session ends first. */
  <T> Future<T> call(Supplier<T> operation) {
    Promise<T> result = Promise.promise();
    int ofSession = session;
    if (isJoined) {
      time.later(wayNanos(), () -> attempt(ofSession, operation, result));
    }
    return result.future();
  }

  private <T> void attempt(int ofSession, Supplier<T> operation, Promise<T> result) {
    if (ofSession != session || (process.inbox.hasEnded() && !isMember())) {
      return;
    }
    if (!isMember() || !reachesAll()) {
      time.later(RETRY_NANOS, () -> attempt(ofSession, operation, result));
      return;
    }
    T value = operation.get();
    process.inbox.later(
        wayNanos(),
        () -> {
          if (ofSession == session) {
            answeredNanos = time.now();
            result.complete(value);
          }
        });
  }

  /** As {@link #call}, but fails after the timeout. The operation may still take effect. */
  <T> Future<T> callInTime(Supplier<T> operation) {
    if (!isJoined) {
      return Future.failedFuture("not joined");
    }
    Promise<T> result = Promise.promise();
    call(operation).onSuccess(result::tryComplete);
    process.inbox.later(TIMEOUT_NANOS, () -> result.tryFail("timed out"));
    return result.future();
  }

  private long epoch() {
    return shared.view == null ? 0 : shared.view.epoch();
  }

  private void probe() {
    if (isJoined
        && shared.equals(common)
        && process.run.cutOffNode().orElse(-1) == process.node.index
        && time.now() - answeredNanos >= SPLIT_NANOS) {
      process.log("goes on with a store of its own");
      shared = common.copy();
      shared.members.put(process.id, this);
    }
    if (!isProbing) {
      isProbing = true;
      callInTime(this::epoch)
          .onComplete(
              done -> {
                probedEpoch = done.succeeded() ? done.result() : EPOCH_UNKNOWN;
                isProbing = false;
              });
    }
  }

  @Override
  public Future<Void> start() {
    Promise<Void> joined = Promise.promise();
    int ofSession = session;
    process.inbox.later(process.random.nextLong(SECOND, 5 * SECOND), () -> join(ofSession, joined));
    return joined.future();
  }

  private void join(int ofSession, Promise<Void> joined) {
    if (ofSession != session) {
      return;
    }
    shared.members.remove(process.id);
    if (!reachesAll()) {
      process.inbox.later(RETRY_NANOS, () -> join(ofSession, joined));
      return;
    }
    shared.members.put(process.id, this);
    isJoined = true;
    incarnation = process.node.up ? process.node.membership.incarnation() : process.birth;
    answeredNanos = time.now();
    process.log("has joined the store");
    write();
    joined.complete();
  }

  /** Restores the saved records that the store lacks, as {@code WarmRestart} does. */
  void restore(List<ClientRecord> saved) {
    if (shared.restoredNanos >= 0) {
      process.awaitClients(time.now() - shared.restoredNanos);
    }
    if (saved.isEmpty()) {
      return;
    }
    call(() -> saved.stream().filter(this::isLacking).toList())
        .onSuccess(
            lacking -> {
              if (!lacking.isEmpty()) {
                process.log("restores " + lacking.size() + " records from its disk");
                shared.restoredNanos = time.now();
                process.awaitClients(0);
                putRecords(lacking);
                whenAllWritten(id -> true).onSuccess(done -> announceRestored());
              }
            });
  }

  private boolean isLacking(ClientRecord record) {
    byte[] held = shared.records.get(record.spec().id());
    return held == null || record.supersedes(decode(held));
  }

  private void announceRestored() {
    for (SimStore member : shared.members.values()) {
      member.process.inbox.later(member.wayNanos(), member.process::onRestored);
    }
  }

  @Override
  public Future<Void> rejoin() {
    waiting = new Batch();
    underWay = new Batch();
    leave();
    return start();
  }

  private void leave() {
    shared.members.remove(process.id, this);
    shared = common;
    isJoined = false;
    session++;
  }

  @Override
  public Future<Void> stop() {
    Promise<Void> flushed = Promise.promise();
    whenAllWritten(id -> true).onSuccess(flushed::tryComplete);
    process.inbox.later(TIMEOUT_NANOS, flushed::tryComplete);
    return flushed.future().onSuccess(done -> leave());
  }

  @Override
  public void memberDead(String nodeId, long lastIncarnation) {
    SimStore member = shared.members.get(nodeId);
    if (member != null && member.incarnation <= lastIncarnation && process.gossip().majority()) {
      int ofSession = member.session;
      time.later(
          process.random.nextLong(50 * MILLI, SECOND),
          () -> {
            if (member.session == ofSession && shared.members.remove(nodeId, member)) {
              process.log("has evicted " + nodeId + " from the store");
            }
          });
    }
  }

  @Override
  public Future<Optional<View>> readView() {
    return callInTime(() -> Optional.ofNullable(shared.view));
  }

  @Override
  public long viewEpoch() {
    return probedEpoch;
  }

  @Override
  public Future<Boolean> writeView(long expectedEpoch, View next) {
    return callInTime(
        () -> {
          if (epoch() != expectedEpoch) {
            return false;
          }
          shared.view = next;
          for (SimStore member : shared.members.values()) {
            member.process.inbox.later(member.wayNanos(), member.viewHint);
          }
          return true;
        });
  }

  @Override
  public void onViewHint(Runnable hint) {
    viewHint = hint;
  }

  @Override
  public void putRecords(Collection<ClientRecord> records) {
    records.forEach(record -> waiting.records.put(record.spec().id(), record));
    write();
  }

  @Override
  public void retireRecords(Collection<ClientRecord> records) {
    putRecords(records);
  }

  /** No simulated client changes from a service to a job, so there is no race with a write. */
  @Override
  public void removeRecord(String id) {
    waiting.records.remove(id);
    call(() -> shared.records.remove(id) != null);
  }

  private void write() {
    if (!isJoined || !underWay.records.isEmpty() || waiting.records.isEmpty()) {
      return;
    }
    Batch batch = waiting;
    underWay = batch;
    waiting = new Batch();
    call(() -> store(batch))
        .onSuccess(
            done -> {
              underWay = new Batch();
              write();
              batch.written.complete();
            });
  }

  private boolean store(Batch batch) {
    batch.records.forEach(
        (id, record) -> {
          shared.records.put(id, ClientRecordCodec.encode(record));
          if (process.run.isTraced(Slots.slotOf(id))) {
            process.log("has saved " + id + " as " + record.verdict());
          }
        });
    return true;
  }

  @Override
  public int recordsWaiting() {
    return waiting.records.size() + underWay.records.size();
  }

  @Override
  public Future<Void> whenWritten(String id) {
    return whenAllWritten(id::equals);
  }

  @Override
  public Future<Void> whenWritten(BitSet slots) {
    return whenAllWritten(id -> slots.get(Slots.slotOf(id)));
  }

  Future<Void> whenAllWritten(Predicate<String> ids) {
    for (Batch batch : List.of(waiting, underWay)) {
      if (batch.records.keySet().stream().anyMatch(ids)) {
        return batch.written.future();
      }
    }
    return Future.succeededFuture();
  }

  @Override
  public Future<List<ClientRecord>> readRecords(BitSet slots) {
    Map<String, ClientRecord> before = pending();
    return callInTime(() -> new TreeMap<>(shared.records))
        .map(
            stored -> {
              Map<String, ClientRecord> found = new TreeMap<>();
              stored.forEach((id, bytes) -> found.put(id, decode(bytes)));
              found.putAll(before);
              found.putAll(pending());
              found.keySet().removeIf(id -> !slots.get(Slots.slotOf(id)));
              return List.copyOf(found.values());
            });
  }

  private Map<String, ClientRecord> pending() {
    Map<String, ClientRecord> all = new TreeMap<>(underWay.records);
    all.putAll(waiting.records);
    return all;
  }

  private static ClientRecord decode(byte[] bytes) {
    try {
      return ClientRecordCodec.decode(bytes);
    } catch (MalformedRecordException e) {
      throw new IllegalStateException("cannot decode a record that a node has saved", e);
    }
  }

  @Override
  public int members() {
    return isJoined ? shared.members.size() : 0;
  }

  @Override
  public Set<String> memberIds() {
    return isJoined ? Set.copyOf(shared.members.keySet()) : Set.of();
  }

  @Override
  public boolean isUsable() {
    return isJoined && time.now() - answeredNanos < USABLE_SILENCE_NANOS;
  }

  @Override
  public Future<Optional<byte[]>> readMark(String name) {
    throw new UnsupportedOperationException("SimDisk and Shared stand in for the marks");
  }

  @Override
  public Future<Void> writeMark(String name, long version, byte[] mark) {
    throw new UnsupportedOperationException("SimDisk and Shared stand in for the marks");
  }
}
