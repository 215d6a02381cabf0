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
 * Which node judges a client with a connection: the one that holds the newest one. Tells the node
 * before, and answers the others. Thread-safe.
 */
final class ConnectionOwnership {
  /** Bus operation: a client that was judged by the asked node has connected elsewhere. */
  static final String MOVED = "moved";

  /**
   * Bus operation: does this client's connection live at the asked node, or has the client
   * announced a silence or been told to wait there? The answer is {@link ClientLocationReply}.
   */
  static final String CONNECTED = "connected";

  private static final Set<String> DOUBTS = Set.of(Verdict.SUSPECT.name(), Verdict.DEAD.name());
  private static final Set<String> ENDS = Set.of(Verdict.DEAD.name(), Verdict.LEFT.name());
  private static final Duration BUS_TIMEOUT = Duration.ofSeconds(1);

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

  /** Answers the other nodes; call once before the store starts. */
  void serve() {
    bus.serve(CONNECTED, this::onConnected);
    bus.serve(MOVED, this::onMoved);
  }

  /** The record of a client as the cluster holds it now. */
  Future<Optional<ClientRecord>> record(String id) {
    return store.readRecord(id);
  }

  /**
   * Makes this node the home of a client whose connection lives here: whoever judged it before
   * forgets it without a verdict, then the record names this node. On the shard's thread.
   *
   * @param before its record from before the connection
   */
  void claim(ClientShard own, String id, Future<Optional<ClientRecord>> before) {
    own.claiming().put(id, before);
    before.onComplete(
        done -> {
          // Or nothing would be written of this client any more. There is one for each claim.
          own.insist((shard, now) -> endClaim(shard, id, before, now));
        });
  }

  // The answer may be late, and the client at home elsewhere since: then the record that it read is
  // a newer one, and its home must not forget the client for a connection that ended here.
  private void tellFormerHome(Optional<ClientRecord> before, String id) {
    before
        .map(this::homeOf)
        .filter(home -> !home.equals(slotOwners.selfId()))
        .ifPresent(home -> tellMoved(home, id));
  }

  /** Who judged it: its record keeps the name of a slot's former owner for a while. */
  private String homeOf(ClientRecord record) {
    NodeInfo owner = slotOwners.ownerOf(Slots.slotOf(record.spec().id()));
    return record.spec().transport() == Transport.UDP && owner != null ? owner.id() : record.home();
  }

  private void tellMoved(String home, String id) {
    // A node that does not answer is dead, or asks the others itself before it declares anything.
    bus.request(home, MOVED, Buffer.buffer(id), BUS_TIMEOUT).otherwiseEmpty();
  }

  // A connection that ended meanwhile has no claim: its client may be at home elsewhere by now. But
  // one that said goodbye here, or died, is over, and its record with it.
  private void endClaim(
      ClientShard shard, String id, Future<Optional<ClientRecord>> claim, long nowNanos) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE) {
      shard.claiming().remove(id, claim);
      return;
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
    }
  }

  /** True when its end was told; a death that is still in doubt is recorded when it is. */
  private static boolean isOver(ClientShard shard, String id, int row) {
    Verdict verdict = shard.shard().verdict(row);
    return verdict == Verdict.LEFT || (verdict == Verdict.DEAD && !shard.asking().containsKey(id));
  }

  /** True for a client that announced a silence: its connection may end, its home stays here. */
  private boolean isSilent(ClientShard shard, String id, long nowNanos) {
    ClientRecord record = shard.record(id, slotOwners.selfId(), nowNanos);
    return record != null && record.quietUntilEpochMillis() > 0;
  }

  /** Writes the record of a client with a connection now, or at the end of its claim. */
  void saveClaimed(ClientShard shard, ClientSpec spec, long nowNanos) {
    if (!spec.anonymous() && !shard.claiming().containsKey(spec.id())) {
      save(shard, spec.id(), nowNanos);
    }
  }

  /** Writes the record of a client that lives here; on the shard's thread. */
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

  /** Clients that were told to come back later; whoever judges them will ask. */
  RetryLaterClients sentAway() {
    return sentAway;
  }

  // A connection that this node doubts itself may be a dead one, and vouches for nobody: else the
  // death of a client that has moved would be told by none.
  private static boolean isConnected(ClientShard shard, String id) {
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE || shard.connection(id) == null) {
      return false;
    }
    Verdict verdict = shard.shard().verdict(row);
    return verdict == Verdict.ALIVE || verdict == Verdict.UNKNOWN;
  }

  // One that was just taken over is given time too, but nobody has heard it here.
  private boolean isQuiet(ClientShard shard, String id, long nowNanos) {
    int row = shard.shard().rowOf(id);
    return row != Shard.NONE
        && shard.shard().verdict(row) == Verdict.ALIVE
        && isSilent(shard, id, nowNanos);
  }

  private Future<Buffer> onMoved(Buffer request) {
    String id = request.toString(StandardCharsets.UTF_8);
    clients
        .ofId(id)
        .offer(
            (shard, now) -> {
              ConnectedClient before = shard.connections().remove(id);
              forget(shard, id);
              if (before != null) {
                before.takenOver();
              }
            });
    return Future.succeededFuture(Buffer.buffer());
  }

  /** Without a word: another node has said all about it, and has the newer record. */
  private void forget(ClientShard shard, String id) {
    store.withdrawRecord(id);
    shard.asking().remove(id);
    int row = shard.shard().rowOf(id);
    if (row != Shard.NONE) {
      shard.shard().drop(row);
    }
  }

  /**
   * Another node doubts a client: if its connection lives here and it beats, this node says so and
   * has the other one forget it. If it is not here, an end that is told already is not told again.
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
              if (endedElsewhere(shard, doubt, now)) {
                forget(shard, doubt.id());
              }
              int row = shard.shard().rowOf(doubt.id());
              if (!doubted
                  || row == Shard.NONE
                  || shard.connection(doubt.id()) == null
                  || shard.shard().verdict(row) != Verdict.ALIVE) {
                return;
              }
              tellMoved(node, doubt.id());
              save(shard, doubt.id(), now);
              refute.accept(
                  new VerdictEvent(
                      System.currentTimeMillis(),
                      VerdictEvent.Kind.CLIENT,
                      doubt.id(),
                      doubt.to(),
                      Verdict.ALIVE.name(),
                      "it beats over a connection to " + slotOwners.selfId(),
                      0,
                      shard.shard().spec(row).incarnation()));
            });
  }

  // A client that is sent on to another node before its claim is answered leaves a row behind, and
  // both nodes would tell of its end.
  private boolean endedElsewhere(ClientShard shard, VerdictEvent doubt, long nowNanos) {
    String id = doubt.id();
    int row = shard.shard().rowOf(id);
    if (row == Shard.NONE
        || !ENDS.contains(doubt.to())
        || shard.connection(id) != null
        || isSilent(shard, id, nowNanos)) {
      return false;
    }
    ClientSpec spec = shard.shard().spec(row);
    return spec.transport() == Transport.TCP
        && (doubt.incarnation() == 0 || spec.incarnation() <= doubt.incarnation())
        && !isOver(shard, id, row);
  }
}
