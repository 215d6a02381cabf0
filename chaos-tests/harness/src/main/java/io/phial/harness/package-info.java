/**
 * Starts programs and breaks them. Start reading at {@link io.phial.harness.Cluster}. It knows
 * nothing about Phial and needs only the JDK.
 */
@org.jspecify.annotations.NullMarked
package io.phial.harness;
