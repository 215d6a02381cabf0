package io.phial.node.store;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the view's epoch, a cheap way to learn whether the store responds and the view changed. It
 * also periodically checks this node's bus registration, which vertx-hazelcast can lose and never
 * restores (its issue 196). One probe runs at a time. Call from one thread.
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
   * Creates the probe.
   *
   * @param scan executor for blocking checks
   * @param lost called when the registration is permanently lost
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
      ClusterThreads.offer(scan, () -> check(life));
    }
    operations
        .run(
            "probe",
            asked -> asked.view().submitToKey(HazelcastSettings.VIEW_KEY, new ViewEpochReader()),
            answer -> answer)
        .onComplete(
            done -> {
              // After a failure, the caller reads the whole view.
              epoch = done.succeeded() ? done.result() : ClusterStore.EPOCH_UNKNOWN;
              probing.set(false);
            });
  }

  /** As {@link ClusterStore#viewEpoch}. */
  long epoch() {
    return epoch;
  }

  private void check(HazelcastSession life) {
    boolean registered;
    try {
      registered = life != joined.get() || life.isRegistered();
    } catch (RuntimeException e) {
      LOG.debug("cannot check the bus registration", e);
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
