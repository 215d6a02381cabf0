/** Estimates arrival times and computes phi and the deadlines at which it reaches a threshold. */
@org.jspecify.annotations.NullMarked
package io.phial.core.phi;
