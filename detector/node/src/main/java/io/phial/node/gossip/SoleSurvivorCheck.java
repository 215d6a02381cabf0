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
 * Tells a node that is alone from one that is deaf. Neither hears any other node, and a deaf one
 * must judge nobody. Alone is who for some seconds hears clients all the same, so that its own
 * network works, and whose store has lost every other member too, over connections of its own. It
 * then goes on as the smaller side of a split: it judges whom it reaches and says that it is
 * partial. It still accuses no node.
 */
final class SoleSurvivorCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SoleSurvivorCheck.class);
  private static final long STEP_MILLIS = 1_000;
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS);

  /** After a later step this node stood still, and what it hears may be old. */
  private static final long STALL_NANOS = 3 * STEP_NANOS;

  /** What was sent before the others fell silent says nothing. */
  private static final long FRESH_NANOS = 2 * STEP_NANOS;

  private static final long SETTLED_NANOS = 5 * STEP_NANOS;

  /** Clients with long intervals are rarely heard. */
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
   * Creates it.
   *
   * @param members how many nodes share the store, this one included
   * @param gossip what the membership itself says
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

  /** Begins to look once a second. */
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
   * Takes what is so now.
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
      LOG.warn(now ? "no other node is left, but clients are heard" : "not alone any more");
    }
    alone = now;
  }

  /** What the membership says, put right when this node is alone; any thread. */
  GossipLoop.Snapshot seen(GossipLoop.Snapshot now) {
    return alone && now.deaf() ? now.cutOff(selfId) : now;
  }
}
