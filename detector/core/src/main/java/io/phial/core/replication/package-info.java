/**
 * The rows of the replicated store, which holds the facts and the history, and how their copies
 * merge.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.replication;
