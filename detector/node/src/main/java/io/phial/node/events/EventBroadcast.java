package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.cluster.NodeBus;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.BiConsumer;

/**
 * Tells the other nodes at once what this one decides, in batches, and hears what they decide.
 * Bounded: when the bus is slower than the verdicts, the newest are dropped and counted; the others
 * then read them in the log. Thread-safe.
 */
final class EventBroadcast {
  private static final String TOPIC = "verdicts";
  private static final int WAITING_MAX = 16_384;
  private static final int BATCH_MAX = 256;

  /** The rest waits for the next turn: others need the loop too. */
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

  /** Takes an event for the next batch. */
  void offer(VerdictEvent event) {
    if (!waiting.offer(event)) {
      dropped.increment();
    }
  }

  /** What has gathered is not for this node to say any more. */
  void clear() {
    waiting.clear();
  }

  /** Tells the others what has gathered; true when some is left for another turn. */
  boolean flush() {
    for (int i = 0; i < BATCHES_PER_TURN && !waiting.isEmpty(); i++) {
      StringBuilder batch = new StringBuilder(selfId);
      for (int size = 0; size < BATCH_MAX; size++) {
        VerdictEvent event = waiting.poll();
        if (event == null) {
          break;
        }
        batch.append('\n').append(EventLine.encode(event));
      }
      bus.publish(TOPIC, Buffer.buffer(batch.toString()));
    }
    return !waiting.isEmpty();
  }

  /**
   * Begins to listen; call before the store starts.
   *
   * @param listener takes what another node decided, with its name
   */
  void listen(BiConsumer<String, List<VerdictEvent>> listener) {
    bus.listen(
        TOPIC,
        body -> {
          String[] lines = body.toString(StandardCharsets.UTF_8).split("\n", -1);
          if (!lines[0].equals(selfId)) {
            listener.accept(lines[0], decode(lines));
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
