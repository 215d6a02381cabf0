/** Event loops and their timers. The simulator replaces {@link Loop} with virtual time. */
@org.jspecify.annotations.NullMarked
package io.phial.node.eventloop;
