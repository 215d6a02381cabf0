package io.phial.core.health;

import io.phial.common.FairShares;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProtocolTimes;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the clients that keep restarting. Such a client may be back before its deadline each time,
 * so its verdict does not show it. Only clients that crashed recently have an entry. Shard thread
 * only, except for {@link #ids}.
 */
final class CrashLoopDetector {
  static final int ENTRIES_MAX = 4096;
  private static final int CRASHES_MIN = 3;

  private record Crashes(long count, long incarnation, long lastNanos, boolean isCertain) {}

  /** Ordered by the latest crash, so a full table drops the steadiest of the largest tenant. */
  private final Map<String, Crashes> byId = new LinkedHashMap<>();

  private final IntConsumer onDropped;
  private volatile List<String> ids = List.of();

  CrashLoopDetector(IntConsumer onDropped) {
    this.onDropped = onDropped;
  }

  /**
   * Notes that an incarnation of a client has ended without a goodbye.
   *
   * @param incarnation any number that tells this incarnation from the one before, so that it
   *     counts once
   */
  void onCrash(String id, long incarnation, long nowNanos) {
    add(id, incarnation, nowNanos, true);
  }

  /** Notes a lost connection. Without an incarnation, that is the only trace of a restart. */
  void onConnectionLost(String id, long atNanos, long nowNanos) {
    add(id, atNanos, nowNanos, false);
  }

  private void add(String id, long incarnation, long nowNanos, boolean isCertain) {
    Crashes before = byId.get(id);
    if (before != null && before.incarnation == incarnation) {
      return;
    }
    byId.remove(id);
    byId.put(
        id, new Crashes(before == null ? 1 : before.count + 1, incarnation, nowNanos, isCertain));
    if (byId.size() > ENTRIES_MAX) {
      // In batches, because the choice looks at all entries.
      int kept = ENTRIES_MAX * 3 / 4;
      onDropped.accept(byId.size() - kept);
      byId.keySet()
          .retainAll(new HashSet<>(FairShares.keep(byId.keySet(), ClientIds::tenant, kept)));
    }
  }

  /** Forgets the crashes of a client that has stopped cleanly. */
  void forget(String id) {
    byId.remove(id);
  }

  /** Forgets the clients that are steady or gone, and updates {@link #ids}. */
  void sweep(Predicate<String> isHere, long nowNanos) {
    byId.values()
        .removeIf(crashes -> nowNanos - crashes.lastNanos > ProtocolTimes.CRASH_LOOP_RESET_NANOS);
    ids =
        FairShares.keep(
            looping().filter(isHere).toList(), ClientIds::tenant, HealthEvaluator.RESTARTING_MAX);
  }

  /** Returns all clients that keep restarting. Some may no longer be registered. */
  Stream<String> looping() {
    return byId.keySet().stream().filter(this::isLooping);
  }

  /** Returns whether a client keeps restarting. */
  boolean isLooping(String id) {
    Crashes crashes = byId.get(id);
    return crashes != null && crashes.count >= CRASHES_MIN;
  }

  /** Returns the clients that kept restarting at the last sweep. Thread-safe. */
  List<String> ids() {
    return ids;
  }

  /** Says how often a client has crashed. */
  String describe(String id) {
    Crashes crashes = byId.get(id);
    long count = crashes == null ? 0 : crashes.count;
    return crashes == null || crashes.isCertain
        ? "keeps restarting: ended " + count + " times without a graceful shutdown"
        : "keeps restarting or reconnecting: lost its connection " + count + " times";
  }
}
