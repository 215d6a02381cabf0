/** Runs the charts' pods as containers and injects faults. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.container;
