package io.phial.core.registry;

/**
 * Tracks which clients a shard can judge while other nodes are unreachable. Any node may forward a
 * client's beats, so a partition can cut off a client together with that node. There are three
 * cases:
 *
 * <ul>
 *   <li>A beat has arrived since the latest partition began. The client is judged normally.
 *   <li>No beat has arrived and a node is still unreachable. The client gets the same grace period
 *       as after a takeover, and its verdict is partial.
 *   <li>No beat has arrived and a node has returned. While that node rejoins, verdicts stay
 *       partial, and the client gets up to one more interval. A DEAD verdict that was already
 *       delayed waits until the node has rejoined.
 * </ul>
 *
 * <p>All times use the shard's {@link PauseAwareClock}. The end of an announced silence counts as a
 * beat, even if the announcement came before the partition.
 */
final class PartitionVisibility {
  private boolean wasCut;
  private boolean isOpen;
  private boolean hasFloor;
  private long cutNanos;
  private long mendedNanos;
  private long floorNanos;

  /** Records that a node became unreachable. */
  void cut(long localNanos) {
    wasCut = true;
    isOpen = true;
    cutNanos = localNanos;
  }

  /**
   * Records that a node is reachable again.
   *
   * @param settleNanos time it may need to rejoin; 0 if it was only suspected
   * @param whole true if all nodes are now reachable
   */
  void mended(long settleNanos, boolean whole, long localNanos) {
    if (settleNanos > 0) {
      hasFloor = true;
      mendedNanos = localNanos;
      floorNanos = localNanos + settleNanos;
    }
    isOpen &= !whole;
    // A withdrawn suspicion must not slow down detection.
    wasCut &= isOpen || hasFloor;
  }

  /** True if the client's last beat predates the latest partition. */
  boolean isUnseen(long lastNanos) {
    return wasCut && lastNanos - cutNanos < 0;
  }

  /** True if the client may be alive behind a node that is unreachable or still rejoining. */
  boolean isOutOfSight(long lastNanos, long localNanos) {
    return (isOpen || (hasFloor && floorNanos - localNanos > 0)) && isUnseen(lastNanos);
  }

  /** True while all nodes are reachable, but the last to return may not forward beats yet. */
  boolean isSettling(long localNanos) {
    return !isOpen && hasFloor && floorNanos - localNanos > 0;
  }

  /** Returns when a node last came back to rejoin. */
  long mendedNanos() {
    return mendedNanos;
  }

  /** Returns the time from which an unseen client's silence counts. */
  long countsFrom(long lastNanos, long intervalNanos) {
    return lastNanos
        + (hasFloor ? Math.max(0, Math.min(floorNanos - lastNanos, intervalNanos)) : 0);
  }
}
