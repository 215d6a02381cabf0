package io.phial.membership.wire;

/**
 * One entry in a roster exchange.
 *
 * @param node the node's identity and addresses
 * @param birth the incarnation with which its process started; another birth is another process
 * @param incarnation its incarnation now, at least its birth
 * @param standing its state according to the sender
 * @param evidence the evidence for that state; SILENCE if the node is alive
 */
public record RosterSyncEntry(
    NodeInfo node,
    long birth,
    long incarnation,
    GossipedNodeState standing,
    AccusationKind evidence) {
  /** An upper bound of its encoded size. */
  public int bytesMax() {
    return NodeInfoCodec.bytesMax(node) + 9 + 9 + 1 + 1;
  }
}
