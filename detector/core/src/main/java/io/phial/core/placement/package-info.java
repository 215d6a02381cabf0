/** Assigns slots to nodes as a pure function of the roster. */
@org.jspecify.annotations.NullMarked
package io.phial.core.placement;
