/** Delivers verdict changes to the readers and webhooks of all nodes. */
@org.jspecify.annotations.NullMarked
package io.phial.node.events;
