/** Generates CPU load for a limited time. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.load;
