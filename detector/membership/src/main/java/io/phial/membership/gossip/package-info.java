/**
 * The gossip protocol as a pure state machine: beats, observers, rumours and local health.
 * Internal.
 */
@org.jspecify.annotations.NullMarked
package io.phial.membership.gossip;
