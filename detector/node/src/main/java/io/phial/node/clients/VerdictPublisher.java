package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.cluster.NodeBus;
import io.phial.node.events.VerdictEvent;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Publishes a shard's verdict if this node is still responsible for the client, and drops the
 * client otherwise. For a datagram client, this node must own the slot. For a named, connected
 * client, no other node may hold a connection. Runs on the shards' threads.
 */
final class VerdictPublisher implements ClientShard.Sinks {
  private static final Future<ClientLocationReply> UNKNOWN =
      Future.succeededFuture(ClientLocationReply.UNKNOWN);
  private static final long MILLI = 1_000_000L;
  private static final long FENCE_MILLIS = 1000;
  private static final Duration ASK = Duration.ofMillis(FENCE_MILLIS);
  private static final long FENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(FENCE_MILLIS);
  private static final long SUSPECT_NANOS_MAX = TimeUnit.SECONDS.toNanos(4);
  private static final long DEAD_NANOS_MAX = TimeUnit.SECONDS.toNanos(12);

  /** Receives this node's verdicts. */
  @FunctionalInterface
  interface VerdictListener {
    /**
     * Handles a verdict.
     *
     * @param partial whether the client may be cut off from this node, so that others may know
     *     better
     * @param handover whether the event only reports that a healthy client changed nodes
     */
    void say(VerdictEvent event, boolean partial, boolean handover);
  }

  private final SlotOwners slotOwners;
  private final ClusterStore store;
  private final NodeBus bus;
  private volatile Set<String> present = Set.of();
  private final VerdictListener events;
  private final Counter fenced;
  private final Map<Verdict, Counter> told = new EnumMap<>(Verdict.class);

  VerdictPublisher(
      SlotOwners slotOwners, ClusterBackend cluster, VerdictListener events, MeterRegistry meters) {
    this.slotOwners = slotOwners;
    this.store = cluster.store();
    this.bus = cluster.bus();
    this.events = events;
    this.fenced = Counter.builder("phial.verdicts.fenced").register(meters);
    for (Verdict to : Verdict.values()) {
      told.put(to, Counter.builder("phial.client.verdicts").tag("to", to.name()).register(meters));
    }
  }

  @Override
  public void onVerdict(ClientShard shard, VerdictChange change, long nowNanos) {
    int row = shard.shard().rowOf(change.id());
    if (row == Shard.NONE) {
      publish(shard, change, 0, false, nowNanos);
      return;
    }
    ClientSpec spec = shard.shard().spec(row);
    boolean knownAlive = shard.duplicates().onVerdict(change.id(), nowNanos);
    PendingVerdict open = shard.asking().get(change.id());
    if (spec.transport() == Transport.UDP && !slotOwners.isMine(Slots.slotOf(spec.id()))) {
      forget(shard, spec.id());
    } else if (open != null) {
      open.supersede(change);
      if (open.published() == change.to()) {
        // The client recovered before the verdict was published.
        shard.asking().remove(change.id());
      }
    } else if (knownAlive && change.to() == Verdict.ALIVE) {
      save(shard, spec, nowNanos);
    } else if (mayHaveMoved(spec, change)) {
      PendingVerdict doubt = new PendingVerdict(change, nowNanos);
      shard.asking().put(change.id(), doubt);
      publishUnlessMoved(doubt, shard, nowNanos);
    } else {
      publish(shard, change, spec.incarnation(), isGuess(shard, row, change.to()), nowNanos);
      if (!isRecorded(spec, change)) {
        save(shard, spec, nowNanos);
      }
    }
  }

  // After a takeover, a datagram client's record already holds all that the next owner needs.
  // Skipping the write avoids saving every moved client twice within seconds.
  private static boolean isRecorded(ClientSpec spec, VerdictChange change) {
    return spec.transport() == Transport.UDP
        && change.evidence() != Evidence.BROKER_AWAY
        && change.before() != Evidence.BROKER_AWAY
        && (change.to() == Verdict.UNKNOWN
            || (change.from() == Verdict.UNKNOWN
                && change.to() == Verdict.ALIVE
                && change.evidence() == Evidence.BEAT));
  }

  // The previous owner may be dead, or cut off with the client and still receiving its beats.
  static boolean isGuess(ClientShard shard, int row, Verdict to) {
    return (to == Verdict.SUSPECT || to == Verdict.DEAD) && shard.shard().isOutOfSight(row);
  }

