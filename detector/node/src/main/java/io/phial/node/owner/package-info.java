/** Runs the shards that judge this node's clients, and saves their records. */
@org.jspecify.annotations.NullMarked
package io.phial.node.owner;
