/** Socket options, TLS, limits and closing for client connections. */
@org.jspecify.annotations.NullMarked
package io.phial.node.sockets;
