package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.View;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.routing.StallWatch;
import io.phial.membership.wire.StreamPacket;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** Runs the real {@link Router} and {@link Takeover} of one node, as {@code Routing} does. */
final class SimRouting implements Router.Actions, Takeover.Actions {
  private static final long FLUSH_GAP_NANOS = 10 * MILLI;

  final Router router;
  final Takeover takeover;

  /** The datagram sessions that the owner does not know. */
  final Set<Integer> unknownSessions = new HashSet<>();

  private final SimProcess process;
  private final SimStreams streams;
  private final StallWatch stalls;
  private final Inbox.Source loop;
  private @Nullable View view;
  private long flushedNanos;
  private long wakeNanos;
  private long horizonNanos;

  SimRouting(SimProcess process) {
    this.process = process;
    long now = process.clock();
    streams = new SimStreams(process);
    stalls = new StallWatch(now);
    loop = process.inbox.source();
    router = new Router(process.id, process.run.epochMillis() * 1_000, 1 << 16, 4 << 20, this, now);
    takeover = new Takeover(process.id, SimProcess.SHARDS, SECOND, router, this);
    flushedNanos = now;
    horizonNanos = now;
    wakeNanos = now + SECOND;
    wakeAt(now);
  }

  private void wakeAt(long atNanos) {
    if (atNanos - wakeNanos < 0) {
      wakeNanos = atNanos;
      loop.later(Math.max(0, atNanos - process.clock()), () -> onWake(atNanos));
    }
  }

  private void flushSoon() {
    wakeAt(flushedNanos + FLUSH_GAP_NANOS);
  }

  private void onWake(long atNanos) {
    if (atNanos != wakeNanos) {
      return;
    }
    long now = process.clock();
    flushedNanos = now;
    wakeNanos = now + SECOND;
    wakeAt(
        now + (router.isIdle() && takeover.isIdle() ? StallWatch.TICK_NANOS : Router.TICK_NANOS));
    stalls.onTick(now);
    router.flush(waitedNanos(), now);
    takeover.onTick(now);
    horizonNanos = now - Math.max(waitedNanos(), router.lagNanos(now));
  }

  /** Returns the time up to which all reports for this node have been queued at its shards. */
  long horizonNanos() {
    return horizonNanos;
  }

  /** Returns how long input that is read now may have waited. */
  long waitedNanos() {
    return stalls.waitedNanos(process.clock());
  }

  boolean isOwn(int slot) {
    return view != null && view.owner(slot).id().equals(process.id);
  }

  boolean canRoute(int slot) {
    return router.refusal(slot, process.clock()) == null;
  }

  /** Whether a plain beat goes straight to a shard of this node. */
  boolean isLocal(int slot) {
    return isOwn(slot) && waitedNanos() == 0 && !router.isRefusing(process.clock());
  }

  void send(Report report) {
    router.send(report, waitedNanos(), process.clock());
  }

  void broadcast(Report.ForNode report) {
    router.broadcast(report, process.clock());
  }

  /** Sends a report, and handles the reply in turn with the other input of a socket. */
  void request(Report report, Inbox.Source socket, Consumer<Reply> handler) {
    router.request(
        report, waitedNanos(), reply -> socket.post(() -> handler.accept(reply)), process.clock());
  }

  Future<Reply> request(Report report) {
    Promise<Reply> reply = Promise.promise();
    request(report, loop, reply::complete);
    return reply.future();
  }

  void reply(String node, Message message) {
    router.reply(node, message, process.clock());
    if (!node.equals(process.id)) {
      flushSoon();
    }
  }

  void onPacket(StreamPacket packet) {
    router.onPacket(packet, process.clock());
    wakeAt(flushedNanos + Router.TICK_NANOS);
  }

  void onView(View next) {
    view = next;
    takeover.onView(next, process.clock());
    flushSoon();
  }

  void withTakeover(ObjLongConsumer<Takeover> task) {
    task.accept(takeover, process.clock());
    if (!takeover.isIdle()) {
      flushSoon();
    }
  }

  void onOwnDeath() {
    view = null;
    takeover.releaseAll();
    router.onOwnDeath(process.clock());
  }

  @Override
  public boolean deliver(Delivery delivery) {
    if (delivery.report() instanceof Report.Handover) {
      takeover.onHandoverRequest(delivery);
    } else if (delivery.report() instanceof Report.ForNode) {
      process.shards.forEach(shard -> shard.deliver(delivery));
    } else {
      process.shardOf(delivery.report().slot()).deliver(delivery);
    }
    return true;
  }

  @Override
  public void onAccessNodeLost(String node) {
    process.log("has lost the stream from " + node);
    process.eachOwner((owner, now) -> owner.onAccessNodeLost(node, now));
  }

  @Override
  public void onNotice(Sender.Datagram to, Reply reply) {
    if (reply == Reply.Status.UNKNOWN) {
      unknownSessions.add(to.session());
    }
  }

  @Override
  public void transmit(String node, StreamPacket packet) {
    streams.transmit(node, packet);
  }

  @Override
  public void reconnect(String node) {
    streams.reconnect(node);
  }

  @Override
  public void count(Router.Outcome outcome) {
    if (outcome == Router.Outcome.FORWARDED) {
      flushSoon();
    } else if (outcome == Router.Outcome.MALFORMED) {
      throw new IllegalStateException(process.id + " cannot read a message of another node");
    }
  }

  @Override
  public void run(int shard, ObjLongConsumer<Owner> task) {
    process.shards.get(shard).run(task);
  }

  @Override
  public void read(long load, BitSet slots, boolean isFirst) {
    process.log("reads " + slots.cardinality() + (isFirst ? " new slots" : " slots again"));
    process.clients.read(load, slots, isFirst);
  }

  @Override
  public void handOver(Delivery request) {
    Future.all(process.shards.stream().map(SimRouting::whenDrained).toList())
        .compose(all -> process.clients.whenTimingsShared())
        .onSuccess(
            written -> {
              takeover.onHandedOver(request, process.clock());
              flushSoon();
            });
  }

  private static Future<Void> whenDrained(SimShard shard) {
    Promise<Void> done = Promise.promise();
    shard.run((owner, now) -> done.complete());
    return done.future();
  }
}