  // A named client may beat to another node while its connection here is closed or half-open.
  // Datagram clients are always judged by the slot's owner. A failure reported over the client's
  // own connection needs no check.
  private static boolean mayHaveMoved(ClientSpec spec, VerdictChange change) {
    boolean worse =
        (change.to() == Verdict.SUSPECT || change.to() == Verdict.DEAD)
            && change.evidence() != Evidence.REPORTED;
    return worse && !spec.anonymous() && spec.transport() == Transport.TCP;
  }

  private static boolean isElsewhere(ClientShard shard, ClientSpec spec) {
    return spec.transport() == Transport.TCP && shard.connection(spec.id()) == null;
  }

  // Without a reply, the verdict is published after a few seconds; DEAD waits longer. The wait
  // matters because this node may be the one that is cut off. It also gives a silent node, which
  // may have the client, time to return or be declared DEAD.
  private void publishUnlessMoved(PendingVerdict doubt, ClientShard shard, long triedNanos) {
    askHome(doubt.id())
        .onSuccess(where -> shard.insist((asked, now) -> settle(asked, doubt, where, now)))
        .onFailure(
            away ->
                shard.insist(
                    (asked, now) -> {
                      if (now - doubt.sinceNanos() + FENCE_NANOS >= nanosMax(asked, doubt.id())) {
                        settle(asked, doubt, ClientLocationReply.UNKNOWN, now);
                      } else {
                        // Subtract the time that the failed attempt took.
                        long pause = Math.max(0, FENCE_NANOS - (now - triedNanos));
                        asked.later(TimeUnit.NANOSECONDS.toMillis(pause), askAgain(doubt));
                      }
                    }));
  }

  private ClientShard.Task askAgain(PendingVerdict doubt) {
    return (asked, now) -> {
      if (doubt.equals(asked.asking().get(doubt.id()))) {
        publishUnlessMoved(doubt, asked, now);
      }
    };
  }

  private static long nanosMax(ClientShard shard, String id) {
    int row = shard.shard().rowOf(id);
    boolean dead = row != Shard.NONE && shard.shard().verdict(row) == Verdict.DEAD;
    return dead ? DEAD_NANOS_MAX : SUSPECT_NANOS_MAX;
  }

  // Ask the node named in the record, which may have been declared dead and dropped the client.
  // Then ask all nodes, because a claim can be late or lost while the member storing the record
  // hangs.
  private Future<ClientLocationReply> askHome(String id) {
    return store
        .readRecord(id)
        .timeout(FENCE_MILLIS, TimeUnit.MILLISECONDS)
        .compose(
            found -> {
              String home = found.map(ClientRecord::home).orElse(slotOwners.selfId());
              return judgesElsewhere(home) ? ask(home, id) : UNKNOWN;
            })
        .recover(
            away ->
                // An isolated node cannot conclude anything from a lack of objections.
                present.size() > 1 ? UNKNOWN : Future.failedFuture(away))
        .compose(where -> where.here() ? Future.succeededFuture(where) : askAll(id));
  }

  private Future<ClientLocationReply> askAll(String id) {
    List<Future<ClientLocationReply>> answers = new ArrayList<>();
    for (String peer : present) {
      if (!peer.equals(slotOwners.selfId())) {
        answers.add(ask(peer, id));
      }
    }
    if (answers.isEmpty()) {
      return UNKNOWN;
    }
    return Future.join(answers)
        .map(all -> best(answers))
        .recover(
            e ->
                best(answers).isKnown()
                    ? Future.succeededFuture(best(answers))
                    : Future.failedFuture(e));
  }

  private static ClientLocationReply best(List<Future<ClientLocationReply>> answers) {
    return answers.stream()
        .filter(Future::succeeded)
        .map(Future::result)
        .reduce(ClientLocationReply.UNKNOWN, ClientLocationReply::or);
  }

  private Future<ClientLocationReply> ask(String node, String id) {
    return bus.request(node, ConnectionOwnership.CONNECTED, Buffer.buffer(id), ASK)
        .map(ClientLocationReply::decode);
  }

  /** Sets the nodes that may hold a client: all that are not gone, including silent ones. */
  void present(Set<String> nodes) {
    present = Set.copyOf(nodes);
  }

