/** Brings every change of a verdict to the readers and webhooks of all nodes. */
@org.jspecify.annotations.NullMarked
package io.phial.node.events;
