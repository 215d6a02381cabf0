package io.phial.node.clients;

import io.phial.core.placement.Slots;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.Tickets;
import io.phial.node.access.BeatSink;
import io.phial.node.view.SlotOwners;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the datagrams of one event loop in batches: directly to the shard on the same loop,
 * through queues to other shards, and through the forwarder to other nodes. A beat for the same
 * loop allocates nothing. Confined to its event loop.
 */
final class DatagramDispatcher implements BeatSink.Datagrams {
  private static final int BATCH_MAX = 256;

  /** Handles one datagram on its shard's thread. */
  interface Taker {
    /** Handles a beat or goodbye. */
    void take(
        ClientShard shard, int session, long ticket, int sequence, boolean goodbye, long nowNanos);

    /** Called after the shard has processed a beat. */
    void taken(ClientShard shard, int session, int sequence, int row, long nowNanos);

    /** Handles a beat with a payload. */
    void word(
        ClientShard shard, int session, long ticket, int sequence, byte[] payload, long nowNanos);

    /** Handles a silence announcement. */
    void silent(
        ClientShard shard, int session, long ticket, int sequence, int millis, long nowNanos);
  }

  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final BeatForwarder forwarder;
  private final PendingReregistrations reregistrations;
  private final Taker taker;
  private final @Nullable ClientShard own;
  private final long[][] batches;
  private final long[][] tickets;
  private final int[] counts;

  DatagramDispatcher(
      ClientShards clients,
      SlotOwners slotOwners,
      BeatForwarder forwarder,
      PendingReregistrations reregistrations,
      Taker taker,
      @Nullable ClientShard own) {
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.forwarder = forwarder;
    this.reregistrations = reregistrations;
    this.taker = taker;
    this.own = own;
    this.batches = new long[clients.all().size()][BATCH_MAX];
    this.tickets = new long[batches.length][BATCH_MAX];
    this.counts = new int[batches.length];
  }

  @Override
  public boolean canRoute(int session) {
    // A node that was declared dead has lost the slots that its view still gives it.
    return slotOwners.isOutdated()
        ? !slotOwners.isMine(Slots.slotOfSession(session))
        : slotOwners.view() != null;
  }

  @Override
  public boolean beat(int session, long ticket, int sequence) {
    add(session, ticket, sequence, false);
    return !reregistrations.tell(session);
  }

  @Override
  public boolean beat(int session, long ticket, int sequence, byte[] payload) {
    return alone(
        session,
        owner -> forwarder.word(owner, session, ticket, sequence, payload),
        (shard, now) -> taker.word(shard, session, ticket, sequence, payload, now));
  }

  @Override
  public boolean silent(int session, long ticket, int sequence, int millis) {
    return alone(
        session,
        owner -> forwarder.silence(owner, session, ticket, sequence, millis),
        (shard, now) -> taker.silent(shard, session, ticket, sequence, millis, now));
  }

  // These messages are rare and not batched. Flush first so that they do not overtake earlier
  // beats.
  private boolean alone(int session, Consumer<NodeInfo> there, ClientShard.Task here) {
    int slot = Slots.slotOfSession(session);
    NodeInfo owner = slotOwners.ownerOf(slot);
    if (owner != null && !owner.id().equals(slotOwners.selfId())) {
      there.accept(owner);
    } else if (owner != null) {
      int index = clients.indexOfSlot(slot);
      if (counts[index] > 0) {
        flush(index);
      }
      ClientShard shard = clients.all().get(index);
      if (shard == own) {
        shard.now(here);
      } else {
        shard.offer(here);
      }
    }
    return !reregistrations.tell(session);
  }

  @Override
  public void goodbye(int session, long ticket, int sequence) {
    add(session, ticket, sequence, true);
  }

  private void add(int session, long ticket, int sequence, boolean goodbye) {
    int slot = Slots.slotOfSession(session);
    NodeInfo owner = slotOwners.ownerOf(slot);
    if (owner == null) {
      return;
    }
    if (!owner.id().equals(slotOwners.selfId())) {
      forwarder.add(owner, session, ticket, sequence, goodbye);
      return;
    }
    int shard = clients.indexOfSlot(slot);
    tickets[shard][counts[shard]] = ticket;
    batches[shard][counts[shard]++] =
        (long) session << 32 | (sequence & 0xFFFFL) << 1 | (goodbye ? 1 : 0);
    if (counts[shard] == BATCH_MAX) {
      flush(shard);
    }
  }

  @Override
  public void flush() {
    for (int shard = 0; shard < counts.length; shard++) {
      if (counts[shard] > 0) {
        flush(shard);
      }
    }
  }

  private void flush(int index) {
    List<ClientShard> shards = clients.all();
    ClientShard shard = shards.get(index);
    int count = counts[index];
    counts[index] = 0;
    // At one node, either all datagrams have a ticket or none has.
    if (tickets[index][0] != Tickets.NONE) {
      flushTicketed(shard, batches[index], tickets[index], count);
    } else if (shard == own) {
      shard.now((asked, now) -> take(asked, batches[index], count, now));
    } else {
      long[] batch = Arrays.copyOf(batches[index], count);
      // A full queue drops and counts the batch. Its clients each lose a beat.
      shard.offer((asked, now) -> take(asked, batch, count, now));
    }
  }

  private void flushTicketed(ClientShard shard, long[] beats, long[] theirTickets, int count) {
    long[] batch = shard == own ? beats : Arrays.copyOf(beats, count);
    long[] shown = shard == own ? theirTickets : Arrays.copyOf(theirTickets, count);
    ClientShard.Task task =
        (asked, now) -> {
          for (int i = 0; i < count; i++) {
            int session = (int) (batch[i] >>> 32);
            int sequence = (int) (batch[i] >>> 1) & 0xFFFF;
            taker.take(asked, session, shown[i], sequence, (batch[i] & 1) != 0, now);
          }
        };
    if (shard == own) {
      shard.now(task);
    } else {
      shard.offer(task);
    }
  }

  private void take(ClientShard shard, long[] batch, int count, long nowNanos) {
    ShardBeatBatch beats = shard.beats();
    for (int i = 0; i < count; i++) {
      int session = (int) (batch[i] >>> 32);
      int sequence = (int) (batch[i] >>> 1) & 0xFFFF;
      boolean goodbye = (batch[i] & 1) != 0;
      if (!goodbye) {
        beats.add(session, sequence);
      }
      if (goodbye || beats.isFull()) {
        take(shard, beats, nowNanos);
      }
      if (goodbye) {
        taker.take(shard, session, Tickets.NONE, sequence, true, nowNanos);
      }
    }
    take(shard, beats, nowNanos);
  }

  private void take(ClientShard shard, ShardBeatBatch beats, long nowNanos) {
    int unknown = beats.take(shard.shard(), nowNanos);
    for (int i = 0; i < beats.known(); i++) {
      taker.taken(shard, beats.knownSession(i), beats.knownSequence(i), beats.row(i), nowNanos);
    }
    for (int i = 0; i < unknown; i++) {
      taker.take(shard, beats.session(i), Tickets.NONE, beats.sequence(i), false, nowNanos);
    }
  }
}
