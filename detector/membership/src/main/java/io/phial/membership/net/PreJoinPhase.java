package io.phial.membership.net;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.gossip.PreJoinDiscovery;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The startup phase before joining. Discovers peers, checks that this node's id is free and detects
 * rejection by the seeds. Runs on the gossip event loop; {@link #found} and {@link #seeds()} are
 * thread-safe.
 */
final class PreJoinPhase {
  /** If no peer answers within this time, this node assumes it is the first. */
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long to wait for this node's id to become free. A crashed holder is detected by then. */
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
  private final Map<Endpoint, Kind> refusals = new ConcurrentHashMap<>();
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
    refusals.keySet().retainAll(seeds);
    discovery.seeds(now);
  }

  Collection<Endpoint> seeds() {
    return seeds;
  }

  /** True when others are expected whose addresses are not known yet. */
  boolean isMoreExpected() {
    return more;
  }

  /** Gossip addresses of the nodes discovered before joining. */
  Set<Endpoint> found() {
    return found;
  }

  /** Returns why seeds have rejected this node, by address. Thread-safe. */
  Map<Endpoint, Kind> refusals() {
    return Map.copyOf(refusals);
  }

  void onTick(long nowNanos) {
    Promise<Void> end = outcome;
    if (end == null) {
      return;
    }
    discovery.onTick(nowNanos);
    found = discovery.found();
    NodeInfo holder = discovery.holder(nowNanos);
    long waited = nowNanos - begunNanos;
    NodeInfo other = discovery.incompatible();
    if (other != null) {
      end.tryFail(
          new IllegalStateException(
              "this version cannot run together with node "
                  + other.id()
                  + " at "
                  + other.gossip()
                  + ", which reads format "
                  + other.formats()
                  + ", not "
                  + self.formats()
                  + "; stop all nodes, then start all with the newer version"));
    } else if (holder != null) {
      if (waited > TAKEN_NANOS_MAX) {
        end.tryFail(new DuplicateIdException(problems.idTaken(holder, self.gossip())));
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
          MisconfigurationReport.Cause.NODE_ID, problems.idTaken(holder, self.gossip()), nowNanos);
    }
  }

  /**
   * Handles gossip rejected because of a configuration mismatch.
   *
   * @param byOther true if the other node reported it. Such reports can be forged, so only those
   *     from seeds count
   */
  void onRefused(Endpoint other, Kind reason, boolean byOther, long nowNanos) {
    if (byOther && !seeds.contains(other)) {
      return;
    }
    problems.onGossipRefused(other, reason, nowNanos);
    if (byOther) {
      refusals.put(other, reason);
      refused = true;
      refusedNanos = nowNanos;
    }
  }

  /**
   * True while the seeds reject this node and it has found no other peer. Never true for the first
   * node, because the later arrival is assumed to be the misconfigured one.
   */
  boolean isShutOut(boolean alone, long nowNanos) {
    boolean now = alone && !accepted && refused && nowNanos - refusedNanos < REFUSED_NANOS;
    accepted |= !now;
    return now;
  }
}
