/** Attacks on protected nodes, and the rotation of their keys. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.claims.security;
