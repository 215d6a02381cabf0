package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.FairShares;
import io.phial.protocol.ClientIds;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The latest payloads of one shard's clients. They are kept apart from the fixed-size records, and
 * most clients send none. Shard thread only.
 *
 * <p>A full table evicts and counts the oldest payload of the tenant with the most bytes. Payloads
 * of removed clients are swept incrementally.
 */
public final class LatestPayloads {
  private static final int SWEPT_AT_ONCE = 4096;

  /** A shorter payload counts as this long, which bounds the number of entries. */
  private static final int BYTES_MIN = 256;

  private final Map<String, Payload> payloads = new HashMap<>();
  private final FairShares<String> bytes = new FairShares<>();
  private final int bytesMax;
  private final Counter forgotten;
  private final ArrayDeque<String> toSweep = new ArrayDeque<>();

  /**
   * A client's latest payload.
   *
   * @param protocol the protocol it arrived over; empty if the connection provides that
   * @param bytes empty if the client sent none
   * @param atNanos arrival time
   * @param isOfEndedRun whether the client is a job, and the run that sent this has ended
   */
  public record Payload(String protocol, byte[] bytes, long atNanos, boolean isOfEndedRun) {}

  LatestPayloads(int bytesMax, MeterRegistry meters) {
    this.bytesMax = bytesMax;
    this.forgotten = Counter.builder("phial.payloads.forgotten").register(meters);
  }

  void put(String id, String protocol, byte[] payload, long nowNanos) {
    payloads.put(id, new Payload(protocol, payload, nowNanos, false));
    bytes.add(id, ClientIds.tenant(id), Math.max(BYTES_MIN, payload.length));
    while (bytes.places() > bytesMax && bytes.size() > 1) {
      payloads.remove(bytes.evict());
      forgotten.increment();
    }
  }

  /** Ends a job's run. If it sent no log, that of an earlier run must not pass for its own. */
  void endRun(String id) {
    Payload last = payloads.get(id);
    if (last != null && last.isOfEndedRun()) {
      put(id, last.protocol(), new byte[0], last.atNanos());
    } else if (last != null) {
      payloads.put(id, new Payload(last.protocol(), last.bytes(), last.atNanos(), true));
    }
  }

  /** Returns a client's latest payload, or null. */
  public @Nullable Payload of(String id) {
    return payloads.get(id);
  }

  int size() {
    return payloads.size();
  }

  /** Checks a batch of payloads and removes those whose client is gone. */
  void sweep(Predicate<String> isHere) {
    if (toSweep.isEmpty()) {
      toSweep.addAll(payloads.keySet());
    }
    for (int i = 0; i < SWEPT_AT_ONCE && !toSweep.isEmpty(); i++) {
      String id = toSweep.remove();
      if (!isHere.test(id)) {
        payloads.remove(id);
        bytes.remove(id);
      }
    }
  }
}
