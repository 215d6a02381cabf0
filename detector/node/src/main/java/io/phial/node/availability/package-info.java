/** Computes uptime and downtime from the history, and writes the rows that only this needs. */
@org.jspecify.annotations.NullMarked
package io.phial.node.availability;
