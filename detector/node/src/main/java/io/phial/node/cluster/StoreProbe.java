package io.phial.node.cluster;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks for the epoch of the view at every turn, which tells whether the store answers and whether
 * the view has to be read, for a few bytes. Now and then it asks whether the others can still find
 * this node on the bus: vertx-hazelcast loses registrations at times (its issue 196) and then
 * nothing ever restores them. One probe at a time; turns come from one thread.
 */
final class StoreProbe {
  private static final Logger LOG = LoggerFactory.getLogger(StoreProbe.class);
  private static final int PROBES_PER_CHECK = 10;
  private static final int MISSES = 2;

  private final HazelcastInvoker operations;
  private final Supplier<@Nullable HazelcastSession> joined;
  private final Executor scan;
  private final Runnable lost;
  private final AtomicBoolean probing = new AtomicBoolean();
  private final AtomicInteger unregistered = new AtomicInteger();
  private volatile long epoch = ClusterStore.EPOCH_UNKNOWN;
  private int probes;

  /**
   * Creates it.
   *
   * @param scan may block
   * @param lost the registration is gone for good
   */
  StoreProbe(
      HazelcastInvoker operations,
      Supplier<@Nullable HazelcastSession> joined,
      Executor scan,
      Runnable lost) {
    this.operations = operations;
    this.joined = joined;
    this.scan = scan;
    this.lost = lost;
  }

  void turn() {
    HazelcastSession life = joined.get();
    if (life == null || !probing.compareAndSet(false, true)) {
      return;
    }
    if (++probes % PROBES_PER_CHECK == 0) {
      check(life);
    }
    operations
        .run(
            "probe",
            asked -> asked.view().submitToKey(HazelcastSettings.VIEW_KEY, new ViewEpochReader()),
            answer -> answer)
        .onComplete(
            done -> {
              // Members of earlier builds do not know the question: then the view itself is read.
              epoch = done.succeeded() ? done.result() : ClusterStore.EPOCH_UNKNOWN;
              probing.set(false);
            });
  }

  /** As {@link ClusterStore#viewEpoch}. */
  long epoch() {
    return epoch;
  }

  private void check(HazelcastSession life) {
    try {
      scan.execute(() -> checkNow(life));
    } catch (RejectedExecutionException e) {
      LOG.debug("the registration is checked later", e);
    }
  }

  private void checkNow(HazelcastSession life) {
    boolean registered;
    try {
      registered = life != joined.get() || life.isRegistered();
    } catch (RuntimeException e) {
      LOG.debug("the registration could not be checked", e);
      return;
    }
    if (registered) {
      unregistered.set(0);
    } else if (unregistered.incrementAndGet() >= MISSES && life == joined.get()) {
      unregistered.set(0);
      lost.run();
    }
  }
}
