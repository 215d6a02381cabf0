package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.phial.core.placement.View;
import io.phial.membership.gossip.GossipOptions;
import io.phial.node.cluster.ClusterOptions;
import io.phial.node.cluster.HazelcastCluster;
import io.phial.node.cluster.ViewStore;
import io.phial.node.config.DerivedLimits;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One node's access to a model of Hazelcast. An operation needs all members, so it hangs while one
 * of them is frozen, dead or cut off and not yet evicted. Members that evict each other go on with
 * a copy each, and a node that starts without reaching any member founds an empty view store. Two
 * view stores merge when they reach each other again.
 */
final class SimViewStore implements ViewStore {
  private static final long TIMEOUT_NANOS =
      DerivedLimits.operationTimeout(Duration.ofNanos(GossipOptions.defaults().stabilityNanos()))
          .toNanos();
  private static final long RETRY_NANOS = 250 * MILLI;
  private static final long PROBE_NANOS = HazelcastCluster.PROBE_MILLIS * MILLI;

  private static final int TURNS_MAX = 3;

  /** What the members of one view store share. */
  private static final class Shared {

    final Map<Integer, Map.Entry<Long, byte[]>> timings = new TreeMap<>();

    /** Includes those that have ended or split off, until they are evicted. */
    final TreeMap<String, SimViewStore> members = new TreeMap<>();

    @Nullable View view;

    long epoch() {
      return view == null ? 0 : view.epoch();
    }

    /** The higher version wins, as by the node's merge policies. */
    void addAll(Shared other) {
      other.timings.forEach((slot, value) ->
          timings.merge(slot, value, (held, it) -> it.getKey() > held.getKey() ? it : held));
      view = other.epoch() > epoch() ? other.view : view;
      members.putAll(other.members);
    }
  }

  private final SimProcess process;

  private final Scheduler time;

  private final Map<SimViewStore, Long> silentNanos = new HashMap<>();

  private Shared shared = new Shared();

  private Runnable viewHint = () -> {};
  private boolean isJoined;
  private boolean isProbing;
  private int session;
  private long incarnation;
  private long answeredNanos;
  private long probedEpoch = EPOCH_UNKNOWN;

  SimViewStore(SimProcess process) {
    this.process = process;

    this.time = process.cluster.time;
    process.inbox.every(PROBE_NANOS, this::probe);
    process.inbox.every(ClusterOptions.MERGE_SECONDS * SECOND, this::mergeIntoLargest);
  }

  private boolean isMember() {
    return equals(shared.members.get(process.id));
  }

  /** Whether two nodes find each other on the event bus. */
  boolean isSharedWith(SimViewStore other) {
    return isMember()
        && other.isMember()
        && shared.equals(other.shared)
        && process.run.storeBlocks == 0;
  }

  private boolean hasLinkTo(SimViewStore other) {
    return process.run.storeBlocks == 0
        && !process.cluster.network.isBlocked(process.node, other.process.node);
  }

  private boolean reaches(SimViewStore other) {
    return other.process.inbox.isRunning() && (equals(other) || hasLinkTo(other));
  }

  private boolean reachesAll(Shared store) {
    return store.members.values().stream().allMatch(it -> it.shared.equals(store) && reaches(it));
  }

  private boolean isOnSameSide(SimViewStore other) {
    return process.reachesClients() == other.process.reachesClients();
  }

  private Optional<Shared> largestInReach() {
    return process.run.processes().stream()
        .map(other -> other.store)
        .filter(other -> other.isJoined && reaches(other))
        .map(other -> other.shared)
        .max(Comparator.comparingInt(store -> store.members.size()));
  }

  private void mergeIntoLargest() {
    Shared own = shared;
    Shared largest = largestInReach().orElse(own);
    if (isJoined && !largest.equals(own) && reachesAll(own) && reachesAll(largest)) {
      process.log(
          "merges the store of "
              + own.members.keySet()
              + " into that of "
              + largest.members.keySet());
      largest.addAll(own);
      own.members.values().forEach(member -> member.shared = largest);
    }
  }

  /** Hazelcast soon notices a closed port or a member that has left it, and silence after 30 s. */
  private void evictSilentMembers() {
    for (SimViewStore member : List.copyOf(shared.members.values())) {
      Inbox inbox = member.process.inbox;
      if (member.shared.equals(shared) && inbox.isRunning() && isOnSameSide(member)) {
        silentNanos.remove(member);
        continue;
      }
      boolean refuses = hasLinkTo(member) && (inbox.hasEnded() || inbox.isRunning());
      if (silentNanos.merge(member, PROBE_NANOS, Long::sum)
          > (refuses ? PROBE_NANOS : ClusterOptions.HEARTBEAT_TIMEOUT_SECONDS * SECOND)) {
        evict(member);
      }
    }
  }

