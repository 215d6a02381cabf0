package io.phial.node.routing;

import io.phial.core.placement.Slots;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import io.phial.node.eventloop.Loop;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Batches the plain beats of one event loop: directly to the shard on the same loop, through queues
 * to other shards, and through the router to other nodes. A beat for the same loop allocates
 * nothing. Confined to its event loop.
 */
final class DatagramBatch implements ReportSink.Datagrams {
  private static final int BEATS_MAX = 256;

  private final Routing routing;
  private final Shards shards;
  private final LongSupplier clock;
  private final List<Beats> local = new ArrayList<>();
  private final List<Report> routed = new ArrayList<>();

  /** How long this batch's datagrams may have waited; -1 before the first one. */
  private long waitedNanos = -1;

  DatagramBatch(Routing routing, Shards shards, Loop loop) {
    this.routing = routing;
    this.shards = shards;
    clock = loop::nowNanos;
    shards.all().forEach(shard -> local.add(new Beats(shard, shard.loop().equals(loop))));
  }

  @Override
  public boolean canRoute(int session) {
    return routing.canRoute(Slots.slotOfSession(session));
  }

  @Override
  public void beat(int session, long ticket, int sequence) {
    if (waitedNanos < 0) {
      waitedNanos = routing.waitedNanos(clock.getAsLong());
    }
    int slot = Slots.slotOfSession(session);
    if (routing.isOwn(slot)) {
      local.get(shards.indexOfSlot(slot)).add(session, ticket, sequence);
    } else {
      routed.add(
          new Report.Beat(new Sender.Datagram(session, ticket, sequence), Routing.NO_PAYLOAD));
    }
  }

  @Override
  public boolean isForeign(int session) {
    return !routing.isOwn(Slots.slotOfSession(session));
  }

  @Override
  public boolean mustRegister(int session) {
    return routing.reregistrations.tell(session, clock);
  }

  @Override
  public int ackIntervalMillis(int session, int sequence) {
    return routing.intervals.take(session, sequence);
  }

  @Override
  public void onDropped(long sinceNanos) {
    routing.onDropped(Report.Input.DATAGRAMS, sinceNanos);
  }

  @Override
  public void flush() {
    for (int i = 0; i < local.size(); i++) {
      local.get(i).flush();
    }
    if (!routed.isEmpty()) {
      routing.send(routed, waitedNanos);
      routed.clear();
    }
    waitedNanos = -1;
  }

  /** The beats for one shard of this node. */
  private final class Beats implements ShardLoop.Task {
    private final ShardLoop shard;
    private final boolean isOnThisLoop;
    private final int[] sessions;
    private final long[] tickets;
    private final int[] sequences;
    private int count;
    private long readNanos;
    private long ownWaitedNanos;

    Beats(ShardLoop shard, boolean isOnThisLoop) {
      this.shard = shard;
      this.isOnThisLoop = isOnThisLoop;
      sessions = new int[BEATS_MAX];
      tickets = new long[BEATS_MAX];
      sequences = new int[BEATS_MAX];
    }

    /** Copies beats for a shard on another loop. */
    Beats(Beats read) {
      shard = read.shard;
      isOnThisLoop = false;
      count = read.count;
      sessions = Arrays.copyOf(read.sessions, count);
      tickets = Arrays.copyOf(read.tickets, count);
      sequences = Arrays.copyOf(read.sequences, count);
      readNanos = read.readNanos;
      ownWaitedNanos = read.ownWaitedNanos;
    }

    void add(int session, long ticket, int sequence) {
      sessions[count] = session;
      tickets[count] = ticket;
      sequences[count++] = sequence;
      if (count == BEATS_MAX) {
        flush();
      }
    }

    void flush() {
      if (count == 0) {
        return;
      }
      readNanos = clock.getAsLong();
      ownWaitedNanos = waitedNanos;
      if (isOnThisLoop) {
        shard.now(this);
      } else if (!shard.offer(new Beats(this))) {
        onDropped(readNanos);
      }
      count = 0;
    }

    @Override
    public void run(ShardLoop to, long nowNanos) {
      if (ownWaitedNanos == 0 && nowNanos - readNanos < StallDetector.STALL_NANOS) {
        to.owner().onLocalBeats(sessions, tickets, sequences, count, nowNanos);
        return;
      }
      for (int i = 0; i < count; i++) {
        var beat =
            new Report.Beat(
                new Sender.Datagram(sessions[i], tickets[i], sequences[i]), Routing.NO_PAYLOAD);
        to.owner()
            .onDelivery(
                new Delivery(routing.selfId(), 0, beat, readNanos, ownWaitedNanos), nowNanos);
      }
    }
  }
}
