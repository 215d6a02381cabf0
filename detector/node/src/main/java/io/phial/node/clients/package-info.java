/** Monitors the clients that this node is responsible for, and answers queries about them. */
@org.jspecify.annotations.NullMarked
package io.phial.node.clients;
