package io.phial.node.replication;

import static io.phial.common.Nanos.SECOND;

import io.phial.node.eventloop.Loop;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the recovery after a partition, until this node has the rows of the nodes that it could
 * not reach. Gossip and the view heal sooner than that, so they cannot tell when answers are
 * complete again.
 */
final class PartitionRecovery {

  /** After such a pause between two ticks, other nodes may have taken this one's clients. */
  private static final long STALL_NANOS = 3 * SECOND;

  /** A view store that stays away, or a long history, is not waited for. */
  static final int TICKS_MAX = 15;

  private static final class PeerRecovery {
    /** When the node came back; 0 while it is away. */
    long clock;

    volatile int ticksWaited;
  }

  private final String selfId;
  private final Peers peers;
  private final Loop loop;
  private final Map<String, PeerRecovery> apart = new ConcurrentHashMap<>();
  private volatile @Nullable Long tickNanos;
  private volatile boolean wasOutvoted;

  PartitionRecovery(String selfId, Peers peers, Loop loop) {
    this.selfId = selfId;
    this.peers = peers;
    this.loop = loop;
  }

  /** Call once a second on the loop. The function says up to when this node has another's rows. */
  void onTick(
      Set<String> quorumMembers,
      boolean hasMajority,
      long clock,
      ToLongFunction<String> completeClock) {
    List<String> reached = peers.ids();
    wasOutvoted = hasStalled() || !hasMajority || mayHaveBeenReplaced();
    apart.keySet().retainAll(quorumMembers);
    quorumMembers.stream()
        .filter(id -> !id.equals(selfId) && (hasStalled() || !reached.contains(id)))
        .forEach(id -> apart.put(id, new PeerRecovery()));
    tickNanos = loop.nowNanos();
    for (String id : reached) {
      PeerRecovery recovery = apart.get(id);
      if (recovery != null) {
        recovery.clock = recovery.clock == 0 ? clock : recovery.clock;
        recovery.ticksWaited = Math.min(TICKS_MAX, recovery.ticksWaited + 1);
        if (completeClock.applyAsLong(id) > recovery.clock) {
          apart.remove(id);
        }
      }
    }
  }

  private boolean hasStalled() {
    Long lastNanos = tickNanos;
    return lastNanos != null && loop.nowNanos() - lastNanos > STALL_NANOS;
  }

  /** Thread-safe. */
  boolean isAnyOpen() {
    return hasStalled()
        ? !peers.ids().isEmpty()
        : !apart.isEmpty() && peers.ids().stream().anyMatch(this::isAwaited);
  }

  private boolean isAwaited(String id) {
    PeerRecovery recovery = apart.get(id);
    return recovery != null && recovery.ticksWaited < TICKS_MAX;
  }

  /** Returns the nodes whose rows are missing, even if the wait for them is over. Thread-safe. */
  Set<String> unmerged() {
    return Collections.unmodifiableSet(apart.keySet());
  }

  /**
   * Whether a recovery is in progress, and the others may have judged this node's clients.
   * Thread-safe.
   */
  boolean mayHaveBeenReplaced() {
    return (wasOutvoted || hasStalled()) && isAnyOpen();
  }
}
