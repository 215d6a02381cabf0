/** Puts a node together from the packages below; start reading at {@code PhialNode}. */
@org.jspecify.annotations.NullMarked
package io.phial.node;
