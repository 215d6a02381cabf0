/** Beats as datagrams. */
@org.jspecify.annotations.NullMarked
package io.phial.node.ingress.udp;
