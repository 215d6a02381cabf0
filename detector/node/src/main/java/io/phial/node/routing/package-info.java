/** Takes a report to the owner of its client: a shard of this node, or the stream to another. */
@org.jspecify.annotations.NullMarked
package io.phial.node.routing;
