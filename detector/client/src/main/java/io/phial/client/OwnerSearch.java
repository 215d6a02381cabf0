package io.phial.client;

/**
 * Picks the nodes that a UDP client asks whether they are its owner. It asks with a copy of a beat
 * that was acknowledged already, so a node that does not answer delays nothing. Not thread-safe.
 */
final class OwnerSearch {
  static final int NONE = -1;

  /** The owner may not be among the client's nodes, so the search rests after a few rounds. */
  private static final int ROUNDS = 3;

  private static final long PERIOD_NANOS = 600_000_000_000L;

  private int node = NONE;
  private boolean isAwaited;
  private int asked;
  private long sinceNanos;

  /** Returns the next node to ask, or {@link #NONE}. */
  int next(int current, int nodes, long nowNanos) {
    if (asked == 0 || nowNanos - sinceNanos > PERIOD_NANOS) {
      asked = 0;
      sinceNanos = nowNanos;
    }
    if (asked >= ROUNDS * (nodes - 1)) {
      return NONE;
    }
    asked++;
    node = (node + 1) % nodes == current ? (node + 2) % nodes : (node + 1) % nodes;
    isAwaited = true;
    return node;
  }

  /** Returns whether this node was asked about the latest beat, and has not answered. */
  boolean isAwaited(int from) {
    return isAwaited && from == node;
  }

  /** Stops waiting for an answer. */
  void end() {
    isAwaited = false;
  }
}
