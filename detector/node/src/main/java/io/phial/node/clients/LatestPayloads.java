package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The latest payloads of one shard's clients. They are kept apart from the fixed-size records, and
 * most clients send none. Shard thread only.
 *
 * <p>A full table evicts and counts the oldest payload. Payloads of removed clients are swept
 * incrementally.
 */
final class LatestPayloads {
  private static final int SWEPT_AT_ONCE = 4096;

  private final LinkedHashMap<String, Word> words = new LinkedHashMap<>();
  private final int clientsMax;
  private final Counter forgotten;
  private final ArrayDeque<String> toSweep = new ArrayDeque<>();

  /**
   * A client's latest payload.
   *
   * @param protocol the protocol it arrived over; empty if the connection provides that
   * @param payload empty if the client sent none
   * @param atNanos arrival time
   */
  record Word(String protocol, byte[] payload, long atNanos) {}

  LatestPayloads(int clientsMax, MeterRegistry meters) {
    this.clientsMax = clientsMax;
    this.forgotten = Counter.builder("phial.payloads.forgotten").register(meters);
  }

  void put(String id, byte[] payload, long nowNanos) {
    put(id, "", payload, nowNanos);
  }

  void put(String id, String protocol, byte[] payload, long nowNanos) {
    // Remove first to keep the map in arrival order.
    if (words.remove(id) == null && words.size() >= clientsMax) {
      words.remove(words.keySet().iterator().next());
      forgotten.increment();
    }
    words.put(id, new Word(protocol, payload, nowNanos));
  }

  @Nullable Word of(String id) {
    return words.get(id);
  }

  int size() {
    return words.size();
  }

  /** Checks a batch of payloads and removes those whose client is gone. */
  void sweep(Predicate<String> isHere) {
    if (toSweep.isEmpty()) {
      toSweep.addAll(words.keySet());
    }
    for (int i = 0; i < SWEPT_AT_ONCE && !toSweep.isEmpty(); i++) {
      String id = toSweep.remove();
      if (!isHere.test(id)) {
        words.remove(id);
      }
    }
  }
}
