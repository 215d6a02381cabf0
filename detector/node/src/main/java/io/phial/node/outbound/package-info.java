/** How a node calls other programs: names, proxies, trusted certificates and error messages. */
@org.jspecify.annotations.NullMarked
package io.phial.node.outbound;
