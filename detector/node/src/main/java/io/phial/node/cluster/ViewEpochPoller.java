package io.phial.node.cluster;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Polls the view's epoch, a cheap way to learn whether the view store responds and the view
 * changed. One poll runs at a time.
 */
final class ViewEpochPoller {
  private final HazelcastInvoker operations;
  private final AtomicBoolean probing = new AtomicBoolean();
  private volatile long epoch = ViewStore.EPOCH_UNKNOWN;

  ViewEpochPoller(HazelcastInvoker operations) {
    this.operations = operations;
  }

  void turn() {
    if (!probing.compareAndSet(false, true)) {
      return;
    }
    operations
        .run(
            "probe",
            asked -> asked.view().submitToKey(HazelcastSettings.VIEW_KEY, new ViewEpochReader()),
            answer -> answer)
        .onComplete(done -> {
          // After a failure, the caller reads the whole view.
          epoch = done.succeeded() ? done.result() : ViewStore.EPOCH_UNKNOWN;
          probing.set(false);
        });
  }

  /** As {@link ViewStore#viewEpoch}. */
  long epoch() {
    return epoch;
  }
}
