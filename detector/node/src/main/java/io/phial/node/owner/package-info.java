/**
 * Runs the shards that judge this node's clients, and saves their records in the store and on disk.
 * Start at {@code Shards}, or at {@code ClientStore} for the disk.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.owner;
