/**
 * The replicated store, which copies the facts and the history to the disks of all nodes. It does
 * I/O only through interfaces, so the simulator runs it too.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.replication;
