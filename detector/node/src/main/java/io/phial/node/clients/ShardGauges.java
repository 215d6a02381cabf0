package io.phial.node.clients;

import io.phial.core.registry.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks a shard's load and copies its counts for other threads. The shard's thread updates it. */
final class ShardGauges {
  private static final Logger LOG = LoggerFactory.getLogger(ShardGauges.class);

  private volatile int sizeSeen;
  private volatile long heldBackSeen;
  private volatile long commonCausesSeen;
  private volatile long repeatedSeen;
  private volatile int loadStepsSeen;
  private volatile double busySeen;
  private volatile long intervalsChangedSeen;
  private @Nullable EventLoopLoad load;

  /** Number of clients at the last tick. Thread-safe. */
  int sizeSeen() {
    return sizeSeen;
  }

  /** DEAD verdicts deferred for a common cause, as of the last tick. Thread-safe. */
  long heldBackSeen() {
    return heldBackSeen;
  }

  /** How often many clients fell silent together, as of the last tick. Thread-safe. */
  long commonCausesSeen() {
    return commonCausesSeen;
  }

  /** Datagrams rejected for a reused sequence number, as of the last tick. Thread-safe. */
  long repeatedSeen() {
    return repeatedSeen;
  }

  /** Overload level of this event loop. Thread-safe. */
  int loadStepsSeen() {
    return loadStepsSeen;
  }

  /** Fraction of the last second that this event loop was busy. Thread-safe. */
  double busySeen() {
    return busySeen;
  }

  /** Number of interval changes, updated every second. Thread-safe. */
  long intervalsChangedSeen() {
    return intervalsChangedSeen;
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

  void onTick(Shard shard) {
    sizeSeen = shard.size();
    heldBackSeen = shard.deadHeldBack();
    commonCausesSeen = shard.commonCauses();
    repeatedSeen = shard.repeated();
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
    intervalsChangedSeen = shard.pacing().changes();
  }
}
