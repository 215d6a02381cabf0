package io.phial.node.clients;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.SessionAllocator;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.NodeInfo;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.view.SlotOwners;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a new view to this node's clients. Clients of lost slots are dropped without an event.
 * Clients of gained slots, and clients that were connected to a dead node, are loaded from the
 * store. Each gets a full grace period, so silence before the takeover does not count. Runs on the
 * view coordinator's loop.
 */
final class Takeover {
  private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);
  private static final long RETRY_MILLIS = 500;
  private static final long MOVED_MILLIS = 2000;
  private static final long MERGE_MILLIS = 15_000;
  private static final int CHUNK = 256;

  private final Later later;
  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final ClusterStore store;
  private final VerdictPublisher publisher;
  private final long spreadNanos;

  /** Schedules delayed tasks on the view coordinator's loop. */
  @FunctionalInterface
  interface Later {
    /** Runs the task once after the delay. */
    void run(long millis, Runnable task);
  }

  /** The slots whose clients this node has loaded. Guarded by this. */
  private final BitSet loaded = new BitSet(Slots.COUNT);

  /** Counts the views after which a split store may merge. Guarded by this. */
  private int merges;

  Takeover(
      Later later,
      ClientShards clients,
      SlotOwners slotOwners,
      ClusterStore store,
      VerdictPublisher publisher,
      Duration spread) {
    this.later = later;
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.store = store;
    this.publisher = publisher;
    this.spreadNanos = spread.toNanos();
  }

  synchronized void onView(@Nullable View previous, View next) {
    begin(previous, next);
    eachShard((shard, now) -> shard.caughtUp(next));
  }

  private void begin(@Nullable View previous, View next) {
    BitSet now = slotsOf(next);
    if (!names(next).contains(slotOwners.selfId())) {
      // Other nodes now judge all clients, including those that were connected here.
      if (!loaded.isEmpty()) {
        forgetAll();
      }
      return;
    }
    boolean anew = loaded.isEmpty();
    BitSet lost = (BitSet) loaded.clone();
    lost.andNot(now);
    dropLost(lost);
    BitSet gained = (BitSet) now.clone();
    gained.andNot(loaded);
    loaded.clear();
    loaded.or(now);
    Set<String> homes = previous == null ? new HashSet<>() : gone(previous, next);
    if (anew) {
      // Include clients connected here before this node restarted or was declared dead.
      homes.add(slotOwners.selfId());
    }
    if (!gained.isEmpty() || !homes.isEmpty()) {
      eachShard((shard, at) -> shard.loading(1));
      load(new Gain(previous, next, gained, homes, slotOwners.life()));
    }
    if (mayMerge(previous, next)) {
      awaitMerge(++merges, false);
    }
  }

  // After a partition or separate starts, gossip reconnects before the stores merge.
  private static boolean mayMerge(@Nullable View previous, View next) {
    int nodes = next.nodes().size();
    if (previous == null || previous.nodes().size() == 1) {
      return nodes > 1;
    }
    return next.epoch() == previous.epoch() && nodes > previous.nodes().size();
  }

  // The other side's records become readable a few seconds after its members join, so require all
  // members in two consecutive checks.
  private void awaitMerge(int merge, boolean whole) {
    later.run(MERGE_MILLIS, () -> lookForMerge(merge, whole));
  }

  private synchronized void lookForMerge(int merge, boolean whole) {
    View view = slotOwners.view();
    if (merge != merges || view == null) {
      return;
    }
    boolean isWhole = store.members() >= view.nodes().size();
    if (whole && isWhole) {
      again();
    } else {
      awaitMerge(merge, isWhole);
    }
  }

  /** Reads the records of this node's slots again, because other nodes may have added some. */
  synchronized void again() {
    View view = slotOwners.view();
    if (view != null && !loaded.isEmpty()) {
      eachShard((shard, at) -> shard.loading(1));
      load(new Gain(null, view, (BitSet) loaded.clone(), Set.of(), slotOwners.life()));
    }
  }

  /** Drops all clients without events. This node was declared dead and others judge them now. */
  synchronized void forgetAll() {
    loaded.clear();
    eachShard(
        (shard, now) -> {
          shard.connections().clear();
          shard.asking().clear();
          shard.claiming().clear();
          shard.shard().forEachRow(shard.shard()::drop);
        });
  }

  private void dropLost(BitSet lost) {
    if (lost.isEmpty()) {
      return;
    }
    eachShard(
        (shard, now) ->
            shard
                .shard()
                .forEachRow(
                    row -> {
                      ClientSpec spec = shard.shard().spec(row);
                      if (spec.transport() == Transport.UDP && lost.get(Slots.slotOf(spec.id()))) {
                        shard.shard().drop(row);
                      }
                    }));
  }

  /**
   * What to load for a view. Obsolete once this node is declared dead.
   *
   * @param homes nodes whose connections ended
   */
  private record Gain(
      @Nullable View previous, View view, BitSet slots, Set<String> homes, int life) {
    // A record names the owner that last wrote it. A node that regains its slots does not know who
    // owned them in between.
    ClientRecord ofLastOwner(ClientRecord record) {
      int slot = Slots.slotOf(record.spec().id());
      if (previous == null
          || record.spec().transport() == Transport.TCP
          || previous.owner(slot).id().equals(view.owner(slot).id())) {
        return record;
      }
      return new ClientRecord(
          record.spec(),
          previous.owner(slot).id(),
          record.verdict(),
          record.lastSeenEpochMillis(),
          record.estimator(),
          record.quietUntilEpochMillis(),
          record.sequence(),
          record.history());
    }
  }

  private void load(Gain gain) {
    if (gain.life() != slotOwners.life()) {
      // This node has since been declared dead, so other nodes load these clients.
      eachShard((shard, now) -> shard.loading(-1));
      return;
    }
    store
        .readRecords(gain.slots(), gain.homes())
        .onSuccess(
            found -> {
              List<ClientRecord> records = gain.life() == slotOwners.life() ? found : List.of();
              Set<String> homes = endedHomes(records, gain);
              restore(records, homes, gain);
              if (!homes.isEmpty()) {
                later.run(MOVED_MILLIS, () -> releaseMoved(records, homes));
              }
              eachShard((shard, now) -> shard.loading(-1));
              LOG.info(
                  "takeover epoch={} slots={} homes={} records={}",
                  gain.view().epoch(),
                  gain.slots().cardinality(),
                  homes,
                  records.size());
            })
        .onFailure(
            e -> {
              // Retry even after newer views. The restore skips slots that this node no longer
              // owns.
              LOG.warn(
                  "takeover epoch={} is waiting for the store: {}",
                  gain.view().epoch(),
                  e.toString());
              later.run(RETRY_MILLIS, () -> load(gain));
            });
  }

  // When two nodes die together, one may be declared dead first. The other briefly inherits its
  // slots but never claims the disconnected clients in them.
  private static Set<String> endedHomes(List<ClientRecord> records, Gain gain) {
    Set<String> living = names(gain.view());
    Set<String> ended = new HashSet<>(gain.homes());
    if (gain.previous() == null) {
      // After a cluster restart, nodes missing from the view may still join.
      return ended;
    }
    for (ClientRecord record : records) {
      if (record.spec().transport() == Transport.TCP && !living.contains(record.home())) {
        ended.add(record.home());
      }
    }
    return ended;
  }

  private void restore(List<ClientRecord> records, Set<String> homes, Gain gain) {
    Map<ClientShard, List<ClientRecord>> parts = new HashMap<>();
    for (ClientRecord record : records) {
      int slot = Slots.slotOf(record.spec().id());
      if (isMine(record, gain, homes)) {
        parts
            .computeIfAbsent(clients.ofSlot(slot), shard -> new ArrayList<>())
            .add(gain.ofLastOwner(record));
      }
    }
    parts.forEach(
        (shard, all) -> {
          for (int from = 0; from < all.size(); from += CHUNK) {
            List<ClientRecord> chunk = all.subList(from, Math.min(all.size(), from + CHUNK));
            shard.command((asked, now) -> chunk.forEach(record -> restore(asked, record, now)));
          }
        });
  }

  private boolean isMine(ClientRecord record, Gain gain, Set<String> homes) {
    int slot = Slots.slotOf(record.spec().id());
    if (record.spec().anonymous()) {
      return false;
    }
    if (record.spec().transport() == Transport.UDP) {
      return gain.slots().get(slot) && slotOwners.isMine(slot);
    }
    // DEAD and LEFT clients will not reconnect on their own.
    boolean ended =
        homes.contains(record.home())
            || (isOver(record) && !names(gain.view()).contains(record.home()));
    return ended && (slotOwners.isMine(slot) || record.home().equals(slotOwners.selfId()));
  }

  private static boolean isOver(ClientRecord record) {
    return record.verdict() == Verdict.DEAD || record.verdict() == Verdict.LEFT;
  }

  private void restore(ClientShard shard, ClientRecord record, long nowNanos) {
    String id = record.spec().id();
    // Round down, so that no job ends early.
    long epochMillis = JobBeatWriter.epochMillisAt(nowNanos) - 1;
    if (shard.shard().rowOf(id) != Shard.NONE) {
      shard.histories().merge(record, shard.shard());
      if (record.spec().isJob()) {
        // After a partition or a restart, the record may have a later beat.
        shard.shard().restore(record, 0, nowNanos, epochMillis);
      }
      return;
    }
    if (shard.shard().restore(record, spreadNanos, nowNanos, epochMillis) == Shard.NONE) {
      return;
    }
    shard.histories().put(id, record.history());
    if (isOver(record)) {
      ClientRecord own = shard.record(id, slotOwners.selfId(), nowNanos);
      store.retireRecords(own == null ? List.of() : List.of(own));
    } else if (record.spec().transport() == Transport.UDP) {
      countEarlyBeat(shard, record.spec(), nowNanos);
    }
    // A connected client's record keeps naming the dead node for now. The client may just have
    // reconnected elsewhere, and a stale copy must not overwrite that.
  }

  // A buffered beat shows that the client is alive, but not when the next beat is due.
  private static void countEarlyBeat(ClientShard shard, ClientSpec spec, long nowNanos) {
    int heard = shard.earlyBeats().take(shard.shard(), spec.session());
    int next = Slots.sessionAfter(spec.session());
    int heardInNext = shard.earlyBeats().take(shard.shard(), next);
    int row = shard.shard().rowOf(spec.id());
    if (heardInNext >= 0 && SessionAllocator.rowOf(shard.shard(), next) == row) {
      heard = heardInNext;
    }
    if (heard >= 0 && row != Shard.NONE) {
      shard.shard().onInterval(row, heard, spec.intervalNanos(), nowNanos);
    }
  }

  private void claim(ClientShard shard, String id, long nowNanos) {
    ClientRecord own = shard.record(id, slotOwners.selfId(), nowNanos);
    if (own != null) {
      store.putRecords(List.of(own));
    }
  }

  // A disconnected client usually reconnects elsewhere within a second, and its record then names
  // the new home. Release such clients if they were loaded from an older record.
  private void releaseMoved(List<ClientRecord> restored, Set<String> homes) {
    List<String> ids = new ArrayList<>();
    BitSet slots = new BitSet(Slots.COUNT);
    for (ClientRecord record : restored) {
      if (record.spec().transport() == Transport.TCP && !isOver(record)) {
        ids.add(record.spec().id());
        slots.set(Slots.slotOf(record.spec().id()));
      }
    }
    if (ids.isEmpty()) {
      return;
    }
    store
        .readRecords(slots, Set.of())
        .onSuccess(
            records -> {
              Map<String, String> homeOf = new HashMap<>();
              records.stream()
                  .filter(record -> !isOver(record))
                  .forEach(record -> homeOf.put(record.spec().id(), record.home()));
              for (String id : ids) {
                String home = homeOf.get(id);
                clients.ofId(id).offer((shard, now) -> settle(shard, id, home, homes, now));
              }
            })
        .onFailure(
            e ->
                LOG.debug(
                    "cannot check for moved clients; will check before their next verdict", e));
  }

  private void settle(
      ClientShard shard, String id, @Nullable String home, Set<String> gone, long nowNanos) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE || shard.connection(id) != null) {
      return;
    }
    Verdict restored = shard.shard().jobs().contains(row) ? Verdict.ALIVE : Verdict.UNKNOWN;
    boolean untold = shard.shard().verdict(row) == restored;
    if (home == null) {
      // The client has since become LEFT or DEAD. If that happened here, it stays listed.
      if (untold) {
        shard.shard().drop(row);
      }
    } else if (gone.contains(home)) {
      claim(shard, id, nowNanos);
    } else if (!home.equals(slotOwners.selfId()) && untold) {
      publisher.moved(shard, id, Verdict.UNKNOWN, nowNanos);
    }
  }

  private void eachShard(ClientShard.Task task) {
    clients.all().forEach(shard -> shard.command(task));
  }

  private BitSet slotsOf(@Nullable View view) {
    BitSet slots = new BitSet(Slots.COUNT);
    if (view != null) {
      for (int slot = 0; slot < Slots.COUNT; slot++) {
        if (view.owner(slot).id().equals(slotOwners.selfId())) {
          slots.set(slot);
        }
      }
    }
    return slots;
  }

  private static Set<String> names(View view) {
    Set<String> names = new HashSet<>();
    for (NodeInfo node : view.nodes()) {
      names.add(node.id());
    }
    return names;
  }

  private static Set<String> gone(View previous, View next) {
    Set<String> gone = names(previous);
    gone.removeAll(names(next));
    return gone;
  }
}
