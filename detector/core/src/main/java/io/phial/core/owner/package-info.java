/** The owner's side: applies reports to a shard, confirms durable reports, and takes slots over. */
@org.jspecify.annotations.NullMarked
package io.phial.core.owner;
