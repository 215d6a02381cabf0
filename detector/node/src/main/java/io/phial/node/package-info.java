/** Assembles a node from the subpackages. Start reading at {@code PhialNode}. */
@org.jspecify.annotations.NullMarked
package io.phial.node;
