package io.phial.node.owner;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.owner.Owner;
import io.phial.core.shard.BeatStatistics;
import io.phial.core.shard.Shard;
import io.phial.node.availability.UptimeRecorder.Blind;
import io.phial.node.eventloop.Loop;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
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

  // Any thread may read these. They are updated at each tick.
  volatile int sizeSeen;
  volatile int slotsSeen;
  volatile boolean hasJobsSeen;

  // These are updated every second.
  volatile List<ProlongedBlindness> blindnessSeen = List.of();

  /** The blind times that nobody has taken yet. */
  final Map<BlindCause, Blind> blindTimes = new ConcurrentHashMap<>();

  volatile int loadStepsSeen;
  volatile double busySeen;
  volatile BeatStatistics statisticsSeen = BeatStatistics.NONE;
  volatile double beatsPerSecondSeen;

  private final Map<Verdict, AtomicInteger> countsSeen = new EnumMap<>(Verdict.class);
  private final Map<ToLongFunction<Owner>, AtomicLong> copies = new HashMap<>();
  private final Loop loop;
  private long secondNanos;
  private boolean hasHadSlots;
  private @Nullable EventLoopLoad load;

  ShardGauges(Loop loop) {
    this.loop = loop;
    secondNanos = loop.nowNanos();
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

  /** Makes the shard lengthen client intervals under overload. Call before the start. */
  void watchLoad(double busyMax) {
    load = new EventLoopLoad(loop, busyMax);
  }

  void late(long lateNanos) {
    if (load != null) {
      load.late(lateNanos);
    }
  }

  /** Returns a copy of a count, which every tick updates. Call before the start. */
  AtomicLong copyOf(ToLongFunction<Owner> count) {
    return copies.computeIfAbsent(count, key -> new AtomicLong());
  }

  void onTick(Owner owner) {
    copies.forEach((count, copy) -> copy.lazySet(count.applyAsLong(owner)));
    Shard shard = owner.shard();

    // No reader may take the counts of some slots for those of others.
    slotsSeen = Shards.steadySlots(slotsSeen, owner.loadedSlots());
    sizeSeen = shard.size();
    hasJobsSeen = shard.jobs().size() > 0;
    for (Verdict verdict : VERDICTS) {
      counter(verdict).lazySet(shard.count(verdict));
    }
    slotsSeen = owner.loadedSlots();
  }

  void onSecond(Shard shard, long nowNanos) {
    blindnessSeen = shard.blindness(nowNanos);
    Blind.since(shard, secondNanos, nowNanos)
        .forEach(it -> blindTimes.merge(it.cause(), it, Blind::with));
    hasHadSlots |= slotsSeen != 0;
    if (!hasHadSlots) {
      // Without a view, a node watches nobody, however well it runs.
      blindTimes.merge(
          BlindCause.IMPAIRED, new Blind(BlindCause.IMPAIRED, secondNanos, nowNanos), Blind::with);
    }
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
