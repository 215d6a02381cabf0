package io.phial.node.gossip;

import io.phial.membership.net.GossipLoop;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a node that hears no peer judge again, once the shared store, which has separate
 * connections, has lost all other members too.
 *
 * <p>It may be the last survivor, or its own network may have failed. Either way it is the minority
 * side of a partition: it judges jobs and the services that it still hears, and is blind to the
 * others. It accuses no node.
 */
public final class SoleSurvivorCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SoleSurvivorCheck.class);
  private static final long STEP_MILLIS = 1_000;
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS);

  /** A longer gap between steps means this node stalled, and its peers may be back. */
  private static final long STALL_NANOS = 3 * STEP_NANOS;

  private static final long SETTLED_NANOS = 5 * STEP_NANOS;

  private final String selfId;
  private final IntSupplier members;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private long steppedNanos;
  private long deafSinceNanos;
  private boolean deaf;
  private volatile boolean alone;

  /**
   * Creates the check.
   *
   * @param members how many nodes share the store, this one included
   * @param gossip supplies the unadjusted membership snapshot
   */
  public SoleSurvivorCheck(
      String selfId, IntSupplier members, Supplier<GossipLoop.Snapshot> gossip) {

    this.selfId = selfId;

    this.members = members;
    this.gossip = gossip;
  }

  /** Starts checking once a second. */
  void start(Vertx vertx) {
    vertx.setPeriodic(STEP_MILLIS, id -> onStep(gossip.get().deaf(), System.nanoTime()));
  }

  /**
   * Updates the state from the latest observation. The simulator calls it instead of {@code start}.
   *
   * @param isDeaf no other node is heard
   */
  public synchronized void onStep(boolean isDeaf, long nowNanos) {
    if (!deaf || nowNanos - steppedNanos > STALL_NANOS) {
      deafSinceNanos = nowNanos;
    }
    steppedNanos = nowNanos;
    deaf = isDeaf;
    long deafNanos = nowNanos - deafSinceNanos;

    boolean now = deaf && deafNanos >= SETTLED_NANOS && members.getAsInt() == 1;
    if (now != alone) {
      LOG.warn(
          now
              ? "no other node is left, so this node judges alone"
              : "this node is no longer the sole survivor");
    }
    alone = now;
  }

  /** Returns the snapshot, adjusted if this node is the sole survivor. Thread-safe. */
  public GossipLoop.Snapshot seen(GossipLoop.Snapshot now) {
    return alone && now.deaf() ? now.cutOff(selfId) : now;
  }
}
