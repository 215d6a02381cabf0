package io.phial.node.clients;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.BrokerReport.Item;
import io.phial.core.wire.BrokerReport.Kind;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.broker.BrokerConnector;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Applies the broker connector's reports to this node's shards. Runs on the gossip loop. */
final class BrokerReportReceiver {
  private static final long MILLI = 1_000_000L;
  private static final int WAITING_MAX = 50_000;
  private static final long WAIT_NANOS_MAX = 5_000 * MILLI;

  private record Waiting(Item item, long sinceNanos) {}

  private final ClientShards shards;
  private final SlotOwners slots;
  private final ClientRouter router;
  private final BiConsumer<Endpoint, Frame> network;
  private final IngressCounters counters;
  private final List<ShardInbox> inboxes;
  private long stream;
  private long sequence;
  private Future<?> applied = Future.succeededFuture();

  BrokerReportReceiver(
      ClientShards shards,
      SlotOwners slots,
      ClientRouter router,
      BiConsumer<Endpoint, Frame> network,
      MeterRegistry meters) {
    this.shards = shards;
    this.slots = slots;
    this.router = router;
    this.network = network;
    this.counters = new IngressCounters(meters, "broker");
    this.inboxes = shards.all().stream().map(ShardInbox::new).toList();
    shards.all().forEach(shard -> shard.offer((own, now) -> own.shard().broker().enable(now)));
  }

  /** A report that is not acknowledged comes again. */
  void onReport(BrokerReport report) {
    NodeInfo holder = slots.ownerOf(BrokerConnector.HOLDER_SLOT);
    if (holder == null
        || !holder.id().equals(report.sender())
        || slots.isOutdated()
        || !applied.isComplete()) {
      return;
    }
    if (report.stream() != stream || report.sequence() > sequence || applied.failed()) {
      stream = report.stream();
      sequence = report.sequence();
      applied =
          Future.join(
              inboxes.stream().map(inbox -> inbox.offer(report.stream(), report.items())).toList());
    }
    applied.onSuccess(done -> network.accept(holder.gossip(), report.ackBy(slots.selfId())));
  }

  private final class ShardInbox {
    private final ClientShard owner;

    /** The latest item of each client whose record may still be loading. Shard thread only. */
    private final Map<String, Waiting> waiting = new HashMap<>();

    ShardInbox(ClientShard owner) {
      this.owner = owner;
    }

    Future<Boolean> offer(long ofStream, List<Item> all) {
      List<Item> own =
          all.stream()
              .filter(item -> item.id().isEmpty() || shards.ofId(item.id()) == owner)
              .toList();
      if (own.isEmpty()) {
        return Future.succeededFuture(true);
      }
      return owner.ask(
          (shard, now) -> {
            own.forEach(item -> take(ofStream, item, now));
            return true;
          });
    }

    private void take(long ofStream, Item item, long now) {
      if (item.kind() == Kind.AWAY) {
        waiting.clear();
        owner.shard().broker().onAway();
      } else if (item.kind() == Kind.CONNECTED) {
        owner.shard().broker().onConnected(ofStream, now);
        waiting
            .values()
            .removeIf(next -> tryApply(next.item(), now - next.sinceNanos() < WAIT_NANOS_MAX, now));
      } else {
        Waiting before = waiting.remove(item.id());
        if (!tryApply(item, waiting.size() < WAITING_MAX, now)) {
          waiting.put(item.id(), new Waiting(item, before == null ? now : before.sinceNanos()));
        }
      }
    }

    /** Returns false if the item should wait for a takeover, which brings the learned interval. */
    private boolean tryApply(Item item, boolean mayWait, long now) {
      int row = owner.shard().rowOf(item.id());
      boolean mine = slots.isMine(Slots.slotOf(item.id()));
      if (mayWait && row == Shard.NONE && (!mine || owner.isLoading(slots.view()))) {
        return false;
      }
      if (mine) {
        apply(owner.shard(), row, item, now);
      } else {
        counters.dropped.increment();
      }
      return true;
    }

    private void apply(Shard shard, int row, Item item, long now) {
      if (item.kind() == Kind.MESSAGE
          && (row == Shard.NONE || needsRegistration(shard, row, item))) {
        register(item, now);
      } else if (row != Shard.NONE && shard.spec(row).terms().viaBroker()) {
        switch (item.kind()) {
          case WILL -> shard.broker().onWill(row, now);
          case RETAINED_WILL -> shard.broker().onRetainedWill(row);
          default -> shard.broker().onMessage(row, now);
        }
      }
    }

    private boolean needsRegistration(Shard shard, int row, Item item) {
      ClientSpec known = shard.spec(row);
      boolean alive = shard.verdict(row) == Verdict.ALIVE;
      if (!known.terms().viaBroker()) {
        // A client that also sends its own beats is judged by those.
        return !alive && owner.connection(item.id()) == null;
      }
      // The longest interval of a client's patterns wins. Changed settings apply after a restart.
      return item.intervalMillis() > 0
          && (!alive
              || !shard.broker().isDeclared(row)
              || item.intervalMillis() * MILLI > known.intervalNanos());
    }

    private void register(Item item, long now) {
      ClientSpec plain =
          new ClientSpec(item.id(), 0, 0, Transport.UDP, item.intervalMillis() * MILLI, false);
      ClientSpec spec =
          router
              .profiled(plain, ClientTraits.NONE, false)
              .withTerms(IntervalPreferences.BROKER)
              .withGrace(item.graceMillis() * MILLI);
      Refused full = owner.quotas().register(owner.shard(), spec, Caller.UNKNOWN, false, now);
      if (full != null) {
        owner.quotas().report(full, item.id(), Caller.UNKNOWN, now);
        counters.refused.increment();
      } else {
        counters.registrations.increment();
        router.claims().save(owner, item.id(), now);
      }
    }
  }
}
