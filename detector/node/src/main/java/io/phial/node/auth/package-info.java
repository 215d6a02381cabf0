/** Turns tokens and client certificates into rights, for all protocols. */
@org.jspecify.annotations.NullMarked
package io.phial.node.auth;
