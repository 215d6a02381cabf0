/** Probes targets that do not send beats. */
@org.jspecify.annotations.NullMarked
package io.phial.node.probe;
