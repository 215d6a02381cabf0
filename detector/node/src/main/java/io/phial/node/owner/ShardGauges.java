package io.phial.node.owner;

import io.phial.core.owner.Owner;
import io.phial.core.registry.BeatStatistics;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Verdict;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks a shard's load and copies its counts for other threads. The shard's thread updates it. */
final class ShardGauges {
  private static final Logger LOG = LoggerFactory.getLogger(ShardGauges.class);
  private static final Verdict[] VERDICTS = Verdict.values();

  private volatile int sizeSeen;
  private volatile boolean isStoreAwaySeen;
  private volatile boolean hasJobsSeen;

  private volatile int loadStepsSeen;
  private volatile double busySeen;

  private volatile BeatStatistics statisticsSeen = BeatStatistics.NONE;
  private volatile double beatsPerSecondSeen;

  private final Map<Verdict, AtomicInteger> countsSeen = new EnumMap<>(Verdict.class);
  private final Map<ToLongFunction<Owner>, AtomicLong> copies = new HashMap<>();
  private long secondNanos = System.nanoTime();
  private @Nullable EventLoopLoad load;

  ShardGauges() {
    for (Verdict verdict : VERDICTS) {
      countsSeen.put(verdict, new AtomicInteger());
    }
  }

  /** Number of clients with this verdict at the last tick. Thread-safe. */
  int countSeen(Verdict verdict) {
    return counter(verdict).get();
  }

  private AtomicInteger counter(Verdict verdict) {
    return Objects.requireNonNull(countsSeen.get(verdict));
  }

  /** Beats and mistakes, updated every second. Thread-safe. */
  BeatStatistics statisticsSeen() {
    return statisticsSeen;
  }

  /** Beats accepted in the last second. Thread-safe. */
  double beatsPerSecondSeen() {
    return beatsPerSecondSeen;
  }

  /** Number of clients at the last tick. Thread-safe. */
  int sizeSeen() {
    return sizeSeen;
  }

  /** Overload level of this event loop. Thread-safe. */
  int loadStepsSeen() {
    return loadStepsSeen;
  }

  /** Fraction of the last second that this event loop was busy. Thread-safe. */
  double busySeen() {
    return busySeen;
  }

  /** Makes the shard lengthen client intervals under overload. Call before the start. */
  void watchLoad(double busyMax) {
    load = new EventLoopLoad(busyMax);
  }

  void late(long lateNanos) {
    if (load != null) {
      load.late(lateNanos);
    }
  }

  /** Whether statements were confirmed without the store, as of the last tick. Thread-safe. */
  boolean isStoreAwaySeen() {
    return isStoreAwaySeen;
  }

  /** Whether the shard had a job at the last tick. Thread-safe. */
  boolean hasJobsSeen() {
    return hasJobsSeen;
  }

  /** Returns a copy of a count, which every tick updates. Call before the start. */
  AtomicLong copyOf(ToLongFunction<Owner> count) {
    return copies.computeIfAbsent(count, key -> new AtomicLong());
  }

  void onTick(Owner owner) {
    copies.forEach((count, copy) -> copy.lazySet(count.applyAsLong(owner)));
    Shard shard = owner.shard();
    isStoreAwaySeen = owner.isStoreAway();

    sizeSeen = shard.size();
    hasJobsSeen = shard.jobs().size() > 0;
    for (Verdict verdict : VERDICTS) {
      counter(verdict).lazySet(shard.count(verdict));
    }
  }

  void onSecond(Shard shard, long nowNanos) {
    EventLoopLoad own = load;
    if (own != null) {
      int steps = own.onSecond(nowNanos, shard.pacing().reachNanos());
      if (steps != loadStepsSeen) {
        LOG.info(
            "overload level changed level={} previous={} busy={}",
            steps,
            loadStepsSeen,
            own.busy());
      }
      shard.pacing().loadSteps(steps);
      loadStepsSeen = steps;
      busySeen = own.busy();
    }

    BeatStatistics statistics = shard.statistics();
    beatsPerSecondSeen =
        (statistics.beats() - statisticsSeen.beats()) * 1e9 / (nowNanos - secondNanos);
    statisticsSeen = statistics;
    secondNanos = nowNanos;
  }
}
