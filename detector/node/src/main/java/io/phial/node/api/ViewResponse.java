package io.phial.node.api;

import java.util.List;

/**
 * Slot ownership as one node sees it.
 *
 * @param epoch the view's epoch; 0 before the first view
 * @param partial true while a node in the view is unreachable or this node is in a minority
 *     partition
 * @param nodes the ids of the nodes in the view, sorted
 * @param owners for each slot, the owner's index in {@code nodes}; empty before the first view
 */
public record ViewResponse(long epoch, boolean partial, List<String> nodes, List<Integer> owners) {}
