/**
 * Runs the shards that judge this node's clients, and saves their records in the replicated store
 * and the view store. Start at {@code Shards}, or at {@code ClientStore} for storage.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.owner;
