package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The last published verdict of each of a shard's clients. They are kept apart from the fixed-size
 * rows, so that a large healthy fleet needs no memory for them. Shard thread only.
 *
 * <p>A full table evicts and counts the oldest verdict.
 */
public final class LastVerdicts {
  /** A registration is kept only while the table is smaller than this. */
  static final int REGISTRATIONS_MAX = 2048;

  /** The tables of all shards together may use the heap's size divided by this. */
  static final int HEAP_DIVISOR = 32;

  private static final long RECENT_MILLIS = Nanos.HOUR / Nanos.MILLI;
  private static final int SWEPT_AT_ONCE = 512;

  /** Heap use apart from the text. */
  private static final int ENTRY_BYTES = 180;

  private final Map<String, LastVerdict> verdicts = new LinkedHashMap<>();
  private final ArrayDeque<String> toSweep = new ArrayDeque<>();
  private final long bytesMax;
  private final Counter forgotten;
  private long bytes;

  LastVerdicts(long bytesMax, MeterRegistry meters) {
    this.bytesMax = bytesMax;
    this.forgotten = meters.counter("phial.last.verdicts.forgotten");
  }

  /** Returns a client's last verdict, or null. */
  public @Nullable LastVerdict of(String id) {
    return verdicts.get(id);
  }

  /** Replaces a client's verdict. */
  void put(String id, @Nullable LastVerdict last) {
    boolean known = remove(id);
    if (last == null
        || (!known
            && last.evidence() == Evidence.REGISTERED
            && verdicts.size() >= REGISTRATIONS_MAX)) {
      return;
    }
    while (bytes + bytesOf(id, last) > bytesMax && !verdicts.isEmpty()) {
      forgotten.increment();
      Map.Entry<String, LastVerdict> oldest = verdicts.entrySet().iterator().next();
      if (!known && !displaces(last, oldest.getValue())) {
        return;
      }
      remove(oldest.getKey());
    }
    verdicts.put(id, last);
    bytes += bytesOf(id, last);
  }

  private static long bytesOf(String id, LastVerdict last) {
    return (long) ENTRY_BYTES + id.length() + last.reason().length();
  }

  // A verdict outlives its eviction in the stored record. If every suspicion were admitted, one
  // network fault would enlarge the records of a whole fleet.
  private static boolean displaces(LastVerdict next, LastVerdict oldest) {
    return next.verdict() == Verdict.DEAD
        || next.atEpochMillis() - oldest.atEpochMillis() > RECENT_MILLIS;
  }

  private boolean remove(String id) {
    LastVerdict last = verdicts.remove(id);
    bytes -= last == null ? 0 : bytesOf(id, last);
    return last != null;
  }

  /** Checks a batch of verdicts and removes those whose client is gone. */
  void sweep(Predicate<String> isHere) {
    if (toSweep.isEmpty()) {
      toSweep.addAll(verdicts.keySet());
    }
    for (int i = 0; i < SWEPT_AT_ONCE && !toSweep.isEmpty(); i++) {
      String id = toSweep.remove();
      if (!isHere.test(id)) {
        remove(id);
      }
    }
  }
}
