package io.phial.node.view;

import io.phial.core.placement.View;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.gossip.MembershipSource;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Starts and stops the upkeep of the view. Thread-safe; calls before the start do nothing. */
public final class ViewService {
  private final Vertx vertx;
  private final SlotRouter slots;
  private final ClusterStore store;
  private final MembershipSource members;
  private volatile Optional<ViewKeeper> keeper = Optional.empty();

  /** Creates it; starts nothing. */
  public ViewService(Vertx vertx, String selfId, ClusterStore store, MembershipSource members) {
    this.vertx = vertx;
    this.slots = new SlotRouter(selfId);
    this.store = store;
    this.members = members;
  }

  /** Who owns which slot right now. */
  public SlotRouter slots() {
    return slots;
  }

  /**
   * Starts to follow the view, and completes when this node is in it.
   *
   * @param onView takes the previous view, null at first, and the new one
   */
  public Future<Void> start(BiConsumer<@Nullable View, View> onView) {
    Promise<Void> inView = Promise.promise();
    BiConsumer<@Nullable View, View> listener =
        (previous, next) -> {
          onView.accept(previous, next);
          if (next.nodes().stream().anyMatch(node -> node.id().equals(slots.selfId()))) {
            inView.tryComplete();
          }
        };
    ViewKeeper started =
        new ViewKeeper(slots, store, members::sharing, listener::accept, System::nanoTime);
    keeper = Optional.of(started);
    return vertx.deployVerticle(started).compose(deployed -> inView.future());
  }

  /** Checks at once whether the view has to change. */
  public void onMembersChanged() {
    keeper.ifPresent(ViewKeeper::wake);
  }

  /** Reads the view again after this node has rejoined the store. */
  public void reload() {
    keeper.ifPresent(ViewKeeper::reload);
  }

  /** Hands this node's slots to the others. */
  public Future<Void> drain() {
    return keeper.map(ViewKeeper::drain).orElse(Future.succeededFuture());
  }

  /** Stops following the view. */
  public Future<Void> stop() {
    return keeper
        .map(running -> vertx.undeploy(running.deploymentID()))
        .orElse(Future.succeededFuture());
  }
}
