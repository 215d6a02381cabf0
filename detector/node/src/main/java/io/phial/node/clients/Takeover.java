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
 * Carries out what a new view means for this node's clients. Lost slots are dropped without a word.
 * The clients of gained slots, and those whose connections died with their node, are loaded from
 * their records and armed with a full grace: nobody is judged by data older than the takeover. Runs
 * on the view coordinator's loop.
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

  /** Runs something once on the view coordinator's loop, after a while. */
  @FunctionalInterface
  interface Later {
    /** Runs it then. */
    void run(long millis, Runnable task);
  }

  /** The slots whose clients this node has taken up; guarded by this. */
  private final BitSet loaded = new BitSet(Slots.COUNT);

  /** Views after which the store's halves may merge; guarded by this. */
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
      // Others judge all clients; also those whose connections ended with this node.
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
      // Its own earlier life, or the time before it was held dead.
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

  // Nodes that are back from a split, or started apart, hear each other some time before their
  // stores are one.
  private static boolean mayMerge(@Nullable View previous, View next) {
    int nodes = next.nodes().size();
    if (previous == null || previous.nodes().size() == 1) {
      return nodes > 1;
    }
    return next.epoch() == previous.epoch() && nodes > previous.nodes().size();
  }

  // What the other side wrote of this node's clients can be read some seconds after its members
  // joined: they must be there at two looks.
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

  /** Looks again for clients of the slots that this node has: others brought some back. */
  synchronized void again() {
    View view = slotOwners.view();
    if (view != null && !loaded.isEmpty()) {
      eachShard((shard, at) -> shard.loading(1));
      load(new Gain(null, view, (BitSet) loaded.clone(), Set.of(), slotOwners.life()));
    }
  }

  /** Forgets every client without a verdict: this node was held dead and others judge them now. */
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
   * What a view brings, as wanted in one life of this node.
   *
   * @param homes nodes whose connections ended
   */
  private record Gain(
      @Nullable View previous, View view, BitSet slots, Set<String> homes, int life) {
    // A record keeps the name of the owner that wrote it last. Who comes back to its slots does not
    // know who had them meanwhile.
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
          record.quietUntilEpochMillis());
    }
  }

  private void load(Gain gain) {
    if (gain.life() != slotOwners.life()) {
      // It was held dead since: what it wanted then is for others to take up.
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
              // Also past newer views: what is no longer ours is passed over when it is restored.
              LOG.warn(
                  "takeover epoch={} waits for the store: {}", gain.view().epoch(), e.toString());
              later.run(RETRY_MILLIS, () -> load(gain));
            });
  }

  // Of two nodes that die at once one may be held dead first. The other one then inherits slots for
  // a moment, and nobody claims the clients whose connections ended in them before it is gone too.
  private static Set<String> endedHomes(List<ClientRecord> records, Gain gain) {
    Set<String> living = names(gain.view());
    Set<String> ended = new HashSet<>(gain.homes());
    if (gain.previous() == null) {
      // After a restart of all, homes that are not in the view yet may still come.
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
    // Who is over will not come back to its home by itself.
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
    if (shard.shard().rowOf(id) != Shard.NONE
        || shard.shard().restore(record, spreadNanos, nowNanos, System.currentTimeMillis())
            == Shard.NONE) {
      return;
    }
    if (isOver(record)) {
      ClientRecord own = shard.record(id, slotOwners.selfId(), nowNanos);
      store.retireRecords(own == null ? List.of() : List.of(own));
    } else if (record.spec().transport() == Transport.UDP) {
      countEarlyBeat(shard, record.spec(), nowNanos);
    }
    // A connection's record keeps naming the dead node for now: its client may have connected
    // elsewhere this very moment, and a copy read before must not claim it back.
  }

  // It came some time ago, so it says that the client lives but not when the next one is due.
  private static void countEarlyBeat(ClientShard shard, ClientSpec spec, long nowNanos) {
    int heard = shard.earlyBeats().take(spec.session());
    int next = Slots.sessionAfter(spec.session());
    int heardInNext = shard.earlyBeats().take(next);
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

  // The client of a lost connection usually connects elsewhere within a second, and its record then
  // names another home: whoever
  // took it over from an earlier copy lets go.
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
        .readRecords(slots, homes)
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
        .onFailure(e -> LOG.debug("moved clients show later, before their next verdict", e));
  }

  private void settle(
      ClientShard shard, String id, @Nullable String home, Set<String> gone, long nowNanos) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE || shard.connection(id) != null) {
      return;
    }
    boolean untold = shard.shard().verdict(row) == Verdict.UNKNOWN;
    if (home == null) {
      // It said goodbye or was found dead where it lived since. If that was here, it stays listed.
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
