package io.phial.node.access.broker;

import io.micrometer.core.instrument.Counter;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.BrokerReport.Item;
import io.phial.core.wire.BrokerReport.Kind;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.node.view.SlotOwners;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the connector's observations to the owners of the clients, in order. Each owner has a
 * bounded queue and at most one unacknowledged report. Runs on the connector's loop.
 */
final class ReportSender {
  static final int QUEUE_MAX = 50_000;

  private final SlotOwners slots;
  private final BiConsumer<Endpoint, Frame> network;
  private final Counter dropped;
  private final Map<String, Outbox> outboxes = new HashMap<>();
  private List<NodeInfo> routedFor = List.of();

  ReportSender(SlotOwners slots, BiConsumer<Endpoint, Frame> network, Counter dropped) {
    this.slots = slots;
    this.network = network;
    this.dropped = dropped;
  }

  /** Drops what is queued. The owners will learn that they may have missed messages. */
  void restart() {
    outboxes.clear();
  }

  void toOwner(Item item) {
    NodeInfo owner = slots.ownerOf(Slots.slotOf(item.id()));
    if (owner != null) {
      outbox(owner).add(item);
    }
  }

  void toAll(Kind kind) {
    nodes().forEach(node -> outbox(node).add(new Item(kind, "")));
  }

  void onAck(BrokerReport.Ack ack) {
    Outbox outbox = outboxes.get(ack.sender());
    if (outbox != null && outbox.sent != null && outbox.sent.ackBy(ack.sender()).equals(ack)) {
      outbox.sent = null;
      outbox.sendNext();
    }
  }

  /** Repeats unacknowledged reports. */
  void tick() {
    reroute();
    for (Outbox outbox : outboxes.values()) {
      if (outbox.sent != null) {
        network.accept(outbox.node.gossip(), outbox.sent);
      }
    }
  }

  /** Passes the items for nodes that left the view to the new owners. */
  private void reroute() {
    List<NodeInfo> nodes = nodes();
    if (nodes.equals(routedFor)) {
      return;
    }
    routedFor = nodes;
    List<Outbox> gone =
        outboxes.values().stream().filter(box -> !nodes.contains(box.node)).toList();
    outboxes.values().removeAll(gone);
    for (Outbox outbox : gone) {
      List<Item> items = new ArrayList<>(outbox.sent == null ? List.of() : outbox.sent.items());
      items.addAll(outbox.queue);
      items.stream().filter(item -> !item.id().isEmpty()).forEach(this::toOwner);
    }
  }

  private List<NodeInfo> nodes() {
    View view = slots.view();
    return view == null ? List.of() : view.nodes();
  }

  private Outbox outbox(NodeInfo node) {
    // Older items go first, or a last will could overtake the client's return.
    reroute();
    return outboxes.computeIfAbsent(node.id(), id -> new Outbox(node));
  }

  private final class Outbox {
    private final NodeInfo node;
    private final ArrayDeque<Item> queue = new ArrayDeque<>();
    private long stream = ThreadLocalRandom.current().nextLong();
    private long sequence;
    private @Nullable BrokerReport sent;

    Outbox(NodeInfo node) {
      this.node = node;
    }

    void add(Item item) {
      if (queue.size() == QUEUE_MAX) {
        dropped.increment(queue.size());
        queue.clear();
        stream++;
      }
      queue.add(item);
      sendNext();
    }

    void sendNext() {
      if (sent != null || queue.isEmpty()) {
        return;
      }
      List<Item> items = new ArrayList<>();
      int room = BrokerReport.ITEM_BYTES_MAX;
      while (!queue.isEmpty() && queue.element().bytesMax() <= room) {
        room -= queue.element().bytesMax();
        items.add(queue.remove());
      }
      sent = new BrokerReport(slots.selfId(), stream, ++sequence, items);
      network.accept(node.gossip(), sent);
    }
  }
}
