/** Beats as lines of text over TCP. */
@org.jspecify.annotations.NullMarked
package io.phial.node.ingress.tcp;
