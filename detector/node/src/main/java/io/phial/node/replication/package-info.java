/**
 * Keeps the facts and the history on the disks of all nodes. It reaches the world only through
 * interfaces, so the simulator runs it too.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.replication;
