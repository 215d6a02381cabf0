/** Runs the membership library with the node's settings, keys and meters. */
@org.jspecify.annotations.NullMarked
package io.phial.node.gossip;
