/**
 * Receives client beats. Each protocol has a subpackage, and this package holds the shared code.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.ingress;
