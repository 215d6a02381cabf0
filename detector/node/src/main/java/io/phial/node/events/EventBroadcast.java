package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.store.NodeBus;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Consumer;

/**
 * Broadcasts this node's verdicts in batches and receives those of other nodes. If the bus falls
 * behind, the newest events are dropped and counted, and other nodes read them from the log.
 * Thread-safe.
 */
final class EventBroadcast {
  private static final String TOPIC = "verdicts";
  private static final int WAITING_MAX = 16_384;
  private static final int BATCH_MAX = 256;

  /** Limits each turn, because the event loop is shared. */
  private static final int BATCHES_PER_TURN = 8;

  private final String selfId;
  private final NodeBus bus;
  private final ArrayBlockingQueue<VerdictEvent> waiting = new ArrayBlockingQueue<>(WAITING_MAX);
  private final Counter dropped;
  private final Counter malformed;

  EventBroadcast(String selfId, NodeBus bus, MeterRegistry meters) {
    this.selfId = selfId;
    this.bus = bus;
    this.dropped = Counter.builder("phial.verdicts.unshared").register(meters);
    this.malformed = Counter.builder("phial.events.malformed").register(meters);
  }

  /** Queues an event for the next batch. Returns false if there is no room. */
  boolean offer(VerdictEvent event) {
    boolean isQueued = waiting.offer(event);
    if (!isQueued) {
      dropped.increment();
    }
    return isQueued;
  }

  /** Discards queued events that this node is no longer responsible for. */
  void clear() {
    waiting.clear();
  }

  /**
   * Sends queued events and returns whether any remain.
   *
   * @param onSent gets each event once its batch is on the bus
   */
  boolean flush(Consumer<VerdictEvent> onSent) {
    for (int i = 0; i < BATCHES_PER_TURN && !waiting.isEmpty(); i++) {
      StringBuilder batch = new StringBuilder(selfId);
      List<VerdictEvent> events = new ArrayList<>();
      waiting.drainTo(events, BATCH_MAX);
      events.forEach(event -> batch.append('\n').append(EventLine.encode(event)));
      bus.publish(TOPIC, Buffer.buffer(batch.toString()));
      events.forEach(onSent);
    }
    return !waiting.isEmpty();
  }

  /**
   * Starts listening. Call before the store starts.
   *
   * @param listener receives the events of another node
   */
  void listen(Consumer<List<VerdictEvent>> listener) {
    bus.listen(
        TOPIC,
        body -> {
          String[] lines = body.toString(StandardCharsets.UTF_8).split("\n", -1);
          if (!lines[0].equals(selfId)) {
            listener.accept(decode(lines));
          }
        });
  }

  private List<VerdictEvent> decode(String[] lines) {
    List<VerdictEvent> events = new ArrayList<>(lines.length - 1);
    for (int i = 1; i < lines.length; i++) {
      try {
        events.add(EventLine.decode(lines[i]));
      } catch (IllegalArgumentException e) {
        malformed.increment();
      }
    }
    return events;
  }
}
