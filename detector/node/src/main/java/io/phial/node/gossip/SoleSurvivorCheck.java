package io.phial.node.gossip;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes the last surviving node from a node whose own network has failed. Neither hears any
 * peer, but only the survivor may judge clients.
 *
 * <p>A node is the survivor if it still hears clients after several seconds and the shared store,
 * which has separate connections, has also lost all other members. It then acts as the minority
 * side of a partition: it judges clients and marks its verdicts partial. It still accuses no node.
 */
final class SoleSurvivorCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SoleSurvivorCheck.class);
  private static final long STEP_MILLIS = 1_000;
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS);

  /** A longer gap between steps means this node stalled, so incoming beats may be stale. */
  private static final long STALL_NANOS = 3 * STEP_NANOS;

  /** Ignore early client beats, which may have been sent before the peers fell silent. */
  private static final long FRESH_NANOS = 2 * STEP_NANOS;

  private static final long SETTLED_NANOS = 5 * STEP_NANOS;

  /** How long a client beat counts as evidence. Allows for clients with long intervals. */
  private static final long HEARD_NANOS = 60 * STEP_NANOS;

  private final String selfId;
  private final LongFunction<Future<Boolean>> isAnyClientHeard;
  private final IntSupplier members;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private long steppedNanos;
  private long deafSinceNanos;
  private boolean deaf;
  private long heardNanos;
  private boolean heard;
  private volatile boolean alone;

  /**
   * Creates the check.
   *
   * @param members how many nodes share the store, this one included
   * @param gossip supplies the unadjusted membership snapshot
   */
  SoleSurvivorCheck(
      String selfId,
      LongFunction<Future<Boolean>> isAnyClientHeard,
      IntSupplier members,
      Supplier<GossipLoop.Snapshot> gossip) {
    this.selfId = selfId;
    this.isAnyClientHeard = isAnyClientHeard;
    this.members = members;
    this.gossip = gossip;
  }

  /** Starts checking once a second. */
  void start(Vertx vertx) {
    vertx.setPeriodic(STEP_MILLIS, id -> look());
  }

  private void look() {
    if (!gossip.get().deaf()) {
      onStep(false, false, System.nanoTime());
      return;
    }
    isAnyClientHeard.apply(STEP_NANOS).onSuccess(any -> onStep(true, any, System.nanoTime()));
  }

  /**
   * Updates the state from the latest observation.
   *
   * @param isDeaf no other node is heard
   * @param hears some client was heard since the last step
   */
  synchronized void onStep(boolean isDeaf, boolean hears, long nowNanos) {
    if (!deaf || nowNanos - steppedNanos > STALL_NANOS) {
      deafSinceNanos = nowNanos;
      heard = false;
    }
    steppedNanos = nowNanos;
    deaf = isDeaf;
    long deafNanos = nowNanos - deafSinceNanos;
    if (hears && deafNanos >= FRESH_NANOS) {
      heard = true;
      heardNanos = nowNanos;
    }
    boolean hearsClients = heard && nowNanos - heardNanos < HEARD_NANOS;
    boolean now = deaf && deafNanos >= SETTLED_NANOS && hearsClients && members.getAsInt() == 1;
    if (now != alone) {
      LOG.warn(
          now
              ? "no other node is left, but this node still hears clients"
              : "this node is no longer the sole survivor");
    }
    alone = now;
  }

  /** Returns the snapshot, adjusted if this node is the sole survivor. Thread-safe. */
  GossipLoop.Snapshot seen(GossipLoop.Snapshot now) {
    return alone && now.deaf() ? now.cutOff(selfId) : now;
  }
}
