package io.phial.node.routing;

import io.phial.core.placement.View;
import io.phial.node.store.ClusterStore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Notices when the stores of two groups of nodes have merged. After a partition or separate starts,
 * gossip reconnects long before that, so a takeover misses the other group's records. Thread-safe.
 */
public final class StoreMergeWatch {
  private static final long CHECK_MILLIS = 15_000;

  private final ObjLongConsumer<Runnable> later;
  private final ClusterStore store;
  private final Runnable onMerged;

  /** Counts the views after which a merge may come. */
  private final AtomicInteger round = new AtomicInteger();

  private volatile int nodes;

  /**
   * Creates the watch.
   *
   * @param later runs a task after a delay in milliseconds
   */
  public StoreMergeWatch(ObjLongConsumer<Runnable> later, ClusterStore store, Runnable onMerged) {
    this.later = later;
    this.store = store;
    this.onMerged = onMerged;
  }

  /** Begins to watch if the new view has nodes that may come from another store. */
  public void onView(@Nullable View previous, View next) {
    nodes = next.nodes().size();
    boolean mayMerge =
        (previous == null || previous.nodes().size() == 1)
            ? nodes > 1
            : (next.epoch() == previous.epoch() && nodes > previous.nodes().size());
    if (mayMerge) {
      checkLater(round.incrementAndGet(), false);
    }
  }

  // Records become readable a few seconds after their members join, so two checks must agree.
  private void checkLater(int number, boolean wasWhole) {
    later.accept(
        () -> {
          boolean isWhole = store.members() >= nodes;
          if (number == round.get() && wasWhole && isWhole) {
            onMerged.run();
          } else if (number == round.get()) {
            checkLater(number, isWhole);
          }
        },
        CHECK_MILLIS);
  }
}
