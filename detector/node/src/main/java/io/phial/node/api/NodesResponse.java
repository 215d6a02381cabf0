package io.phial.node.api;

import java.util.List;

/**
 * The nodes of the cluster as one node sees them.
 *
 * @param self the id of the node that answers
 * @param epoch the view's epoch; 0 before the first view
 * @param formatLevel the cluster's format level
 * @param usable false while the shared view cannot be reached
 * @param problems what is wrong with the answering node, one sentence each
 * @param nodes sorted by id, the answering one included
 */
public record NodesResponse(
    String self,
    long epoch,
    int formatLevel,
    boolean usable,
    List<String> problems,
    List<NodeJson> nodes) {}
