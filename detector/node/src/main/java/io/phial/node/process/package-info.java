/**
 * Runs the command of {@code phial run} as it would run alone. Uses no other package of the node.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.process;
