package io.phial.node.events;

/**
 * The origin of an event. Together, {@code judge}, {@code life} and {@code number} form a unique
 * key that identifies duplicates.
 *
 * @param judge the node that decided the event
 * @param life identifies the incarnation of that node
 * @param number sequence number within the incarnation, from 1; negative for events sent only to
 *     local readers
 * @param epoch the epoch of that node's view
 * @param partial true if that node could not reach all nodes of its view, so others may know better
 */
public record EventOrigin(String judge, long life, long number, long epoch, boolean partial) {}
