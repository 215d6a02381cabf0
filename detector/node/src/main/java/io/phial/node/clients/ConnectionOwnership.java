package io.phial.node.clients;

import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.NodeInfo;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.cluster.NodeBus;
import io.phial.node.events.VerdictEvent;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Ensures that a connected client is judged by its home, the node with its newest connection.
 * Notifies the previous home and answers other nodes' queries. Thread-safe.
 */
final class ConnectionOwnership {
  /**
   * Bus operation: a client of the receiving node has connected elsewhere. The reply is the {@link
   * DuplicateIds.Sender} of the connection that lost the id, or empty.
   */
  static final String MOVED = "moved";

  /**
   * Bus operation: asks whether a client is connected to the receiving node, announced a silence
   * there or is waiting to retry. The reply is a {@link ClientLocationReply}.
   */
  static final String CONNECTED = "connected";

  private static final Set<String> DOUBTS = Set.of(Verdict.SUSPECT.name(), Verdict.DEAD.name());
  private static final Set<String> ENDS = Set.of(Verdict.DEAD.name(), Verdict.LEFT.name());
  private static final Duration BUS_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration RECHECK = Duration.ofSeconds(5);

  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final ClusterStore store;
  private final NodeBus bus;
  private final RetryLaterClients sentAway;

  ConnectionOwnership(
      ClientShards clients,
      SlotOwners slotOwners,
      ClusterBackend cluster,
      RetryLaterClients sentAway) {
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.store = cluster.store();
    this.bus = cluster.bus();
    this.sentAway = sentAway;
  }

  /** Registers the bus handlers. Call once, before the store starts. */
  void serve() {
    bus.serve(CONNECTED, this::onConnected);
    bus.serve(MOVED, this::onMoved);
  }

  /** Reads a client's record from the shared store. */
  Future<Optional<ClientRecord>> record(String id) {
    return store.readRecord(id);
  }

  /**
   * Makes this node the home of a connected client. The previous home drops the client without a
   * verdict, and the record then names this node. Shard thread only.
   *
   * @param before the client's record from before this connection
   */
  void claim(ClientShard own, String id, Future<Optional<ClientRecord>> before) {
    own.claiming().put(id, before);
    before.onComplete(
        done -> {
          // Losing this task would block all writes of the record. There is only one per claim.
          own.insist((shard, now) -> endClaim(shard, id, before, now));
        });
  }

  // A late read may return a newer record if the client has moved again. Its new home must not drop
  // it because of a connection that has ended here.
  private void tellFormerHome(Optional<ClientRecord> before, String id) {
    before
        .map(this::homeOf)
        .filter(home -> !home.equals(slotOwners.selfId()))
        .ifPresent(home -> tellMoved(home, id));
  }

  /** Returns the node that judged the client. A record may still name a slot's previous owner. */
  private String homeOf(ClientRecord record) {
    NodeInfo owner = slotOwners.ownerOf(Slots.slotOf(record.spec().id()));
    return record.spec().transport() == Transport.UDP && owner != null ? owner.id() : record.home();
  }

  private void tellMoved(String home, String id) {
    // Ignore failures: that node is dead, or will ask its peers before it publishes a verdict.
    bus.request(home, MOVED, Buffer.buffer(id), BUS_TIMEOUT)
        .onSuccess(
            reply -> {
              if (reply.length() > 0) {
                onReplaced(id, DuplicateIds.Sender.decode(reply));
              }
            });
  }

  private void onReplaced(String id, DuplicateIds.Sender before) {
    clients
        .ofId(id)
        .offer(
            (shard, now) -> {
              ConnectedClient after = shard.connection(id);
              if (after != null) {
                shard.duplicates().onReplaced(id, before, after.sender(), now);
              }
            });
  }

