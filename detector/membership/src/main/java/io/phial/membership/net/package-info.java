/** Runs the gossip protocol over the network, for the library and for Phial's nodes. Internal. */
@org.jspecify.annotations.NullMarked
package io.phial.membership.net;
