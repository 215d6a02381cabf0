package io.phial.node.view;

import io.phial.core.placement.View;
import io.phial.membership.wire.FormatLevels;
import io.phial.node.cluster.ViewStore;
import io.phial.node.config.StartException;
import io.phial.node.gossip.MembershipSource;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts and stops the view coordinator. Thread-safe; calls before the start do nothing. */
public final class ViewLifecycle {
  private static final long RESTORE_MILLIS = 1_000;

  private final Vertx vertx;
  private final SlotOwners slots;
  private final ViewStore store;
  private final MembershipSource members;
  private final FormatLevelGuard formatLevel;
  private volatile Optional<ViewCoordinator> viewCoordinator = Optional.empty();

  /** Creates the lifecycle without starting the coordinator. */
  public ViewLifecycle(
      Vertx vertx, String selfId, FormatLevels formats, ViewStore store, MembershipSource members) {
    this.vertx = vertx;
    this.slots = new SlotOwners(selfId);
    this.store = store;
    this.members = members;
    this.formatLevel = new FormatLevelGuard(formats, slots, store, members::sharing);
  }

  /** The guard of the cluster's format level. */
  public FormatLevelGuard formatLevel() {
    return formatLevel;
  }

  /** The current slot owners. */
  public SlotOwners slots() {
    return slots;
  }

  /**
   * Starts to follow the view, and completes when this node is in it. Fails if this node cannot
   * read the view's format level.
   *
   * @param onView takes the previous view, null at first, and the new one
   * @param onOutdated runs when this node must drop its clients until the next view
   * @param peerEpochs as {@link ViewCoordinator.Listener#peerEpochs}
   */
  public Future<Void> start(
      BiConsumer<@Nullable View, View> onView,
      Runnable onOutdated,
      Supplier<Map<String, Long>> peerEpochs) {
    Promise<Void> inView = Promise.promise();
    ViewCoordinator.Listener listener =
        new ViewCoordinator.Listener() {
          @Override
          public void onView(@Nullable View previous, View next) {
            onView.accept(previous, next);
            if (next.nodes().stream().anyMatch(node -> node.id().equals(slots.selfId()))) {
              inView.tryComplete();
            }
          }

          @Override
          public void onOutdated() {
            onOutdated.run();
          }

          @Override
          public Map<String, Long> peerEpochs() {
            return peerEpochs.get();
          }

          @Override
          public boolean accepts(View stored) {
            String refusal = formatLevel.refusal(stored);
            if (refusal != null && !inView.tryFail(new StartException(refusal))) {
              formatLevel.exclude(refusal);
            }
            return refusal == null;
          }
        };
    ViewCoordinator started =
        new ViewCoordinator(slots, store, members::sharing, listener, System::nanoTime);
    vertx.setPeriodic(RESTORE_MILLIS, timer -> formatLevel.restore());
    viewCoordinator = Optional.of(started);
    return vertx.deployVerticle(started).compose(deployed -> inView.future());
  }

  /** Checks immediately whether the view must change. */
  public void onMembersChanged() {
    viewCoordinator.ifPresent(ViewCoordinator::wake);
  }

  /** Reads the view again after this node has rejoined the view store. */
  public void reload() {
    viewCoordinator.ifPresent(ViewCoordinator::reload);
  }

  /** Hands this node's slots to the others. */
  public Future<Void> drain() {
    return viewCoordinator.map(ViewCoordinator::drain).orElse(Future.succeededFuture());
  }

  /** Stops following the view. */
  public Future<Void> stop() {
    return viewCoordinator
        .map(running -> vertx.undeploy(running.deploymentID()))
        .orElse(Future.succeededFuture());
  }
}
