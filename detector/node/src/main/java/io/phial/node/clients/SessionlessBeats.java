package io.phial.node.clients;

import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.NodeInfo;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.access.SessionlessBeatSink;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Handles beats that carry the client id, on the slot's owner. They are judged like datagrams
 * without a sequence number, so it does not matter which node receives them. Thread-safe.
 */
final class SessionlessBeats implements SessionlessBeatSink {

  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final ClientRouter clientRouter;

  SessionlessBeats(ClientShards clients, SlotOwners slotOwners, ClientRouter clientRouter) {
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.clientRouter = clientRouter;
  }

  @Override
  public ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose) {
    return clientRouter.profiled(spec, usage, mayChoose);
  }

  @Override
  public int payloadBytesMax(ClientSpec spec) {
    return clientRouter.payloadBytesMax(spec);
  }

  @Override
  public void sentFrom(ClientSpec spec, String address) {
    // The address alone proves nothing, because one client's requests may pass several proxies.
    if (spec.incarnation() != 0) {
      clients
          .ofId(spec.id())
          .offer(
              (shard, now) ->
                  shard.duplicates().onConnectionless(shard.shard(), spec, address, now));
    }
  }

  @Override
  public void probeFailed(ClientSpec spec, String cause) {
    clients
        .ofId(spec.id())
        .offer(
            (shard, now) -> {
              // During a takeover, a new row would hide the record that is still loading.
              if (slotOwners.isMine(Slots.slotOf(spec.id()))
                  && !shard.isLoading(slotOwners.view())) {
                shard.shard().onProbeFailed(spec, cause, now);
                note(shard, spec.id(), "probe", new byte[0], now);
              }
            });
  }

  @Override
  public Owner ownerOf(String id) {
    NodeInfo owner = slotOwners.ownerOf(Slots.slotOf(id));
    if (owner == null) {
      return new Owner.Nobody();
    }
    return owner.id().equals(slotOwners.selfId())
        ? new Owner.Here()
        : new Owner.There(owner.id(), owner.http());
  }

  @Override
  public Future<Registration> beat(ClientSpec spec, String protocol, byte[] payload) {
    return beat(spec, protocol, payload, "", "");
  }

  @Override
  public Future<Registration> beat(
      ClientSpec spec, String protocol, byte[] payload, String address, String subject) {
    Caller caller = Caller.of(address, subject);
    return clients
        .ofId(spec.id())
        .ask(
            (shard, now) -> {
              Registration taken = take(shard, spec, caller, now);
              if (taken instanceof Registration.Accepted) {
                note(shard, spec.id(), protocol, payload, now);
              }
              return taken;
            });
  }

  @Override
  public @Nullable String ceilingProblem(ClientSpec spec, int quietMillis) {
    return clientRouter.ceilingProblem(spec, quietMillis);
  }

  private Registration take(ClientShard shard, ClientSpec spec, Caller caller, long nowNanos) {
    int row = shard.shard().rowOf(spec.id());
    int toTellMillis = 0;
    if (row != Shard.NONE && isKnown(shard, row, spec)) {
      shard.shard().onBeat(row, -1, nowNanos);
      shard.refutations().onBeat(shard, spec.id());
      toTellMillis = clientRouter.toTellMillis(shard, row, nowNanos);
    } else {
      Registration.Refused later =
          isNew(shard, row) ? clientRouter.refuseNewcomer(spec.id()) : null;
      if (later != null) {
        return later;
      }
      ClientSpec paced = shard.shard().pacing().underLoad(spec);
      Registration.Refused full = clientRouter.admit(shard, paced, caller, nowNanos);
      if (full != null) {
        return full;
      }
      onRegistered(shard, spec, nowNanos);
    }
    return new Registration.Accepted(
        0, toTellMillis > 0 ? toTellMillis : chosenMillis(shard.shard(), spec));
  }

  /** Returns the interval that the node chose, or 0 if the client sets its own. */
  private static int chosenMillis(Shard shard, ClientSpec spec) {
    if (!spec.terms().chosen()) {
      return 0;
    }
    int row = shard.rowOf(spec.id());
    // If the client ignores its assigned interval, do not recommend its observed one.
    long nanos = shard.isFoundOut(row) ? spec.intervalNanos() : shard.spec(row).intervalNanos();
    return (int) (nanos / 1_000_000);
  }

  // During a takeover, an unknown client may still be loading. If it were rejected, it would look
  // silent once loaded.
  private boolean isNew(ClientShard shard, int row) {
    return row == Shard.NONE
        ? !shard.isLoading(slotOwners.view())
        : shard.shard().verdict(row) == Verdict.LEFT;
  }

  // A connected client stays connected. The request counts as an extra beat.
  private static boolean isKnown(ClientShard shard, int row, ClientSpec spec) {
    if (shard.shard().verdict(row) == Verdict.LEFT) {
      return false;
    }
    ClientSpec known = shard.shard().spec(row);
    // Do not register a client again just because it repeats an interval that it does not keep, or
    // the preferences from which its interval was chosen.
    boolean sameInterval =
        spec.terms().chosen()
            ? spec.terms().equals(known.terms())
            : spec.intervalNanos() == 0
                || spec.intervalNanos() == known.intervalNanos()
                || shard.shard().isFoundOut(row);
    boolean isAt = shard.connection(spec.id()) != null || known.transport() == Transport.UDP;
    boolean sameProfile = spec.profile().equals(known.profile());
    boolean sameGrace =
        spec.graceNanos() == known.graceNanos() || (!spec.isJob() && spec.intervalNanos() == 0);
    return isAt
        && sameGrace
        && sameInterval
        && sameProfile
        && spec.incarnation() <= known.incarnation();
  }

  private void onRegistered(ClientShard shard, ClientSpec spec, long nowNanos) {
    ConnectedClient before = shard.connections().remove(spec.id());
    if (before != null) {
      before.takenOver();
    }
    clientRouter.claims().save(shard, spec.id(), nowNanos);
  }

  private static void note(
      ClientShard shard, String id, String protocol, byte[] payload, long nowNanos) {
    LatestPayloads.Word last = shard.words().of(id);
    if (payload.length > 0 || last == null) {
      shard.words().put(id, protocol, payload, nowNanos);
    }
  }

  @Override
  public Future<Boolean> silent(String id, int millis) {
    return clients
        .ofId(id)
        .ask(
            (shard, now) -> {
              int row = shard.shard().rowOf(id);
              if (row == Shard.NONE) {
                return false;
              }
              shard.shard().onQuiet(row, -1, now + millis * 1_000_000L, now);
              // Save the record so that the next owner honours the silence.
              clientRouter.claims().save(shard, id, now);
              return true;
            });
  }

  @Override
  public Future<Boolean> goodbye(String id) {
    return clients
        .ofId(id)
        .ask(
            (shard, now) -> {
              int row = shard.shard().rowOf(id);
              if (row == Shard.NONE) {
                return false;
              }
              shard.shard().onGoodbye(row, now);
              return true;
            });
  }
}