  // If the connection has ended, give up the claim, because the client may have moved. If the
  // client said goodbye or died here, retire its record.
  private void endClaim(
      ClientShard shard, String id, Future<Optional<ClientRecord>> claim, long nowNanos) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE) {
      shard.claiming().remove(id, claim);
      return;
    }
    if (claim.succeeded()) {
      claim.result().ifPresent(stored -> shard.histories().merge(stored, shard.shard()));
    }
    boolean over = isOver(shard, id, row);
    boolean lives = shard.connection(id) != null || isSilent(shard, id, nowNanos);
    if ((over || lives) && claim.succeeded()) {
      tellFormerHome(claim.result(), id);
    }
    if (!shard.claiming().remove(id, claim)) {
      return;
    }
    if (over) {
      ClientRecord last = shard.record(id, slotOwners.selfId(), nowNanos);
      if (last != null) {
        store.retireRecords(List.of(last));
      }
    } else if (lives) {
      save(shard, id, nowNanos);
      if (shard.duplicates().isToRecheck(id, RECHECK.toNanos(), nowNanos)) {
        shard.later(RECHECK.toMillis(), (asked, now) -> claimAgain(asked, id));
      }
    }
  }

  // Duplicates can move an id faster than its record is written. Both nodes then keep the client
  // without knowing of each other.
  private void claimAgain(ClientShard shard, String id) {
    if (isAliveHere(shard, id) && !shard.claiming().containsKey(id)) {
      claim(shard, id, record(id));
    }
  }

  /** Whether LEFT or DEAD was published. A pending DEAD is recorded once it is confirmed. */
  private static boolean isOver(ClientShard shard, String id, int row) {
    Verdict verdict = shard.shard().verdict(row);
    return verdict == Verdict.LEFT || (verdict == Verdict.DEAD && !shard.asking().containsKey(id));
  }

  /**
   * Whether the client is a job or announced a silence. If so, its home stays here when it
   * disconnects.
   */
  private boolean isSilent(ClientShard shard, String id, long nowNanos) {
    ClientRecord record = shard.record(id, slotOwners.selfId(), nowNanos);
    return record != null && (record.spec().isJob() || record.quietUntilEpochMillis() > 0);
  }

  /** Writes a connected client's record now, or when its pending claim ends. */
  void saveClaimed(ClientShard shard, ClientSpec spec, long nowNanos) {
    if (!spec.anonymous() && !shard.claiming().containsKey(spec.id())) {
      save(shard, spec.id(), nowNanos);
    }
  }

  /** Writes the record of a local client. Shard thread only. */
  void save(ClientShard shard, String id, long nowNanos) {
    ClientRecord record = shard.record(id, slotOwners.selfId(), nowNanos);
    if (record != null) {
      store.putRecords(List.of(record));
    }
  }

  private Future<Buffer> onConnected(Buffer request) {
    String id = request.toString(StandardCharsets.UTF_8);
    return clients
        .ofId(id)
        .ask((shard, now) -> whereabouts(shard, id, now))
        .map(ClientLocationReply::encode);
  }

  private ClientLocationReply whereabouts(ClientShard shard, String id, long nowNanos) {
    boolean here = isConnected(shard, id) || isQuiet(shard, id, nowNanos);
    return here ? ClientLocationReply.HERE : sentAway.of(id, nowNanos);
  }

  /** Clients asked to retry later. The node that judges them queries this table. */
  RetryLaterClients sentAway() {
    return sentAway;
  }

  // A suspect connection may be dead and does not count. Otherwise no node would report the death
  // of a client that has moved.
  private static boolean isConnected(ClientShard shard, String id) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE || shard.connection(id) == null) {
      return false;
    }
    Verdict verdict = shard.shard().verdict(row);
    return verdict == Verdict.ALIVE || verdict == Verdict.UNKNOWN;
  }

  // Require ALIVE: a client that was just taken over also gets extra time, but has not beaten here.
  private boolean isQuiet(ClientShard shard, String id, long nowNanos) {
    int row = shard.shard().rowOf(id);
    return row != Shard.NONE
        && shard.shard().verdict(row) == Verdict.ALIVE
        && isSilent(shard, id, nowNanos);
  }

  private Future<Buffer> onMoved(Buffer request) {
    String id = request.toString(StandardCharsets.UTF_8);
    return clients
        .ofId(id)
        .ask(
            (shard, now) -> {
              if (isAliveHere(shard, id)) {
                shard.duplicates().onMovedAway(shard.shard().spec(shard.shard().rowOf(id)), now);
              }
              ConnectedClient before = shard.connections().remove(id);
              forget(shard, id);
              if (before == null) {
                return Buffer.buffer();
              }
              Buffer sender = before.sender().encode();
              before.takenOver();
              return sender;
            });
  }

  /** Drops a client without an event. Another node has reported on it and has the newer record. */
  private void forget(ClientShard shard, String id) {
    store.withdrawRecord(id);
    shard.asking().remove(id);
    int row = shard.shard().rowOf(id);
    if (row != Shard.NONE) {
      shard.shard().drop(row);
    }
  }

  /**
   * Handles another node's verdict. If the client is connected here and ALIVE, this node refutes
   * SUSPECT or DEAD and asks that node to drop the client. It refutes LEFT at the client's next
   * beat. If it is not connected here, this node avoids publishing the same DEAD or LEFT again.
   *
   * @param refute publishes the better verdict
   */
  void onDoubt(String node, VerdictEvent doubt, Consumer<VerdictEvent> refute) {
    boolean doubted = DOUBTS.contains(doubt.to());
    if (!doubted && !ENDS.contains(doubt.to())) {
      return;
    }
    clients
        .ofId(doubt.id())
        .offer(
            (shard, now) -> {
              shard.duplicates().onVerdict(doubt.id(), now);
              if (endedElsewhere(shard, doubt, now)) {
                forget(shard, doubt.id());
              }
              ClientShard.Task objection =
                  (asked, at) -> refute.accept(reclaim(asked, node, doubt, at));
              if (doubted && isAliveHere(shard, doubt.id())) {
                objection.run(shard, now);
              } else if (!doubted && isConnectionClient(shard.shard(), doubt.id())) {
                shard.refutations().put(doubt.id(), objection);
              }
            });
  }

  private static boolean isConnectionClient(Shard shard, String id) {
    int row = shard.rowOf(id);
    return row != Shard.NONE && shard.spec(row).transport() == Transport.TCP;
  }

  private static boolean isAliveHere(ClientShard shard, String id) {
    int row = shard.shard().rowOf(id);
    return row != Shard.NONE
        && shard.connection(id) != null
        && shard.shard().verdict(row) == Verdict.ALIVE;
  }

  /** Takes a client back from the node that misjudged it, and returns the correcting event. */
  private VerdictEvent reclaim(ClientShard shard, String node, VerdictEvent doubt, long nowNanos) {
    shard.refutations().cancel(doubt.id());
    tellMoved(node, doubt.id());
    save(shard, doubt.id(), nowNanos);
    return new VerdictEvent(
        System.currentTimeMillis(),
        VerdictEvent.Kind.CLIENT,
        doubt.id(),
        doubt.to(),
        Verdict.ALIVE.name(),
        "still sending beats over a connection to " + slotOwners.selfId(),
        0,
        shard.shard().spec(shard.shard().rowOf(doubt.id())).incarnation());
  }

  // A client that is redirected before its claim completes leaves a row behind. Both nodes would
  // then report its end.
  private boolean endedElsewhere(ClientShard shard, VerdictEvent doubt, long nowNanos) {
    String id = doubt.id();
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE
        || !ENDS.contains(doubt.to())
        || shard.connection(id) != null
        || (isSilent(shard, id, nowNanos) && !isGoodbyeOfJob(shard, row, doubt))) {
      return false;
    }
    ClientSpec spec = shard.shard().spec(row);
    return spec.transport() == Transport.TCP
        && isSameLifeOrLater(shard.record(row, slotOwners.selfId(), nowNanos), doubt)
        && !isOver(shard, id, row);
  }

  // Incarnations come from the client's clock, so only the nodes' clocks can order two lives.
  private static boolean isSameLifeOrLater(ClientRecord here, VerdictEvent end) {
    // Incarnation 0 names no life. It counts only if the record lacks the time of the last beat.
    boolean sameLife =
        end.incarnation() == 0
            ? here.verdict() == Verdict.UNKNOWN || here.quietUntilEpochMillis() > 0
            : end.incarnation() == here.spec().incarnation();
    return sameLife || end.atEpochMillis() > here.lastSeenEpochMillis();
  }

  private static boolean isGoodbyeOfJob(ClientShard shard, int row, VerdictEvent event) {
    return shard.shard().jobs().contains(row) && event.to().equals(Verdict.LEFT.name());
  }
}
