/** Runs the membership protocol over the network. */
@org.jspecify.annotations.NullMarked
package io.phial.node.gossip;