  private void settle(
      ClientShard shard, PendingVerdict doubt, ClientLocationReply where, long nowNanos) {
    VerdictChange change = doubt.change();
    int row = shard.shard().rowOf(change.id());
    if (row != Shard.NONE
        && doubt.equals(shard.asking().get(change.id()))
        && isWaiting(shard, row, where, nowNanos)) {
      shard.shard().onQuiet(row, -1, nowNanos + where.waitMillis() * MILLI, nowNanos);
      // Only a recovery can be left to publish.
      shard.insist((asked, now) -> settle(asked, doubt, ClientLocationReply.UNKNOWN, now));
      return;
    }
    // A newer pending verdict runs its own check.
    if (!shard.asking().remove(change.id(), doubt) || row == Shard.NONE) {
      return;
    }
    if (where.here() && !isBack(shard, row, change.id())) {
      moved(shard, change.id(), doubt.published(), nowNanos);
      return;
    }
    ClientSpec spec = shard.shard().spec(row);
    VerdictChange due = change;
    Verdict current = shard.shard().verdict(row);
    if (current != change.to()) {
      VerdictChange latest = doubt.latest();
      due =
          new VerdictChange(
              change.id(),
              doubt.published(),
              current,
              latest.evidence(),
              change.before(),
              latest.phi(),
              latest.reason(),
              nowNanos);
    }
    publish(shard, due, spec.incarnation(), isGuess(shard, row, due.to()), nowNanos);
    save(shard, spec, nowNanos);
  }

  // Another node asked the client to retry later, and it has not beaten here since.
  private static boolean isWaiting(
      ClientShard shard, int row, ClientLocationReply where, long nowNanos) {
    long silence = shard.shard().snapshot(row, nowNanos).silenceNanos();
    return where.waitMillis() > 0 && silence >= where.sentAwayMillis() * MILLI;
  }

  // The reply is stale if the client has connected or beaten here since the request.
  private static boolean isBack(ClientShard shard, int row, String id) {
    return shard.connection(id) != null && shard.shard().verdict(row) == Verdict.ALIVE;
  }

  // If the record names a node that is gone, the node that took over judges the client.
  private boolean judgesElsewhere(String home) {
    View view = slotOwners.view();
    return !home.equals(slotOwners.selfId())
        && view != null
        && view.nodes().stream().anyMatch(node -> node.id().equals(home));
  }

  /** Drops a client that moved to another node. Publishes ALIVE if it was UNKNOWN or SUSPECT. */
  void moved(ClientShard shard, String id, Verdict published, long nowNanos) {
    store.withdrawRecord(id);
    forget(shard, id);
    if (published == Verdict.UNKNOWN || published == Verdict.SUSPECT) {
      String reason = "reconnected to another node, which now monitors it";
      // The new home has already logged the registration.
      Evidence before = published == Verdict.UNKNOWN ? Evidence.TAKEOVER : Evidence.SILENCE;
      publish(
          shard,
          new VerdictChange(
              id, published, Verdict.ALIVE, Evidence.BEAT, before, 0, reason, nowNanos),
          0,
          false,
          nowNanos);
    }
  }

  private void forget(ClientShard shard, String id) {
    fenced.increment();
    shard.asking().remove(id);
    int row = shard.shard().rowOf(id);
    if (row != Shard.NONE) {
      shard.connections().remove(id);
      shard.shard().drop(row);
    }
  }

  private void save(ClientShard shard, ClientSpec spec, long nowNanos) {
    if (spec.anonymous() || shard.claiming().containsKey(spec.id())) {
      return;
    }
    ClientRecord record = shard.record(spec.id(), slotOwners.selfId(), nowNanos);
    if (record == null) {
      store.removeRecords(List.of(spec.id()));
    } else if (isOver(record.verdict())) {
      store.retireRecords(List.of(record));
    } else if (!isElsewhere(shard, spec)) {
      // Otherwise the record belongs to the node that holds the connection.
      store.putRecords(List.of(record));
    }
  }

  private static boolean isOver(Verdict verdict) {
    return verdict == Verdict.DEAD || verdict == Verdict.LEFT;
  }

  private void publish(
      ClientShard shard, VerdictChange change, long incarnation, boolean partial, long nowNanos) {
    if (!change.isHandover()) {
      shard.refutations().cancel(change.id());
      Objects.requireNonNull(told.get(change.to())).increment();
    }
    long at = System.currentTimeMillis() - (nowNanos - change.atNanos()) / 1_000_000;
    if (!change.isHandover() && shard.shard().rowOf(change.id()) != Shard.NONE) {
      PastVerdict past = new PastVerdict(at, change.to(), change.evidence(), change.reason());
      shard.histories().add(change.id(), past);
    }
    events.say(VerdictEvent.of(change, at, incarnation), partial, change.isHandover());
  }
}