  /**
   * This side goes on with a copy. The other keeps the old view store, in which this side is
   * silent.
   */
  private void evict(SimViewStore member) {
    Shared old = shared;
    Shared copy = new Shared();
    copy.addAll(old);
    if (copy.members.remove(member.process.id, member)) {
      process.log("has evicted " + member.process.id + " from the store");
      silentNanos.remove(member);
      copy.members.values().stream()
          .filter(other -> other.shared.equals(old) && isOnSameSide(other))
          .forEach(other -> other.shared = copy);
    }
  }

  private long wayNanos() {
    long nanos = 0;
    for (SimViewStore member : shared.members.values()) {
      nanos =
          Math.max(nanos, process.cluster.network.segmentNanos(process.node, member.process.node));
    }
    // Operations are independent here, so a longer backoff would hold up just one of them.
    return Math.min(nanos, HazelcastCluster.USABLE_SILENCE_NANOS)
        + process.random.nextLong(process.run.storeLatencyNanos);
  }

  /**
   * Runs an operation as soon as the view store can. Never completes if this session ends first.
   */
  <T> Future<T> call(Supplier<T> operation) {
    Promise<T> result = Promise.promise();
    int ofSession = session;
    if (isJoined) {
      time.later(wayNanos(), () -> attempt(ofSession, operation, result));
    }
    return result.future();
  }

  private <T> void attempt(int ofSession, Supplier<T> operation, Promise<T> result) {
    if (ofSession != session || process.inbox.hasEnded()) {
      return;
    }
    if (!reachesAll(shared)) {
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
    return shared.epoch();
  }

  private void probe() {
    evictSilentMembers();
    if (!isProbing) {
      isProbing = true;
      callInTime(this::epoch)
          .onComplete(done -> {
            probedEpoch = done.succeeded() ? done.result() : EPOCH_UNKNOWN;
            isProbing = false;
          });
    }
  }

  @Override
  public Future<Void> start() {
    Promise<Void> joined = Promise.promise();
    int ofSession = session;
    long startNanos = process.random.nextLong(SECOND, 5 * SECOND);
    long foundNanos =
        time.now()
            + startNanos
            + Math.min(process.node.index, TURNS_MAX) * ClusterOptions.FOUNDER_TURN.toNanos();
    process.inbox.later(startNanos, () -> join(ofSession, foundNanos, joined));
    return joined.future();
  }

  private void join(int ofSession, long foundNanos, Promise<Void> joined) {
    if (ofSession != session) {
      return;
    }
    Optional<Shared> found = largestInReach();
    found.ifPresent(store -> store.members.remove(process.id));
    if (!found.map(this::reachesAll).orElse(time.now() >= foundNanos)) {
      process.inbox.later(RETRY_NANOS, () -> join(ofSession, foundNanos, joined));
      return;
    }
    shared = found.orElseGet(Shared::new);
    shared.members.put(process.id, this);
    isJoined = true;
    incarnation = process.node.up ? process.node.membership.incarnation() : process.birth;
    answeredNanos = time.now();
    process.log(found.isPresent() ? "has joined the store" : "founds an empty store");
    joined.complete();
  }

  @Override
  public Future<Void> rejoin() {
    leave();
    return start();
  }

  private void leave() {
    shared.members.remove(process.id, this);
    shared = new Shared();
    isJoined = false;
    session++;
  }

  @Override
  public Future<Void> stop() {
    leave();
    return Future.succeededFuture();
  }

  @Override
  public void memberDead(String nodeId, long lastIncarnation) {
    SimViewStore member = shared.members.get(nodeId);
    if (member != null && member.incarnation <= lastIncarnation && !equals(member)) {
      int ofSession = member.session;
      process.inbox.later(
          process.random.nextLong(50 * MILLI, SECOND),
          () -> {
            if (member.session == ofSession) {
              evict(member);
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
    return callInTime(() -> {
      if (epoch() != expectedEpoch) {
        return false;
      }
      shared.view = next;
      for (SimViewStore member : shared.members.values()) {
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
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    return callInTime(
            () -> {
              bySlot.forEach(
                  (slot, bytes) -> shared.timings.put(slot, Map.entry(time.now(), bytes)));
              return true;
            })
        .mapEmpty();
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    return callInTime(() ->
        shared.timings.entrySet().stream()
            .filter(it -> slots.get(it.getKey()))
            .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().getValue())));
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
    return isJoined && time.now() - answeredNanos < HazelcastCluster.USABLE_SILENCE_NANOS;
  }
}
