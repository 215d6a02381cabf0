package io.phial.core.placement;

/**
 * The state of the cluster under which a node gives a verdict about a client. A verdict is final
 * only if all three conditions hold, and the node has heard the client since it lost any other
 * node. Otherwise it is marked partial. It is still published, because this may be the only node
 * able to judge the client.
 *
 * @param majority a majority of the roster is reachable, so no larger side exists
 * @param confirmed the current view comes from the shared store, so no other node judges the client
 * @param complete every node in that view is reachable
 */
public record Footing(boolean majority, boolean confirmed, boolean complete) {
  /** True if another node may have better information about the client. */
  public boolean isPartial(boolean outOfSight) {
    return outOfSight || !majority || !confirmed || !complete;
  }
}
