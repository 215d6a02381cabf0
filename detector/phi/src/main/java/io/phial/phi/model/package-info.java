/** Computes phi from one sender's own arrival times, and the limits between which it decides. */
@org.jspecify.annotations.NullMarked
package io.phial.phi.model;
