package io.phial.controller.inject;

/**
 * What a sidecar needs to reach the nodes, and the chart cannot know when it renders.
 *
 * @param ca as PEM. If it is empty, a pod still gets an agent, which says so
 * @param address of the Service for agents; may be empty
 */
record NodesContact(String ca, String address) {}
