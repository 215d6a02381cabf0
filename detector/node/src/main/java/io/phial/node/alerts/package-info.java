/** Finds out what is wrong now, and tells people about it. */
@org.jspecify.annotations.NullMarked
package io.phial.node.alerts;
