package io.phial.membership.gossip;

import io.phial.membership.wire.NodeInfo;
import org.jspecify.annotations.Nullable;

/**
 * A change of one node's state or announcement, as this node sees it.
 *
 * @param node the subject
 * @param incarnation the subject's incarnation
 * @param from the state before; null when the node was not known
 * @param to the state now
 * @param phi fused suspicion at this moment, finite, 0 or more
 * @param reason a human-readable explanation: silence, expected interval, missed beats, agreeing
 *     observers and kind of evidence
 */
public record PeerEvent(
    NodeInfo node,
    long incarnation,
    @Nullable PeerState from,
    PeerState to,
    double phi,
    String reason) {}
