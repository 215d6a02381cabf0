/** Answers the API's questions about clients and nodes, from the shards of all nodes. */
@org.jspecify.annotations.NullMarked
package io.phial.node.query;
