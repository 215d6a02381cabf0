package io.phial.membership.gossip;

import io.phial.membership.wire.NodeInfo;

/**
 * One node as this node sees it now.
 *
 * @param node its identity and addresses
 * @param incarnation its incarnation
 * @param state its current state
 * @param phi the local phi if this node observes it, otherwise the last fused phi
 * @param silenceNanos time since it was last heard directly; -1 when never
 * @param roundTripNanos last measured round trip; -1 when none
 * @param observed true when this node is one of its observers
 * @param heard false if it is DEAD or LEFT, or if this node observes it and its beats do not arrive
 * @param pausing true if it runs but keeps pausing, so that it must own no slots
 * @param hasRefused true if it has this state because its port refused a connection, which shows
 *     that its machine runs
 * @param reason one sentence that explains the state
 */
public record PeerStatus(
    NodeInfo node,
    long incarnation,
    PeerState state,
    double phi,
    long silenceNanos,
    long roundTripNanos,
    boolean observed,
    boolean heard,
    boolean pausing,
    boolean hasRefused,
    String reason) {}
