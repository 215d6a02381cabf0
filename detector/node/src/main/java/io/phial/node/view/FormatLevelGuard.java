package io.phial.node.view;

import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.cluster.ViewStore;
import io.phial.node.config.StartException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster's format level, and keeps this node out of a cluster whose level it cannot
 * read. Thread-safe.
 */
public final class FormatLevelGuard {
  private static final Logger LOG = LoggerFactory.getLogger(FormatLevelGuard.class);

  /** The level cannot be set. The message tells the operator why. */
  public static final class RefusedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
      super(message);
    }
  }

  private final FormatLevels own;
  private final SlotOwners slots;
  private final ViewStore store;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final Promise<Void> excluded = Promise.promise();
  private volatile int knownLevel;

  FormatLevelGuard(
      FormatLevels own, SlotOwners slots, ViewStore store, Supplier<GossipLoop.Snapshot> gossip) {
    this.own = own;
    this.slots = slots;
    this.store = store;
    this.gossip = gossip;
  }

  /**
   * Takes the level in the data directory, or 0 if there is none. Without one, this node starts a
   * cluster at its lowest level, so that a lost directory cannot close the way back.
   *
   * @return a future that fails if this node cannot read the saved level
   */
  public Future<Void> startAt(int saved) {
    if (saved != 0 && !own.reads(saved)) {
      return Future.failedFuture(new StartException(mismatch("node.data-dir", saved)));
    }
    knownLevel = saved;
    slots.startAtFormatLevel(Math.max(saved, own.lowest()));
    return Future.succeededFuture();
  }

  /** Completes when this node finds a view that it cannot use. The node must then stop. */
  public Future<Void> excluded() {
    return excluded.future();
  }

  /** Returns why this node cannot use a view, or null if it can. */
  @Nullable String refusal(View view) {
    return own.reads(view.formatLevel()) ? null : mismatch("the cluster", view.formatLevel());
  }

  void exclude(String reason) {
    LOG.error("node must stop: {}", reason);
    excluded.tryComplete();
  }

  private String mismatch(String subject, int level) {
    return subject
        + " has format level "
        + level
        + ", but this version reads only "
        + own
        + "; run a version that reads level "
        + level;
  }

  /** Restores the level if a node that did not know it has filled an empty view store. */
  void restore() {
    knownLevel = Math.max(knownLevel, slots.formatLevel());
    if (slots.formatLevel() < knownLevel) {
      raise(knownLevel).onFailure(e -> LOG.debug("cannot restore the format level yet", e));
    }
  }

  /**
   * Writes a view with this level, unless the cluster has it already. Fails with a {@link
   * RefusedException} if the level is lower or a node cannot read it.
   */
  public Future<Void> raise(int level) {
    return store.readView().compose(stored -> raise(stored.orElseThrow(), level));
  }

  private Future<Void> raise(View stored, int level) {
    GossipLoop.Snapshot now = gossip.get();
    if (!now.majority() || !slots.isConfirmed()) {
      throw new RefusedException("this node is cut off from the cluster; ask another node");
    }
    if (level == stored.formatLevel()) {
      return Future.succeededFuture();
    }
    if (level < stored.formatLevel()) {
      throw new RefusedException(
          "the format level cannot fall from " + stored.formatLevel() + " to " + level);
    }
    // A node that has just joined is not in the view yet.
    Stream<NodeInfo> running =
        now.members().stream()
            .filter(member -> member.state() == PeerState.ALIVE)
            .map(PeerStatus::node);
    List<String> unable =
        Stream.concat(stored.nodes().stream(), running)
            .filter(node -> !node.formats().reads(level))
            .map(node -> node.id() + " (" + node.formats() + ")")
            .distinct()
            .toList();
    if (!unable.isEmpty()) {
      throw new RefusedException(
          "these nodes cannot read format level " + level + ": " + String.join(", ", unable));
    }
    View next = stored.withEpoch(stored.epoch() + 1).withFormatLevel(level);
    return store
        .writeView(stored.epoch(), next)
        .compose(written -> written ? Future.succeededFuture() : raise(level));
  }
}
