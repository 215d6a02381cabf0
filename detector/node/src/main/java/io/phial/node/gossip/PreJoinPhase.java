package io.phial.node.gossip;

import io.phial.core.member.PreJoinDiscovery;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.core.wire.NodeInfo;
import io.phial.node.config.StartException;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The time before this node takes part: it looks for others, makes sure that its id is free, and
 * notices when those whom it was told to join refuse it. Lives on the gossip loop; {@link #found}
 * and {@link #seeds()} may be called from any thread.
 */
final class PreJoinPhase {
  /** When nobody has answered by then, this node is the first one. */
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long another process may keep this node's id: one that has crashed is gone by then. */
  private static final long TAKEN_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /** A refusal counts for this long. */
  private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final NodeInfo self;
  private final PreJoinDiscovery discovery;
  private final MisconfigurationReport problems;
  private volatile Collection<Endpoint> seeds = List.of();
  private boolean more;
  private @Nullable Promise<Void> outcome;
  private long begunNanos;
  private boolean refused;
  private long refusedNanos;
  private boolean accepted;
  private volatile Set<Endpoint> found = Set.of();

  PreJoinPhase(NodeInfo self, PreJoinDiscovery discovery, MisconfigurationReport problems) {
    this.self = self;
    this.discovery = discovery;
    this.problems = problems;
  }

  void begin(Collection<Endpoint> first, boolean moreExpected, Promise<Void> end, long nowNanos) {
    seeds(first);
    more = moreExpected;
    outcome = end;
    begunNanos = nowNanos;
    onTick(nowNanos);
  }

  /** Checks the id again: a node with the same one may have answered since the first outcome. */
  void confirm(Promise<Void> end, long nowNanos) {
    outcome = end;
    onTick(nowNanos);
  }

  void seeds(Collection<Endpoint> now) {
    seeds = List.copyOf(now);
    discovery.seeds(now);
  }

  Collection<Endpoint> seeds() {
    return seeds;
  }

  /** True when others are expected whose addresses are not known yet. */
  boolean isMoreExpected() {
    return more;
  }

  /** Gossip addresses of the nodes heard before this one takes part. */
  Set<Endpoint> found() {
    return found;
  }

  void onTick(long nowNanos) {
    Promise<Void> end = outcome;
    if (end == null) {
      return;
    }
    discovery.onTick(nowNanos);
    NodeInfo holder = discovery.holder(nowNanos);
    long waited = nowNanos - begunNanos;
    if (holder != null) {
      if (waited > TAKEN_NANOS_MAX) {
        end.tryFail(new StartException(MisconfigurationReport.idTaken(holder, self.gossip())));
      }
    } else if (!found.isEmpty() || isAlone() || waited > ALONE_NANOS) {
      accepted |= !refused && !end.future().isComplete();
      end.tryComplete();
    }
  }

  private boolean isAlone() {
    return !discovery.hasSeeds() && !more;
  }

  void onFrame(Endpoint from, Frame frame, long nowNanos) {
    discovery.onFrame(from, frame, nowNanos);
    found = discovery.found();
    NodeInfo holder = discovery.holder(nowNanos);
    if (holder != null) {
      problems.report(
          MisconfigurationReport.Cause.NODE_ID,
          MisconfigurationReport.idTaken(holder, self.gossip()),
          nowNanos);
    }
  }

  /**
   * Gossip with another node fails for what one of both is set to.
   *
   * @param byOther the other node says so. Anybody can forge that, so only those count whom this
   *     node asks
   */
  void onRefused(Endpoint other, Kind reason, boolean byOther, long nowNanos) {
    if (byOther && !seeds.contains(other)) {
      return;
    }
    problems.onGossipRefused(other, reason, nowNanos);
    if (byOther) {
      refused = true;
      refusedNanos = nowNanos;
    }
  }

  /**
   * True while nodes that this one was told to join refuse it and it has met no other. Never for a
   * node that was the first one: whoever comes later with other settings is the one to blame.
   */
  boolean isShutOut(boolean alone, long nowNanos) {
    boolean now = alone && !accepted && refused && nowNanos - refusedNanos < REFUSED_NANOS;
    accepted |= !now;
    return now;
  }
}
